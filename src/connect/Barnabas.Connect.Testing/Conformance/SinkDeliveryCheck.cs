using System.Globalization;
using System.Text;
using Barnabas.Client.Producer;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Testing.Conformance;

/// <summary>Writes to the sink's topic and reads the external system. Also checks that no offset is committed before its record is stored.</summary>
internal sealed class SinkDeliveryCheck(ConnectorHarness harness, SinkConformanceOptions options) : DeliveryCheck(harness, options)
{
    private const string Invalid = MarkedRecords.InvalidPrefix;

    private readonly string _topic = options.Config.GetValueOrDefault("topics")?.Split(',')[0].Trim()
        ?? throw new ArgumentException("The configuration of a sink must set topics.", nameof(options));

    // The IDs of each partition, indexed by offset.
    private readonly List<string>[] _partitions =
    [
        [],
        [],
        [],
    ];

    protected override Task PrepareAsync() => Harness.CreateTopicAsync(_topic, _partitions.Length);

    public override Task WriteAsync(IReadOnlyList<string> ids)
    {
        var records = new List<ProducerRecord<byte[]?, byte[]?>>();
        foreach (var id in ids)
        {
            var partition = records.Count % _partitions.Length;
            _partitions[partition].Add(id);
            var value = MarkedRecords.IsInvalid(id) && options.InvalidValue is { } invalid ? invalid : options.Value(id);
            records.Add(new(_topic, null, Encoding.UTF8.GetBytes(value)) { Partition = partition });
        }

        return Harness.ProduceAsync(records);
    }

    public override async Task<Dictionary<string, int>> ReadAsync()
    {
        // Offsets first: a record that they cover must be in any later read.
        List<string> committed = [];
        foreach (var (partition, offset) in await Harness.GetOffsetsAsync())
        {
            if (Equals(partition["kafka_topic"], _topic))
                committed.AddRange(_partitions[Number(partition["kafka_partition"])].Take(Number(offset!["kafka_offset"])));
        }

        var stored = CountIds(await options.Read());
        if (committed.FindAll(id => !MarkedRecords.IsMarked(id) && !stored.ContainsKey(id)) is not { Count: > 0 } unstored)
            return stored;
        throw Harness.Failure(
            $"Offsets were committed for records that are not stored, so a crash would lose them: {List(unstored)}. "
                + "FlushAsync must store all buffered records, or PreCommitAsync must return only the offsets of stored records."
        );
    }

    protected override Task ProvokeConnectionAsync() => WriteBatchAsync();

    protected override async Task CheckBadRecordAsync(Dictionary<string, string> config)
    {
        if (options.InvalidValue is not { } value)
            return;
        await ConfigureAsync(new(config) { ["errors.tolerance"] = "none" });
        var offset = _partitions[0].Count.ToString(CultureInfo.InvariantCulture);
        _partitions[0].Add(Invalid);
        await Harness.ProduceAsync(new ProducerRecord<byte[]?, byte[]?>(_topic, null, Encoding.UTF8.GetBytes(value)) { Partition = 0 });
        await WriteBatchAsync();
        var trace = (await Harness.WaitForStateAsync(RunState.Failed)).Tasks.Values.FirstOrDefault(task => task.State == RunState.Failed)?.Trace ?? "";
        if (!trace.Contains(_topic, StringComparison.Ordinal) || !trace.Contains(offset, StringComparison.Ordinal))
            throw Harness.Failure($"The failure does not name the invalid record's topic, {_topic}, and offset, {offset}.");

        await ConfigureAsync(new(config) { ["errors.tolerance"] = "all", ["errors.deadletterqueue.topic.name"] = "conformance-dead-letters" });
        await WaitForDeliveryAsync("an invalid record");
        if ((await Harness.ReadDeadLettersAsync(1)).Any(letter => Encoding.UTF8.GetString(letter.Value ?? []) != value))
            throw Harness.Failure("A valid record was sent to the dead letter topic.");
    }

    private static int Number(object? value) => Convert.ToInt32(value, CultureInfo.InvariantCulture);
}
