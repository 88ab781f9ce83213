using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Reading;

namespace Barnabas.Tiering.Restore;

/// <summary>A record as a consumer sees it, with the codec of its batch.</summary>
internal readonly record struct RestoredRecord(
    long Offset,
    long Timestamp,
    byte[]? Key,
    byte[]? Value,
    IReadOnlyList<RecordHeader> Headers,
    CompressionType Compression
)
{
    /// <summary>The reader's state before this record, for about one record per megabyte; otherwise null.</summary>
    public Checkpoint? Checkpoint { get; init; }

    public bool HasSameContent(RestoredRecord other) =>
        Timestamp == other.Timestamp
        && AreEqual(Key, other.Key)
        && AreEqual(Value, other.Value)
        && Headers.Count == other.Headers.Count
        && Headers
            .Zip(other.Headers)
            .All(static pair => pair.First.Key == pair.Second.Key && AreEqual(pair.First.Value?.ToArray(), pair.Second.Value?.ToArray()));

    private static bool AreEqual(byte[]? left, byte[]? right) => left is null ? right is null : right is not null && left.AsSpan().SequenceEqual(right);
}

/// <summary>
/// Reads a plan's records as a <c>read_committed</c> consumer would, and counts them. Between enumerations it holds only its position. Not thread-safe.
/// </summary>
internal sealed class CommittedReader(PartitionPlan plan, SegmentDownloads downloads, SegmentReader segments, int maxTrackedBatches = 250_000)
{
    private const int WindowBytes = 1024 * 1024;

    private long _position = plan.StartOffset;
    private uint[]? _fingerprints;

    public PartitionPlan Plan => plan;

    /// <summary>The number of records read, which is also the next offset in the new topic.</summary>
    public long Records { get; private set; }

    public long AbortedRecords { get; private set; }

    /// <summary>The skipped records of transactions whose marker was lost, or null.</summary>
    public (long FirstOffset, long Records)? LostOutcomes { get; private set; }

    /// <summary>The source offset of the first record. Like the last offset and timestamp, it is null until a record has been read.</summary>
    public long? FirstOffset { get; private set; }

    public long? LastOffset { get; private set; }

    public long? LastTimestamp { get; private set; }

    /// <summary>The transaction at which reading stopped because the plan's offsets do not include its marker, or null.</summary>
    public (long Offset, long ProducerId)? OpenTransaction { get; private set; }

    /// <summary>Moves to a checkpoint of an earlier run, unless that run had read other segments up to there.</summary>
    public bool TrySeek(Checkpoint checkpoint)
    {
        if (checkpoint.Offset >= plan.EndOffset || checkpoint.Fingerprint != FingerprintAt(checkpoint.Offset))
            return false;
        (_position, Records, FirstOffset, AbortedRecords) = (checkpoint.Offset, checkpoint.Records, checkpoint.FirstOffset, checkpoint.AbortedRecords);
        return true;
    }

    /// <summary>Counts the committed records that follow <see cref="OpenTransaction"/>.</summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public async Task<long> CountOmittedAsync(CancellationToken cancellation)
    {
        var (committed, open) = (0L, new Dictionary<long, long>());
        for (var offset = OpenTransaction?.Offset ?? plan.EndOffset; await ReadWindowAsync(offset, cancellation) is var (_, data); )
        {
            using var window = data;
            foreach (var batch in RecordBatches.Enumerate(window.Records))
            {
                if (!batch.IsControl && batch.IsTransactional)
                    open[batch.ProducerId] = open.GetValueOrDefault(batch.ProducerId) + batch.RecordCount;
                else if (!batch.IsControl)
                    committed += batch.RecordCount;
                else if (TransactionOutcomes.OutcomeOf(batch) is not TransactionOutcome.Unknown and var outcome && open.Remove(batch.ProducerId, out var count))
                    committed += outcome == TransactionOutcome.Committed ? count : 0;
            }
            offset = window.NextOffset;
        }
        return committed;
    }

    /// <summary>Continues reading. A record counts once the caller requests the next, so the record at which an enumeration is abandoned is repeated.</summary>
    /// <exception cref="RestoreException">An object is missing or corrupt.</exception>
    /// <exception cref="IOException">The store failed.</exception>
    public async IAsyncEnumerable<RestoredRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var outcomes = new TransactionOutcomes(maxTrackedBatches);
        while (await ReadWindowAsync(_position, cancellation) is var (segment, data))
        {
            using var window = data;
            var needsCheckpoint = true;
            for (var rest = window.Records; !rest.IsEmpty; )
            {
                var batch = new RecordBatch(rest[..new Storage.Segments.BatchHeader(rest.Span).SizeInBytes]);
                var outcome = batch is { IsTransactional: true, IsControl: false } ? await DecideAsync(segment, rest) : TransactionOutcome.Committed;
                if (outcome == TransactionOutcome.Unknown)
                {
                    OpenTransaction = (batch.BaseOffset, batch.ProducerId);
                    yield break;
                }

                if (outcome == TransactionOutcome.Aborted)
                {
                    AbortedRecords += batch.RecordCount;
                }
                else if (outcome == TransactionOutcome.Lost)
                {
                    LostOutcomes = (LostOutcomes?.FirstOffset ?? batch.BaseOffset, (LostOutcomes?.Records ?? 0) + batch.RecordCount);
                }
                else if (!batch.IsControl)
                {
                    foreach (var record in await DecodeAsync(segment, batch))
                    {
                        // A repeated run must count the same omissions.
                        yield return needsCheckpoint && LostOutcomes is null ? record with { Checkpoint = CheckpointAt(record.Offset) } : record;
                        (FirstOffset, needsCheckpoint) = (FirstOffset ?? record.Offset, false);
                        (_position, Records, LastOffset, LastTimestamp) = (record.Offset + 1, Records + 1, record.Offset, record.Timestamp);
                    }
                }
                _position = batch.NextOffset;
                rest = rest[batch.SizeInBytes..];
            }
        }

