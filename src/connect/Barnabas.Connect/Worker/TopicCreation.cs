using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Transforms;
using Barnabas.Protocol;

namespace Barnabas.Connect.Worker;

/// <summary>
/// Creates a source connector's missing topics according to <c>topic.creation.*</c> (KIP-158). Uses the first group whose patterns match the topic, or else the
/// default group. Without a default group, topic creation is left to the broker.
/// </summary>
internal sealed class TopicCreation(IReadOnlyDictionary<string, string> connector, bool isEnabled, AdminClientOptions options, ClientEnvironment environment)
{
    private const string Prefix = "topic.creation.";
    private const string Replication = "replication.factor";
    private const string Partitions = "partitions";

    private readonly bool _isConfigured = isEnabled && connector.ContainsKey($"{Prefix}default.{Replication}");

    /// <summary>Whether topic creation is configured, which requires an admin client.</summary>
    internal bool IsConfigured => _isConfigured;

    /// <summary>
    /// A callback that starts watching the creation of a topic, so that the task's status can show a stall. Disposing its result ends the watch.
    /// </summary>
    internal Func<string, IDisposable>? Watch { get; set; }

    /// <summary>Returns the producer's connection settings. They are used to look up a topic if the admin client is not authorized to describe it.</summary>
    internal Func<AdminClientOptions>? ProducerConnection { get; init; }

    /// <summary>
    /// Returns the keys of all topic creation groups, or no keys if the connector has no such settings. The default group's replication factor and partition
    /// count are required.
    /// </summary>
    public static ConfigDef KeysOf(IReadOnlyDictionary<string, string> connector)
    {
        var keys = new ConfigDef();
        if (!connector.Keys.Any(key => key.StartsWith(Prefix, StringComparison.Ordinal)))
            return keys;
        foreach (var group in Groups(connector).Distinct().Prepend("default"))
        {
            var standard = group == "default" ? ConnectKey.Required : "-1";
            Define(
                Replication,
                ConfigType.Short,
                standard,
                new CountValidator(),
                "The replication factor of topics in this group; -1 for the cluster's default."
            );
            Define(
                Partitions,
                ConfigType.Int,
                standard,
                new CountValidator(),
                "The number of partitions of topics in this group; -1 for the cluster's default."
            );
            if (group == "default")
                continue;
            foreach (var list in (string[])["include", "exclude"])
                Define(list, ConfigType.List, "", new PatternsValidator(), $"Regular expressions of the topics to {list}.");

            void Define(string name, ConfigType type, string? fallback, ConfigValidator validator, string documentation) =>
                keys.Define(
                    new($"{Prefix}{group}.{name}", type)
                    {
                        Default = fallback,
                        Validator = validator,
                        Documentation = documentation,
                    }
                );
        }

        return keys;
    }

    /// <summary>Creates the topic if it is missing and the connector has topic creation settings.</summary>
    /// <exception cref="ConnectException">It cannot be created.</exception>
    public async Task EnsureAsync(string topic, CancellationToken cancellationToken)
    {
        using var watch = _isConfigured ? Watch?.Invoke(topic) : null;
        await EnsureUnwatchedAsync(topic, cancellationToken);
    }

    /// <summary>Like <see cref="EnsureAsync"/>, for callers outside the task's loop.</summary>
    internal async Task EnsureUnwatchedAsync(string topic, CancellationToken cancellationToken)
    {
        if (!_isConfigured)
            return;
        await using var admin = new AdminClient(options, environment);

        // An existing topic needs neither the CREATE ACL nor a controller.
        var lookupError = await DescribeAsync(admin, topic, cancellationToken);
        if (lookupError is null)
            return;
        var error = (await admin.CreateTopicsAsync([Settings(topic)], cancellationToken: cancellationToken))[topic].Error;
        if (error is null or { ErrorCode: ErrorCode.TopicAlreadyExists })
            return;
        if (lookupError.ErrorCode == ErrorCode.TopicAuthorizationFailed && ProducerConnection is not null)
        {
            await using var asProducer = new AdminClient(ProducerConnection(), environment);
            if (await DescribeAsync(asProducer, topic, cancellationToken) is null)
                return;
        }

        throw new ConnectException(
            $"Task failed to create new topic {topic}. Ensure that the task is authorized to create topics or that the topic exists and restart the task: "
                + new Denials(environment.Time).OfCreation(error, options, topic),
            error
        );
    }

    private static async Task<KafkaException?> DescribeAsync(AdminClient admin, string topic, CancellationToken cancellationToken) =>
        (await admin.DescribeTopicsAsync([topic], cancellationToken: cancellationToken))[topic].Error;

    private NewTopic Settings(string topic)
    {
        var group = Groups(connector).FirstOrDefault(name => Includes(name, topic));
        var settings = TransformationChain.Below(connector, Prefix + "default.");
        if (group is not null)
            foreach (var (name, value) in TransformationChain.Below(connector, $"{Prefix}{group}."))
                settings[name] = value;
        return new NewTopic
        {
            Name = topic,
            ReplicationFactor = short.Parse(settings.GetValueOrDefault(Replication, "-1"), CultureInfo.InvariantCulture),
            PartitionCount = int.Parse(settings.GetValueOrDefault(Partitions, "-1"), CultureInfo.InvariantCulture),
            Configs = settings
                .Where(pair => pair.Key is not (Replication or Partitions or "include" or "exclude"))
                .ToDictionary(pair => pair.Key, pair => (string?)pair.Value),
        };
    }

    private static IEnumerable<string> Groups(IReadOnlyDictionary<string, string> connector) =>
        ConfigValue.SplitList(connector.GetValueOrDefault(Prefix + "groups", "")).Where(group => group != "default");

    private bool Includes(string group, string topic) => Matches($"{Prefix}{group}.include", topic) && !Matches($"{Prefix}{group}.exclude", topic);

    private bool Matches(string key, string topic) =>
        ConfigValue.SplitList(connector.GetValueOrDefault(key, "")).Any(pattern => JavaPatternValidator.Whole(pattern).IsMatch(topic));

    private sealed class CountValidator : ConfigValidator
    {
        public override void EnsureValid(string name, object? value)
        {
            if (Convert.ToInt32(value, CultureInfo.InvariantCulture) is not (-1 or > 0))
                throw new ConfigException(name, value, "Value must be positive or -1");
        }

        public override string Describe() => "positive or -1";
    }

    private sealed class PatternsValidator : ConfigValidator
    {
        public override void EnsureValid(string name, object? value)
        {
            foreach (var pattern in (IEnumerable<string>?)value ?? [])
                _ = JavaPatternValidator.Whole(name, pattern);
        }

        public override string Describe() => "valid regular expressions";
    }
}
