using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Testing.Tests.Proof.Operations;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>A sink's input topic, and the records that its tasks have flushed.</summary>
internal sealed class SinkModel : ConnectorModel
{
    private const int Partitions = Proof.Trial.Partitions;

    // The records that were flushed, or that the operator skipped.
    private readonly HashSet<(int Partition, long Offset)> _stored = [];
    private readonly int[] _ends = new int[Partitions];

    internal SinkModel(ConnectTrial trial, string name)
        : base(trial, name)
    {
        TracksOwnOffsets = Random.OneIn(3);
        PausesPartitions = Random.OneIn(2);
    }

    /// <summary>Whether tasks flush when they like and return the flushed offsets from PreCommitAsync, instead of flushing there.</summary>
    internal bool TracksOwnOffsets { get; }

    internal bool PausesPartitions { get; }

    internal void Store(int partition, long offset) => _stored.Add((partition, offset));

    public override string ToString() => $"{Name}: {Misbehavior}, tracks its offsets: {TracksOwnOffsets}, pauses partitions: {PausesPartitions}";

    internal override Dictionary<string, string> Config() => new(base.Config()) { ["connector.class"] = nameof(TestSinkConnector), ["topics"] = Topic };

    /// <summary>Writes the input until the faults end.</summary>
    internal async Task ProduceAsync(ClientEnvironment environment)
    {
        var options = new ProducerOptions { BootstrapServers = Trial.Cluster.BootstrapServers, MaxBlock = TimeSpan.FromMinutes(2) };
        await using var producer = new Producer<string?, string?>(options, environment: environment);
        do
        {
            var deliveries = Enumerable
                .Range(0, 2 * Partitions)
                .Select(index => producer.ProduceAsync(new(Topic, null, "row") { Partition = index % Partitions }));
            foreach (var delivery in deliveries.ToList())
                _ends[(await delivery).TopicPartition.Partition]++;
            await Task.Delay(environment.Random.UpToSeconds(2), environment.Time);
        } while (!Trial.IsOver);
    }

    internal override async Task<string?> CheckOffsetsAsync(RestClient rest)
    {
        var response = await rest.CallAsync(this, "GET", "/offsets");
        if (!response.IsSuccess)
            return $"GET /offsets of {Name} returned {response}";
        var offsets = OffsetsIn(response, "kafka_partition").ToDictionary(entry => entry.Key, entry => entry.Value.GetProperty("kafka_offset").GetInt32());
        foreach (var (partition, committed) in offsets)
        {
            var lost = Enumerable.Range(0, committed).Where(offset => !_stored.Contains((partition, offset))).ToList();
            Trial.Hold(Invariant.NothingIsLost, lost.Count == 0, $"{Name} committed {committed} of partition {partition} without {string.Join(", ", lost)}");
        }
        var isAtEnd = offsets.Count(entry => entry.Value == _ends[entry.Key]) == Partitions;
        return isAtEnd ? null : $"{Name} has the end offsets {string.Join(", ", _ends)} and committed {response.Body}";
    }

    // The operator deletes the rewound records from the sink, so they are lost unless they are delivered again.
    internal override async Task ChangeOffsetsAsync(RestClient rest, bool resets)
    {
        await CheckOffsetsAsync(rest);
        int[] starts = [.. _ends.Select(end => resets ? 0 : Random.Next(end))];
        foreach (var (partition, start) in starts.Index())
            for (var skipped = 0; skipped < start; skipped++)
                Store(partition, skipped);
        var offsets = starts.Select(
            (start, index) => new { partition = new { kafka_topic = Topic, kafka_partition = index }, offset = new { kafka_offset = start } }
        );
        if (await SendOffsetsAsync(rest, resets ? null : offsets))
            _stored.RemoveWhere(record => record.Offset >= starts[record.Partition]);
    }
}
