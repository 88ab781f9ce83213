using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Client.Security;
using Barnabas.Configuration;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Options;

/// <summary>
/// Turns a section of a program's configuration (<c>appsettings.json</c>, environment variables and the like) into Kafka's names and texts. Names may be
/// Kafka's (<c>auto.offset.reset</c>) or those of the options (<c>AutoOffsetReset</c>), lists arrays or texts with commas, durations <c>00:00:05</c> or
/// numbers of milliseconds. What nobody knows is refused by name.
/// </summary>
internal static partial class SectionReader
{
    // Where an option's name is not simply Kafka's.
    private static readonly Dictionary<string, string> KafkasNames = new(StringComparer.Ordinal)
    {
        ["metadata.recovery"] = "metadata.recovery.strategy",
        ["metadata.rebootstrap.trigger"] = "metadata.recovery.rebootstrap.trigger.ms",
        ["connection.setup.timeout"] = "socket.connection.setup.timeout.ms",
        ["connection.setup.timeout.max"] = "socket.connection.setup.timeout.max.ms",
        ["assignment.strategies"] = "partition.assignment.strategy",
        ["api.timeout"] = "default.api.timeout.ms",
        ["batch.size.bytes"] = "batch.size",
        ["buffer.memory.bytes"] = "buffer.memory",
        ["max.in.flight.requests"] = "max.in.flight.requests.per.connection",
        ["max.request.size.bytes"] = "max.request.size",
        ["compression"] = "compression.type",
        ["partitioner"] = "partitioner.class",
        ["ignore.keys"] = "partitioner.ignore.keys",
        ["adaptive.partitioning"] = "partitioner.adaptive.partitioning.enable",
        ["thread.count"] = "num.stream.threads",
        ["standby.replicas"] = "num.standby.replicas",
        ["cache.max.bytes"] = "statestore.cache.max.bytes",
        ["dead.letter.topic"] = "errors.dead.letter.queue.topic.name",
    };

    private static readonly string[] Kinds = ["Producer", "Consumer", "Admin", "Streams"];
    private static readonly ConfigDefinition[] All = [ConfigDefinitions.Producer, ConfigDefinitions.Consumer, ConfigDefinitions.Admin, ConfigDefinitions.Streams];

    /// <summary>The settings of one kind of client. One section may serve several: what only others have is passed over, and what is in a section <c>Producer</c>, <c>Consumer</c> or <c>Admin</c> is for that kind alone.</summary>
    /// <exception cref="ConfigException">No client has a setting of that name, or its value is none.</exception>
    public static Dictionary<string, string> Read(IConfiguration section, string kind, ConfigDefinition definition, Func<string, bool>? isTakenAsItIs = null)
    {
        ArgumentNullException.ThrowIfNull(section);
        var found = new Dictionary<string, string>(StringComparer.Ordinal);
        string? user = null, password = null;
        foreach (var (path, name, text) in Entries(section.GetChildren().Where(child => !Kinds.Contains(child.Key, StringComparer.OrdinalIgnoreCase)), "").Concat(Entries(section.GetSection(kind).GetChildren(), "")))
        {
            if (name == "sasl.username") user = text;
            else if (name == "sasl.password") password = text;
            else if (KeyOf(name, definition) is { } key) found[key.Name] = Text(key, text, path);
            else if (isTakenAsItIs?.Invoke(name) is true) found[name] = text;
            else if (!All.Any(other => KeyOf(name, other) is not null)) throw new ConfigException($"{path} is no setting of a Kafka client: {UnknownKeys.DescribeOfClient([name])}");
        }

        if (user is not null) found["sasl.jaas.config"] = SaslOptions.ForUser(found.GetValueOrDefault("sasl.mechanism") ?? "PLAIN", user, password ?? "")["sasl.jaas.config"]!;
        if (user is not null) found.TryAdd("sasl.mechanism", "PLAIN");
        return found;
    }

    private static IEnumerable<(string Path, string Name, string Text)> Entries(IEnumerable<IConfigurationSection> sections, string prefix)
    {
        foreach (var child in sections)
        {
            var name = prefix + (child.Key.Contains('.', StringComparison.Ordinal) ? child.Key : Capital().Replace(child.Key, ".$0").ToLowerInvariant());
            var parts = child.GetChildren().ToList();
            if (child.Value is { } text) yield return (child.Path, name, text);
            else if (parts.Count > 0 && parts.All(part => int.TryParse(part.Key, NumberStyles.None, CultureInfo.InvariantCulture, out _))) yield return (child.Path, name, string.Join(',', parts.Select(part => part.Value)));
            else foreach (var entry in Entries(parts, name + ".")) yield return entry;
        }
    }

    private static ConfigKey? KeyOf(string name, ConfigDefinition definition) =>
        definition.TryGet(name, out var key) || definition.TryGet(name + ".ms", out key) || (KafkasNames.TryGetValue(name, out var kafkas) && definition.TryGet(kafkas, out key)) ? key : null;

    // As .NET writes values, where Kafka's text is another: TimeSpans, and names of enumerations.
    private static string Text(ConfigKey key, string text, string path)
    {
        if (key.Name.EndsWith(".ms", StringComparison.Ordinal) && text.Contains(':', StringComparison.Ordinal) && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var duration))
            return duration.TotalMilliseconds.ToString("0", CultureInfo.InvariantCulture);
        var words = Capital().Replace(text, "_$0");
        ConfigException? wrong = null;
        foreach (var candidate in (string[])[text, text.ToLowerInvariant(), words.ToLowerInvariant(), words.ToUpperInvariant()])
        {
            try
            {
                key.Parse(candidate);
                return candidate;
            }
            catch (ConfigException error)
            {
                wrong ??= error;
            }
        }

        throw new ConfigException($"{path}: {wrong!.Message}");
    }

    // A capital inside a name, but for the first.
    [GeneratedRegex("(?<=[a-z0-9])[A-Z]", RegexOptions.CultureInvariant)]
    private static partial Regex Capital();
}
