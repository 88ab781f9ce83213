using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Client.Producer;
using Barnabas.Connect.Elasticsearch.Settings;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Testing;

namespace Barnabas.Connect.Elasticsearch.Tests;

/// <summary>A worker, a topic, and a relay. The index has the topic's name, which is unique.</summary>
internal sealed class SinkScenario : IAsyncDisposable
{
    public const string DeadLetters = "errors.tolerance=all|errors.deadletterqueue.topic.name=dead|errors.deadletterqueue.context.headers.enable=true";
    public const string Deletes = "behavior.on.null.values=delete";
    public const string JsonClass = "org.apache.kafka.connect.json.JsonConverter";

    private static int s_topics;

    private SinkScenario(SearchRelay relay, ConnectorHarness harness) => (Relay, Harness) = (relay, harness);

    public SearchRelay Relay { get; }

    public ConnectorHarness Harness { get; }

    public string Topic { get; } = NewTopic();

    public Status? Status => Harness.Status?.Tasks.GetValueOrDefault(0);

    public static string NewTopic() => $"topic{Interlocked.Increment(ref s_topics)}";

    /// <summary>Parses settings of the form key=value, separated by bars. The last value of a key wins.</summary>
    public static Dictionary<string, string> ParseSettings(params string[] settings) =>
        settings
            .SelectMany(group => group.Split('|', StringSplitOptions.RemoveEmptyEntries))
            .Select(setting => setting.Split('=', 2))
            .GroupBy(pair => pair[0])
            .ToDictionary(key => key.Key, key => key.Last()[1]);

    public static Dictionary<string, string> ConfigOf(string url, string topic, params string[] settings) =>
        ParseSettings([
            $"connection.url={url}|topics={topic}|retry.backoff.ms=5|value.converter={JsonClass}|value.converter.schemas.enable=false",
            .. settings,
        ]);

    public static async Task<SinkScenario> StartAsync(SearchRelay relay, Vendor vendor = Vendor.Confluent, int partitions = 2)
    {
        var scenario = new SinkScenario(relay, await ConnectorHarness.StartAsync(() => new SearchSinkConnector(vendor)));
        await scenario.Harness.CreateTopicAsync(scenario.Topic, partitions);
        return scenario;
    }

    public Task ConfigureAsync(params string[] settings) => Harness.ConfigureAsync(ConfigOf(Relay.Url, Topic, settings));

    /// <summary>Produces records of the form key=value to partition 0. An empty key or value is null, and single quotes become double quotes.</summary>
    public Task ProduceAsync(params IEnumerable<string> records) => Harness.ProduceAsync(records.Select(record => Record(record, 0)).ToList());

    public ProducerRecord<byte[]?, byte[]?> Record(string text, int partition)
    {
        var parts = text.Replace('\'', '"').Split('=', 2).Select(part => part.Length == 0 ? null : Encoding.UTF8.GetBytes(part)).ToList();
        return new(Topic, parts[0], parts[1]) { Partition = partition };
    }

    /// <summary>Produces records to partitions, with timestamps in seconds after a fixed time.</summary>
    public Task ProduceAtAsync(params (string Record, int Partition, int Second)[] records) =>
        Harness.ProduceAsync(records.Select(one => Record(one.Record, one.Partition) with { Timestamp = 1_700_000_000_000 + (one.Second * 1000) }).ToList());

    /// <summary>Returns the documents in the form of <see cref="ProduceAsync"/>, sorted by ID and by field.</summary>
    public async Task<List<string>> ReadAsync(string? index = null) =>
        [.. (await Relay.Api.ReadAsync(index ?? Topic)).Select(pair => $"{pair.Key}={Sorted(pair.Value)}".Replace('"', '\'')).Order(StringComparer.Ordinal)];

    public async Task<long> CommittedAsync() => (await Harness.GetOffsetsAsync()).Sum(offset => Convert.ToInt64(offset.Value!["kafka_offset"], null));

    /// <summary>Waits until the committed offsets add up to a number of records.</summary>
    public Task AwaitCommitAsync(int records) => Harness.WaitUntilAsync($"{records} records are committed", async () => await CommittedAsync() == records);

    public Task AwaitReasonAsync(string text) =>
        Harness.WaitUntilAsync($"the task waits because of \"{text}\"", () => Status?.Waiting?.Reason.Contains(text, StringComparison.Ordinal) == true);

    public async Task<RecordCounts> AwaitCountsAsync(int delivered, int skipped = 0, int deadLettered = 0)
    {
        RecordCounts? counts = null;
        await Harness.WaitUntilAsync($"{delivered} records are delivered, {skipped} skipped and {deadLettered} dead-lettered", () =>
            (counts = Status?.Records) is not null && (counts.Delivered, counts.Skipped, counts.DeadLettered) == (delivered, skipped, deadLettered)
        );
        return counts!;
    }

    public async Task<string> AwaitFailureAsync() => (await Harness.WaitForStateAsync(RunState.Failed)).Tasks[0].Trace!;

    public async ValueTask DisposeAsync()
    {
        await Harness.DisposeAsync();
        await Relay.DisposeAsync();
    }

    private static string Sorted(JsonNode? node) =>
        node is JsonObject fields
            ? $"{{{string.Join(',', fields.OrderBy(field => field.Key, StringComparer.Ordinal).Select(field => $"'{field.Key}':{Sorted(field.Value)}"))}}}"
            : node?.ToJsonString() ?? "null";
}
