using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Stores;

/// <summary>A stored fact about a connector's lost records, as JSON. Earlier releases and Apache Kafka's workers skip its key.</summary>
/// <param name="Connector">The connector's name.</param>
internal closed record LossRecord(string Connector)
{
    public const string KeyPrefix = "lost-records:";

    private const string Separator = ":connector-";

    public static string ConnectorOf(string key) => key.Split(Separator, 2)[^1];

    /// <exception cref="DataException">The value is invalid.</exception>
    public static LossRecord Parse(byte[] value) =>
        JsonConverter.WithoutSchemas().ToConnectData("", ConnectHeaders.Empty, value).Value is not IReadOnlyDictionary<object, object?> fields
        || fields.GetValueOrDefault("connector") is not string connector
            ? throw new DataException("it names no connector")
        : fields.GetValueOrDefault("topic_id") is string topicId ? new Input(connector, topicId)
        : fields.GetValueOrDefault("task") is long task && LostRecords.Parse(fields) is { } lost ? new Counter(connector, (int)task, lost)
        : throw new DataException("it has neither a topic ID nor a count");

    public byte[] Serialize()
    {
        var fields = Fields.Prepend((Name: "connector", Value: Connector)).ToDictionary(object (field) => field.Name, object? (field) => field.Value);
        return JsonConverter.WithoutSchemas().FromConnectData("", ConnectHeaders.Empty, null, fields)!;
    }

    private protected abstract IEnumerable<(string Name, object Value)> Fields { get; }

    /// <summary>The records that one task has lost on one worker. No other worker adds to it, so a rebalance cannot overwrite an addition.</summary>
    internal sealed record Counter(string Connector, int Task, LostRecords Lost) : LossRecord(Connector)
    {
        private protected override IEnumerable<(string Name, object Value)> Fields => Lost.ToFields().Prepend(("task", Task));

        public static string KeyOf(ConnectorTaskId task, string workerId) => $"{KeyPrefix}task-{task.Task}@{workerId}{Separator}{task.Connector}";
    }

    /// <summary>The ID of a topic that a sink reads. The group's offsets cannot keep it, because they are deleted with the topic.</summary>
    internal sealed record Input(string Connector, string TopicId) : LossRecord(Connector)
    {
        private protected override IEnumerable<(string Name, object Value)> Fields => [("topic_id", TopicId)];

        public static string KeyOf(string connector, string topic) => $"{KeyPrefix}topic-{topic}{Separator}{connector}";
    }
}
