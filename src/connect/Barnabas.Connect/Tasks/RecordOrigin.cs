using Barnabas.Connect.Records;

namespace Barnabas.Connect.Tasks;

/// <summary>The source position and target topic of a record. It identifies a record in flight without keeping its key and value in memory.</summary>
internal readonly record struct RecordOrigin(string Topic, IReadOnlyDictionary<string, object?>? Partition, IReadOnlyDictionary<string, object?>? Offset)
{
    public static RecordOrigin Of(SourceRecord record) => new(record.Topic, record.SourcePartition, record.SourceOffset);

    /// <summary>The origin of one record of a <see cref="SourceRecord.Batch"/>.</summary>
    public static RecordOrigin Of(SourceRecord record, int index) => new(record.Topic, record.SourcePartition, record.Batch!.OffsetOf(index));

    public override string ToString() => Partition is null || Offset is null ? $"to topic {Topic}" : $"{Text(Partition)} at {Text(Offset)} to topic {Topic}";

    private static string Text(IReadOnlyDictionary<string, object?> map) => "{" + string.Join(", ", map.Select(pair => $"{pair.Key}={pair.Value}")) + "}";
}
