using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Configuration;

namespace Barnabas.Connect.Mirror.Settings;

/// <summary>
/// The client settings for one cluster of a flow. In ascending precedence: the connection settings in <c>SIDE.cluster.*</c>, then <c>CLIENT.*</c>, then
/// <c>SIDE.CLIENT.*</c>. The worker's settings and credentials are never used.
/// </summary>
/// <param name="configs">The connector's configuration, resolved.</param>
/// <param name="side"><c>source</c> or <c>target</c>.</param>
/// <param name="alias">The cluster's alias.</param>
/// <param name="clientId">The prefix of the client IDs.</param>
internal sealed class ClusterSettings(IReadOnlyDictionary<string, string> configs, string side, string alias, string clientId)
{
    // A response, including its metadata, then fits a pooled array of 4 MiB.
    public const int FetchBytes = 4_100_000;

    public string Alias => alias;

    public string ServersKey => $"{side}.cluster.bootstrap.servers";

    /// <exception cref="ConfigException">A setting is missing or invalid.</exception>
    public AdminClientOptions Admin(TimeSpan timeout)
    {
        var options = AdminClientOptions.Parse(For("admin"));
        return options with { ApiTimeout = timeout, RequestTimeout = options.RequestTimeout < timeout ? options.RequestTimeout : timeout };
    }

    /// <exception cref="ConfigException">A setting is missing or invalid.</exception>
    public ProducerOptions Producer()
    {
        var settings = For("producer");
        settings.Remove("transactional.id");
        return ProducerOptions.Parse(settings);
    }

    /// <exception cref="ConfigException">A setting is missing or invalid.</exception>
    public ConsumerOptions Consumer()
    {
        var settings = For("consumer");
        settings.Remove("group.id");
        settings.Remove("poll.timeout.ms");
        settings["enable.auto.commit"] = "false";
        settings["allow.auto.create.topics"] = "false";
        settings.TryAdd("auto.offset.reset", "earliest");
        settings.TryAdd("isolation.level", "read_committed");

        // A poll is one transaction under exactly-once delivery, so larger polls spread the cost of a commit.
        settings.TryAdd("max.poll.records", "5000");
        settings.TryAdd("fetch.max.bytes", $"{FetchBytes}");
        var options = ConsumerOptions.Parse(settings);
        return options with { HasSmallFetches = options.FetchMaxBytes <= FetchBytes };
    }

    private Dictionary<string, string> For(string client)
    {
        var settings = Below($"{side}.cluster.").Where(pair => ConfigDefinitions.Admin.Contains(pair.Key)).ToDictionary();
        foreach (var prefix in (string[])[$"{client}.", $"{side}.{client}."])
        {
            foreach (var (name, value) in Below(prefix).Where(pair => !pair.Key.StartsWith("override.", StringComparison.Ordinal)))
                settings[name] = value;
        }

        if (string.IsNullOrWhiteSpace(settings.GetValueOrDefault("bootstrap.servers")))
            throw new ConfigException($"Missing required configuration \"{ServersKey}\" which has no default value.");
        settings["client.id"] = $"{(settings.TryGetValue("client.id", out var own) ? own + "|" : "")}{clientId}|{side}-{client}";
        return settings;
    }

    private IEnumerable<KeyValuePair<string, string>> Below(string prefix) =>
        configs.Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal)).Select(pair => KeyValuePair.Create(pair.Key[prefix.Length..], pair.Value));
}
