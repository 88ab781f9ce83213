using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Options;

/// <summary>
/// Converts a section of .NET configuration (<c>appsettings.json</c>, environment variables and so on) to Kafka's properties. If a setting appears under
/// several names, the provider that was added last takes precedence, as it does for a single name. A subsection <c>Producer</c>, <c>Consumer</c>,
/// <c>Admin</c> or <c>Streams</c> applies only to that kind of client, and takes precedence over the rest of the section.
/// </summary>
internal sealed partial class SectionReader
{
    private const string TopicPrefix = "topic.";

    /// <summary>The subsections that apply to one kind of client.</summary>
    public static readonly string[] Kinds = ["Producer", "Consumer", "Admin", "Streams"];

    private readonly IConfigurationRoot? _root;
    private readonly Func<string, bool>? _isPassedThrough;
    private readonly bool _ignoresUnknownNames;

    private SectionReader(IConfiguration section, SettingNames names, Func<string, bool>? isPassedThrough, bool ignoresUnknownNames) =>
        (_root, Names, _isPassedThrough, _ignoresUnknownNames) = (ConfigurationRoots.Of(section), names, isPassedThrough, ignoresUnknownNames);

    private SettingNames Names { get; }

    /// <summary>The properties of one kind of client. Settings of other kinds of clients, and those of the application, are skipped.</summary>
    /// <param name="section">The section.</param>
    /// <param name="kind">The name of the client's subsection.</param>
    /// <param name="definition">The client's keys.</param>
    /// <param name="isPassedThrough">Whether a name that is not one of the keys is a property anyway, because of its prefix.</param>
    /// <param name="optionKeys">The client's <see cref="OptionKeys"/>.</param>
    /// <exception cref="ConfigException">A name is unknown, or a value is invalid.</exception>
    public static Dictionary<string, string> Read(
        IConfiguration section,
        string kind,
        ConfigDefinition definition,
        Func<string, bool>? isPassedThrough = null,
        ConfigKey[]? optionKeys = null
    )
    {
        ArgumentNullException.ThrowIfNull(section);
        var reader = new SectionReader(section, NamesOf(definition, optionKeys ?? []), isPassedThrough, ignoresUnknownNames: false);
        var settings = reader.Collect(section, kind);
        SecuritySettings.Translate(settings);
        return settings;
    }

    /// <summary>Reads only the settings with the given names. Does not apply the translations in <see cref="SecuritySettings"/>.</summary>
    /// <exception cref="ConfigException">A value is invalid.</exception>
    public static Dictionary<string, string> ReadKnown(IConfiguration section, string kind, SettingNames names) =>
        new SectionReader(section, names, isPassedThrough: null, ignoresUnknownNames: true).Collect(section, kind);

    public static SettingNames NamesOf(ConfigDefinition definition, ConfigKey[] optionKeys) =>
        new([.. definition.Keys, .. optionKeys, .. SecuritySettings.Keys, .. LibrdkafkaKeys.All]);

    private Dictionary<string, string> Collect(IConfiguration section, string kind)
    {
        var common = Entries(section.GetChildren().Where(child => !Kinds.Contains(child.Key, StringComparer.OrdinalIgnoreCase)), [], isSpecific: false);
        var specific = Entries(section.GetSection(kind).GetChildren(), [], isSpecific: true);
        var settings = common.Concat(specific).Select(Resolve).OfType<Setting>().GroupBy(setting => setting.Name, Choose).ToDictionary(one => one.Name);

        // A JAAS line and a username are two ways to write the same login.
        if (
            settings.TryGetValue(SecuritySettings.Jaas, out var jaas)
            && settings.TryGetValue(SecuritySettings.Username, out var username)
            && jaas.Entry.Precedence.CompareTo(username.Entry.Precedence) > 0
        )
        {
            settings.Remove(SecuritySettings.Username);
        }

        return settings.ToDictionary(setting => setting.Key, setting => setting.Value.ToText());
    }

    private static Setting Choose(string name, IEnumerable<Setting> spellings)
    {
        var ordered = spellings.OrderByDescending(setting => setting.Entry.Precedence).ToList();
        var chosen = ordered[0];
        return ordered.Skip(1).FirstOrDefault(other => other.Entry.Precedence == chosen.Entry.Precedence && other.ToText() != chosen.ToText()) is { } conflict
            ? throw new ConfigException($"{chosen.Entry.Path} and {conflict.Entry.Path} set {name} to different values. Remove one of them.")
            : chosen;
    }

