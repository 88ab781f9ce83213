using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// Collects the records of one operation. A user operation must fit in one batch. Broker lifecycle changes have no limit, because they must succeed for any
/// number of partitions.
/// </summary>
internal sealed class RecordList(int most = RecordList.MaxRecords)
{
    /// <summary>The maximum number of records per user operation.</summary>
    internal const int MaxRecords = 10_000;

    private readonly List<VersionedRecord> _records = [];

    internal IReadOnlyList<VersionedRecord> Records => _records;

    internal int Count => _records.Count;

    /// <exception cref="KafkaException">There are too many records (POLICY_VIOLATION).</exception>
    internal void Add(IMetadataRecord record, short version = 0)
    {
        if (_records.Count >= most)
        {
            throw new KafkaException(ErrorCode.PolicyViolation, "Unable to perform excessively large batch operation.");
        }
        _records.Add(new VersionedRecord(record, version));
    }

    internal void AddRange(IReadOnlyList<VersionedRecord> records)
    {
        foreach (var record in records)
            Add(record.Record, record.Version);
    }

    /// <summary>Truncates the list to the given number of records.</summary>
    internal void TruncateTo(int count) => _records.RemoveRange(count, _records.Count - count);
}