        // Finds the outcome of the first of the batches.
        async ValueTask<TransactionOutcome> DecideAsync(RemoteSegment segment, ReadOnlyMemory<byte> batches)
        {
            if (outcomes.IsEmpty)
            {
                outcomes.Restart(_position);
                await ScanAsync(outcomes, segment, batches);
            }

            TransactionOutcome outcome;
            while ((outcome = outcomes.Take()) == TransactionOutcome.Unknown && await ReadWindowAsync(outcomes.ScanOffset, cancellation) is var (next, data))
            {
                using (data)
                    await ScanAsync(outcomes, next, data.Records);
            }
            return outcome;
        }
    }

    private Checkpoint CheckpointAt(long offset) => new(Records, offset, FirstOffset ?? offset, AbortedRecords, FingerprintAt(offset));

    // Segments never change, so their IDs and the offsets at which they take over determine the records.
    private uint FingerprintAt(long offset)
    {
        if (_fingerprints is null)
        {
            var crc = 0u;
            var names = plan.Ranges.Select(static range => string.Create(CultureInfo.InvariantCulture, $"{range.Segment.Id} {range.StartOffset} "));
            _fingerprints = [.. names.Select(name => crc = Crc32C.Append(crc, Encoding.ASCII.GetBytes(name)))];
        }
        return _fingerprints[IndexOfRange(offset)];
    }

    private async ValueTask<(RemoteSegment Segment, FetchDataInfo Data)?> ReadWindowAsync(long offset, CancellationToken cancellation)
    {
        for (var index = IndexOfRange(offset); index < plan.Ranges.Count; index++)
        {
            cancellation.ThrowIfCancellationRequested();
            var range = plan.Ranges[index] with { StartOffset = Math.Max(offset, plan.Ranges[index].StartOffset) };
            try
            {
                if (await segments.ReadAsync(range, WindowBytes, plan.Ranges.Skip(index + 1).Select(static next => next.Segment)) is var (data, _))
                    return (range.Segment, data);
            }
            catch (Exception error) when (RestoreException.IsDamage(error))
            {
                throw RestoreException.Damaged(range.Segment.Id, error);
            }
        }
        return null;
    }

    // The first range that ends after the offset.
    private int IndexOfRange(long offset)
    {
        var (low, high) = (0, plan.Ranges.Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = plan.Ranges[middle].EndOffset <= offset ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    private async ValueTask ScanAsync(TransactionOutcomes outcomes, RemoteSegment segment, ReadOnlyMemory<byte> batches)
    {
        try
        {
            outcomes.Scan(batches);
        }
        catch (KafkaException error)
        {
            throw await InvalidBatchAsync(segment, outcomes.ScanOffset - 1, error);
        }
    }

    private async ValueTask<List<RestoredRecord>> DecodeAsync(RemoteSegment segment, RecordBatch batch)
    {
        try
        {
            return Decode(batch);
        }
        catch (KafkaException error)
        {
            throw await InvalidBatchAsync(segment, batch.BaseOffset, error);
        }
    }

    private List<RestoredRecord> Decode(RecordBatch batch)
    {
        List<RestoredRecord> records = [];
        foreach (ref readonly var record in batch.Records())
        {
            if (record.Offset < _position || record.Offset >= plan.EndOffset)
                continue;
            List<RecordHeader>? headers = null;
            foreach (var header in record.Headers)
                (headers ??= []).Add(new(header.Key, header.Value is { } value ? value.ToArray() : default(ReadOnlyMemory<byte>?)));
            var copied = (IReadOnlyList<RecordHeader>?)headers ?? [];
            records.Add(new(record.Offset, record.Timestamp, record.Key?.ToArray(), record.Value?.ToArray(), copied, batch.Compression));
        }
        return records;
    }

    private async ValueTask<RestoreException> InvalidBatchAsync(RemoteSegment segment, long offset, KafkaException error) =>
        RestoreException.Damaged(
            segment.Id,
            new InvalidDataException($"The object {await downloads.NameOfAsync(segment)} has an invalid batch at offset {offset}: {error.Message}", error)
        );
}
