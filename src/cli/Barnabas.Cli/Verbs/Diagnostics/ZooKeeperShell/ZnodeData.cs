using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Cli.Verbs.Diagnostics.ZooKeeperShell;

/// <summary>Formats metadata as the JSON that Kafka stored in ZooKeeper. KRaft has no equivalent of the timestamps and the JMX port, so they are -1.</summary>
internal static class ZnodeData
{
    private const string NoTimestamp = "-1";
    private static readonly JsonSerializerOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static string ProtocolName(short securityProtocol) =>
        securityProtocol switch
        {
            0 => "PLAINTEXT",
            1 => "SSL",
            2 => "SASL_PLAINTEXT",
            _ => "SASL_SSL",
        };

    public static string Broker(LiveBroker broker)
    {
        // The host and port fields predate listeners and describe the first plaintext endpoint.
        var plaintext = broker.Endpoints.FirstOrDefault(endpoint => endpoint.SecurityProtocol == 0);
        var endpoints = broker.Endpoints.Select(endpoint => (JsonNode)$"{endpoint.Name}://{HostAndPort.Join(endpoint.Host, endpoint.Port)}");
        var data = new JsonObject
        {
            ["listener_security_protocol_map"] = Map(broker.Endpoints.Select(endpoint => (endpoint.Name, (JsonNode)ProtocolName(endpoint.SecurityProtocol)))),
            ["endpoints"] = new JsonArray([.. endpoints]),
        };
        if (broker.Rack is { } rack)
            data["rack"] = rack;
        data["jmx_port"] = -1;
        data["features"] = new JsonObject();
        data["host"] = plaintext?.Host;
        data["timestamp"] = NoTimestamp;
        data["port"] = plaintext?.Port ?? -1;
        data["version"] = 5;
        return data.ToJsonString(Compact);
    }

    /// <summary>The format that a KRaft controller wrote during a ZooKeeper migration (KIP-866).</summary>
    public static string Controller(int id, int epoch) =>
        new JsonObject
        {
            ["version"] = 2,
            ["brokerid"] = id,
            ["timestamp"] = NoTimestamp,
            ["kraftControllerEpoch"] = epoch,
        }.ToJsonString(Compact);

    public static string Cluster(string id) => new JsonObject { ["version"] = "1", ["id"] = id }.ToJsonString(Compact);

    public static string Topic(TopicState topic) =>
        new JsonObject
        {
            ["partitions"] = Map(topic.Partitions.Select(partition => (Text(partition.Index), (JsonNode)Ids(partition.Replicas)))),
            ["topic_id"] = topic.Id.ToString(),
            ["version"] = 3,
        }.ToJsonString(Compact);

    public static string Partition(PartitionState partition) =>
        new JsonObject
        {
            ["controller_epoch"] = -1,
            ["leader"] = partition.Leader,
            ["version"] = 1,
            ["leader_epoch"] = partition.LeaderEpoch,
            ["isr"] = Ids(partition.Isr),
        }.ToJsonString(Compact);

    public static string Config(IReadOnlyDictionary<string, string> overrides) =>
        new JsonObject
        {
            ["version"] = 1,
            ["config"] = Map(overrides.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => (pair.Key, (JsonNode)pair.Value))),
        }.ToJsonString(Compact);

    public static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static JsonArray Ids(IReadOnlyList<int> ids) => new JsonArray([.. ids.Select(id => (JsonNode)id)]);

    private static JsonObject Map(IEnumerable<(string Key, JsonNode Value)> pairs) =>
        new(pairs.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));
}