    private IEnumerable<Entry> Entries(IEnumerable<IConfigurationSection> sections, string[] parents, bool isSpecific)
    {
        foreach (var child in sections)
        {
            // These two options are dictionaries whose keys are whole property names.
            var isDictionary = parents.Length == 0 && SettingNames.Normalize(child.Key) is "sslproperties" or "properties" && child.Value is null or "";
            string[] keys = isDictionary ? [] : [.. parents, child.Key];
            var items = child.GetChildren().ToList();
            if (child.Value is { } text && !isDictionary)
                yield return new(child.Path, keys, text, (isSpecific, PrecedenceOf(child)));
            if (items.Count > 0 && items.All(item => int.TryParse(item.Key, NumberStyles.None, CultureInfo.InvariantCulture, out _) && item.Value is not null))
            {
                yield return new(child.Path, keys, string.Join(',', items.Select(item => item.Value)), (isSpecific, items.Max(PrecedenceOf)));
                continue;
            }

            foreach (var entry in Entries(items, keys, isSpecific))
                yield return entry;
        }
    }

    private int PrecedenceOf(IConfigurationSection section) => ConfigurationRoots.PrecedenceOf(_root, section.Path);

    // Null if the entry is not for this kind of client.
    private Setting? Resolve(Entry entry)
    {
        if (entry.Keys is [var first, _, ..] && first.Equals("App", StringComparison.OrdinalIgnoreCase))
            return null;
        var name = string.Join('.', entry.Keys.Select(ToKafkaStyle));
        if (Names.Find(name) is { } key)
            return new(key.Name, key, entry);
        if (entry.Keys is [_, .., var extension] && SettingNames.Normalize(string.Concat(entry.Keys[..^1])) == "saslextensions")
            return new(SecuritySettings.ExtensionPrefix + extension, null, entry);
        if (_isPassedThrough?.Invoke(name) is true)
            return ResolvePrefixed(name, entry);
        if (_ignoresUnknownNames || SettingNames.All.Find(name) is not null)
            return null;
        var similar = SettingNames.All.FindSimilar(name);
        if (similar is null && entry.Keys.Any(IsApplicationKey))
            return null;
        var advice = similar is null ? ". Put the application's own settings in a subsection named App." : $" (did you mean {similar.Name}?)";
        throw new ConfigException($"{entry.Path} is not a Kafka client setting: {name}{advice}");
    }

    // A Streams application prefixes the properties of its clients and topics: consumer.max.poll.records.
    private Setting ResolvePrefixed(string name, Entry entry)
    {
        for (var end = name.IndexOf('.', StringComparison.Ordinal) + 1; end > 0; end = name.IndexOf('.', end) + 1)
        {
            var prefix = name[..end];
            if (!_isPassedThrough!(prefix))
                continue;
            var key = (prefix == TopicPrefix ? new SettingNames(ConfigDefinitions.Topic.Keys) : Names).Find(name[end..]);
            if (key is not null)
                return new(prefix + key.Name, key, entry);
        }

        return new(name, null, entry);
    }

    // Applications commonly keep topic names and the schema registry in the same section as the client settings.
    private static bool IsApplicationKey(string key) => ApplicationKey().IsMatch(SettingNames.Normalize(key));

    private static string ToKafkaStyle(string key) => WordStart().Replace(key, ".$0").Replace('_', '.').ToLowerInvariant();

    [GeneratedRegex("(?<=[a-z0-9])[A-Z]", RegexOptions.CultureInvariant)]
    private static partial Regex WordStart();

    [GeneratedRegex("^schemaregistry|topic(s|names?|prefix)?$", RegexOptions.CultureInvariant)]
    private static partial Regex ApplicationKey();

    /// <summary>A configuration value and its key path, relative to the client's section.</summary>
    private sealed record Entry(string Path, string[] Keys, string Text, (bool IsSpecific, int Provider) Precedence);

    private sealed record Setting(string Name, ConfigKey? Key, Entry Entry)
    {
        public string ToText() => Key is null ? Entry.Text : SettingValues.Convert(Key, Entry.Text, Entry.Path);
    }
}
