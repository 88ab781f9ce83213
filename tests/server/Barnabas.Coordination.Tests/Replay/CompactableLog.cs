using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Storage;

namespace Barnabas.Coordination.Tests.Replay;

/// <summary>One record of a <see cref="CompactableLog"/>, in a batch of its own.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="Key">The key in hexadecimal.</param>
/// <param name="IsTombstone">Whether the value is null.</param>
/// <param name="ProducerId">The producer of a transactional record or a marker, otherwise -1.</param>
/// <param name="Commits">For a marker, whether it commits; otherwise null.</param>
/// <param name="Batch">The encoded batch.</param>
internal sealed record LogEntry(long Offset, string Key, bool IsTombstone, long ProducerId, bool? Commits, byte[] Batch);

/// <summary>A coordinator log in memory that models what the log cleaner and pruning may remove.</summary>
internal sealed class CompactableLog(IEnumerable<LogEntry> entries, long startOffset, long endOffset) : ICoordinatorLogs, ICoordinatorPartition
{
    private readonly List<LogEntry> _entries = [.. entries];

    public CompactableLog()
        : this([], 0, 0) { }

    public IReadOnlyList<LogEntry> Entries => _entries;

    public bool RejectsAppends { get; set; }

    public int MaxBatchBytes => 1_000_000;

    public long LogStartOffset => startOffset;

    public long LogEndOffset { get; private set; } = endOffset;

    public long HighWatermark => LogEndOffset;

    public BufferPool Decompression => BufferPool.Shared;

    public CompactableLog Copy() => PruneBelow(startOffset);

    public CompactableLog PruneBelow(long offset) => new(_entries.Where(entry => entry.Offset >= offset), offset, LogEndOffset);

    /// <summary>Returns the log after the cleaner has compacted it below an offset, and has removed tombstones and markers below another.</summary>
    public CompactableLog Compact(long compactBelow, long removeTombstonesBelow)
    {
        var markers = _entries
            .Where(IsTransactionalData)
            .ToDictionary(
                entry => entry.Offset,
                entry => _entries.Find(other => other.Offset > entry.Offset && other.Commits is not null && other.ProducerId == entry.ProducerId)
            );
        // The cleaner stops at the last stable offset.
        var end = markers.Where(pair => pair.Value is null).Select(pair => pair.Key).Append(compactBelow).Min();
        var horizon = Math.Min(end, removeTombstonesBelow);
        var latest = new Dictionary<string, LogEntry>();
        foreach (var entry in _entries.Where(entry => entry.Offset < end && entry.Commits is null && markers.GetValueOrDefault(entry.Offset)?.Commits != false))
            latest[entry.Key] = entry;
        var retained = latest.Values.Where(entry => !entry.IsTombstone || entry.Offset >= horizon).Select(entry => entry.Offset).ToHashSet();
        retained.UnionWith(markers.Where(pair => pair.Value is not null && retained.Contains(pair.Key)).Select(pair => pair.Value!.Offset).ToList());
        return new(
            _entries.Where(entry => entry.Offset >= (entry.Commits is null ? end : horizon) || retained.Contains(entry.Offset)),
            startOffset,
            LogEndOffset
        );
    }

    /// <summary>Returns the records that a loader sees if the log is compacted after it has read up to <paramref name="readOffset"/>.</summary>
    public CompactableLog CompactDuringLoad(long readOffset, long compactBelow) =>
        new(
            _entries.Where(entry => entry.Offset < readOffset).Concat(Compact(compactBelow, 0).Entries.Where(entry => entry.Offset >= readOffset)),
            startOffset,
            LogEndOffset
        );

    /// <summary>Returns randomly compacted forms of the log, each with a description.</summary>
    public IEnumerable<(string Name, CompactableLog Log)> CompactedForms(Random random)
    {
        var (end, half) = (LogEndOffset, LogEndOffset / 2);
        var (prefix, horizon, read) = (random.NextInt64(half, end + 1), random.NextInt64(end + 1), random.NextInt64(end + 1));
        yield return ("compacted without tombstones", Compact(end, end));
        yield return ("compacted with tombstones", Compact(end, 0));
        yield return ($"compacted below {prefix}, without tombstones below {horizon}", Compact(prefix, horizon));
        yield return ($"compacted while loading offset {read}", CompactDuringLoad(read, end));
        yield return ($"compacted below {horizon / 2}, then below {prefix} while loading {half}", Compact(horizon / 2, end).CompactDuringLoad(half, prefix));
    }

    public ICoordinatorPartition Open(TopicPartition topicPartition, Action<long> onHighWatermark) => this;

    public long Append(Memory<byte> batch, int leaderEpoch, in TransactionAppend transaction = default)
    {
        if (RejectsAppends)
            throw new KafkaException(ErrorCode.NotEnoughReplicas);
        var appended = new RecordBatch(batch.ToArray());
        var producerId = appended.IsTransactional ? appended.ProducerId : -1;
        foreach (var record in appended.Records(Decompression))
        {
            var bytes = appended.IsControl ? batch.ToArray() : Encode(producerId, record.KeyBytes, record.Value);
            RecordBatchMutator.SetBaseOffset(bytes, LogEndOffset);
            bool? commits = appended.IsControl ? ControlRecords.ReadType(record.KeyBytes.Span) == ControlRecordType.Commit : null;
            _entries.Add(new LogEntry(LogEndOffset++, Convert.ToHexString(record.KeyBytes.Span), record.Value is null, producerId, commits, bytes));
        }

        return LogEndOffset;
    }

    public CoordinatorLogSlice Read(long offset, int maxBytes)
    {
        using var bytes = new MemoryStream();
        foreach (var entry in _entries.Where(entry => entry.Offset >= offset).TakeWhile(_ => bytes.Length < maxBytes))
            bytes.Write(entry.Batch);
        return new CoordinatorLogSlice(bytes.ToArray(), null);
    }

    public void Dispose()
    {
        // The log outlives each load of its shard.
    }

    private static bool IsTransactionalData(LogEntry entry) => entry.ProducerId >= 0 && entry.Commits is null;

    private static byte[] Encode(long producerId, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value)
    {
        using var builder = new RecordBatchBuilder(
            producerId < 0
                ? RecordBatchOptions.Default
                : new RecordBatchOptions
                {
                    ProducerId = producerId,
                    ProducerEpoch = 0,
                    BaseSequence = 0,
                    IsTransactional = true,
                }
        );
        builder.Append(1, key, value);
        return builder.Build().ToArray();
    }
}
