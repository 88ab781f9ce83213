using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Stores;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// The last offset of each source partition in a sequence of records. A null offset is a tombstone, and null is a valid partition; a record whose partition and
/// offset are both null has no position. Not thread-safe.
/// </summary>
internal sealed class SourceOffsets
{
    private Dictionary<Partition, IReadOnlyDictionary<string, object?>?> _offsets = [];

    // Consecutive records usually share their partition, so only the last record of a run is looked up.
    private SourceRecord? _endOfRun;

    /// <summary>The number of partitions, after <see cref="Freeze"/>.</summary>
    public int Count => _offsets.Count;

    public void Add(SourceRecord record)
    {
        if (record.SourcePartition is null && record.SourceOffset is null)
            return;
        if (_endOfRun is not null && new Partition(_endOfRun.SourcePartition) != new Partition(record.SourcePartition))
            EndRun();
        _endOfRun = record;
    }

    /// <summary>Copies the partitions and offsets, because a plugin may reuse its dictionaries in the next poll.</summary>
    public void Freeze()
    {
        EndRun();
        var frozen = new Dictionary<Partition, IReadOnlyDictionary<string, object?>?>(_offsets.Count);
        foreach (var (partition, offset) in _offsets)
            frozen[new Partition(partition.Fields?.ToDictionary())] = offset is ILiveSourceOffset ? offset : offset?.ToDictionary();
        _offsets = frozen;
    }

    /// <summary>Adds the frozen offsets of later records.</summary>
    public void Append(SourceOffsets later)
    {
        foreach (var (partition, offset) in later._offsets)
            _offsets[partition] = offset;
    }

    /// <summary>Serializes the offsets into the records of an offset store, and clears them.</summary>
    /// <exception cref="DataException">A partition or an offset has no JSON form.</exception>
    public void MoveTo(Dictionary<ByteKey, byte[]?> records, string connector, OffsetKeys keys)
    {
        EndRun();
        foreach (var (partition, offset) in _offsets)
        {
            try
            {
                records[new ByteKey(keys.Key(connector, partition.Fields))] = keys.Value(offset is ILiveSourceOffset ? offset.ToDictionary() : offset);
            }
            catch (DataException error)
            {
                throw new DataException(
                    "Source partitions and offsets may contain only strings, booleans, signed integers and floating-point numbers, but the partition is "
                        + $"{TypesOf(partition.Fields)} and the offset is {TypesOf(offset)}: {error.Message}"
                );
            }
        }

        _offsets.Clear();
    }

    private static string TypesOf(IReadOnlyDictionary<string, object?>? fields) =>
        fields is null ? "null" : $"{{{string.Join(", ", fields.Select(field => $"{field.Key}: {field.Value?.GetType().Name ?? "null"}"))}}}";

    private void EndRun()
    {
        if (_endOfRun is not null)
            _offsets[new Partition(_endOfRun.SourcePartition)] = _endOfRun.SourceOffset;
        _endOfRun = null;
    }

    private readonly record struct Partition(IReadOnlyDictionary<string, object?>? Fields)
    {
        public bool Equals(Partition other)
        {
            if (ReferenceEquals(Fields, other.Fields))
                return true;
            if (Fields is null || other.Fields is null || Fields.Count != other.Fields.Count)
                return false;
            foreach (var (name, value) in Fields)
                if (!other.Fields.TryGetValue(name, out var otherValue) || !Equals(value, otherValue))
                    return false;
            return true;
        }

        public override int GetHashCode()
        {
            if (Fields is null)
                return 0;
            var hash = 0;
            foreach (var (name, value) in Fields)
                hash ^= HashCode.Combine(name, value);
            return hash;
        }
    }
}
