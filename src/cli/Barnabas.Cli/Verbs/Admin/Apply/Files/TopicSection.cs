using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Metadata.Controller;
using Barnabas.Operations.Probing;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.Cli.Verbs.Admin.Apply.Files;

/// <summary>Reads a topic. The brokers check the ranges of its settings, because these differ between versions.</summary>
internal static class TopicSection
{
    public static TopicDefinition Read(string name, YamlValue topic)
    {
        if (TopicNames.Problem(name) is { } problem)
            throw topic.Place.Error(problem);
        if (InternalTopics.FindByName(name) is { } owner)
            throw topic.Place.Error($"This is an internal topic, which its owner ({owner}) creates and configures. Remove it from the file.");
        if (topic.Members.FirstOrDefault(member => ConfigDefinitions.Topic.Contains(member.Key)).Value is { } misplaced)
            throw misplaced.Place.Error("A topic's settings belong under the key config.");
        topic.Allowing("partitions", "replication.factor", "config");
        return new(
            topic.Place,
            topic["partitions"]?.ToInt(1),
            topic["replication.factor"]?.ToInt(1, short.MaxValue),
            (topic["config"]?.Members ?? []).ToDictionary(pair => pair.Key, pair => new Located<string?>(ReadSetting(pair.Key, pair.Value), pair.Value.Place))
        );
    }

    private static string? ReadSetting(string name, YamlValue value)
    {
        if (value.IsNull)
            throw value.Place.Error("The value is missing. Write default to remove the topic's own setting.");
        if (!ConfigDefinitions.Topic.TryGet(name, out var key))
        {
            // Another broker may have more keys.
            if (UnknownKeys.Nearest(name, ConfigDefinitions.Topic.Keys.Select(known => known.Name)) is { } meant)
                throw value.UnknownKey(name, [meant]);
            return value.IsDefault ? null : value.Text;
        }
        if (value.IsDefault)
            return null;
        var text = key.Type == ConfigType.List && value.Sequence is { } items ? string.Join(',', items.Select(item => item.Text)) : value.Text;
        var (isTime, isSize) = (name.EndsWith(".ms", StringComparison.Ordinal), name.EndsWith(".bytes", StringComparison.Ordinal));
        if (isTime && TimeRange.ParseDuration(text) is { } duration)
            text = $"{(long)duration.TotalMilliseconds}";
        try
        {
            return ConfigValue.ToText(ConfigValue.Parse(name, isSize ? TopicSettingParser.TryParse(name, text) ?? text : text, key.Type));
        }
        catch (ConfigException error)
        {
            throw value.Place.Error(
                error.Message
                    + (
                        isTime ? ". Write milliseconds, or a duration such as 90s, 12h or 7d."
                        : isSize ? ". Write bytes, or a size such as 512KiB, 10MiB or 1GiB."
                        : "."
                    )
            );
        }
    }
}
