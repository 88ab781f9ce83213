using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Storage.Indexes;
using Barnabas.Tiering.Layouts;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Planning;

namespace Barnabas.Tiering.Reading;

/// <summary>
/// Reads a replica across both tiers. Local retention can move the boundary at any time, so each read advances one offset through the remote segments and
/// switches to the local log only once that has the offset. Throws the exceptions of <see cref="SegmentDownloads"/>, and <see cref="KafkaException"/>.
/// </summary>
internal sealed class TieredLog(UnifiedLog log, RemotePartition remote, SegmentReader segments, TierPlanner? planner)
{
    /// <summary>Reads whole batches, at least one, starting with the one that contains the offset. The caller disposes the result.</summary>
    public async ValueTask<FetchDataInfo> ReadAsync(long offset, int maxBytes, FetchIsolation isolation)
    {
        var upperOffset = isolation == FetchIsolation.TransactionCommitted ? log.LastStableOffset : log.HighWatermark;
        while (offset < Math.Min(upperOffset, log.LocalLogStartOffset))
        {
            var (range, read) = await WithSegmentAsync(offset, range =>
                segments.ReadAsync(range with { EndOffset = Math.Min(range.EndOffset, upperOffset) }, maxBytes, Following(range))
            );
            if (read is not var (data, hasTransactions))
            {
                offset = range.EndOffset;
                continue;
            }

            try
            {
                if (isolation == FetchIsolation.TransactionCommitted)
                    data.AbortedTransactions = hasTransactions ? await CollectAbortedAsync(offset, data.NextOffset) : [];
                return data;
            }
            catch
            {
                data.Dispose();
                throw;
            }
        }
        return log.Read(offset, maxBytes, isolation, minOneMessage: true);
    }

    /// <summary>Finds the first record at or after a timestamp, or for <see cref="UnifiedLog.MaxTimestamp"/> the first with the largest one.</summary>
    public async ValueTask<TimestampedOffset?> FindAsync(long timestamp, CancellationToken cancellation)
    {
        if (timestamp == UnifiedLog.MaxTimestamp)
            return await FindLargestAsync(cancellation);
        for (var offset = log.LogStartOffset; ; offset = Math.Max(offset, log.LogStartOffset))
        {
            cancellation.ThrowIfCancellationRequested();
            if (offset >= log.LocalLogStartOffset)
            {
                var local = await log.FetchOffsetByTimestampAsync(timestamp, cancellation);
                if (log.LocalLogStartOffset <= Math.Max(offset, log.LogStartOffset))
                    return local;
                continue;
            }

            try
            {
                var (range, found) = await WithSegmentAsync(offset, range =>
                    range.Segment.MaxTimestamp < timestamp ? default : segments.FindAsync(range, timestamp, log.SearchDecompression)
                );
                if (found is not null)
                    return found;
                offset = range.EndOffset;
            }
            catch (KafkaException error) when (error.ErrorCode == ErrorCode.OffsetOutOfRange)
            {
                // Retention has deleted the segment. The lookup continues at the new log start offset.
            }
        }
    }

    private async ValueTask<TimestampedOffset?> FindLargestAsync(CancellationToken cancellation)
    {
        var largest = await log.FetchOffsetByTimestampAsync(UnifiedLog.MaxTimestamp, cancellation);
        var ranges = remote.Ranges(log.LogStartOffset, log.LocalLogStartOffset, Lineage.Of(log), IsDamaged);
        foreach (var range in ranges.OrderByDescending(static range => range.Segment.MaxTimestamp))
        {
            // The order is stable, so a segment with an equal timestamp has later offsets.
            if (largest is { } best && (range.Segment.MaxTimestamp, best.Offset).CompareTo((best.Timestamp, range.StartOffset)) <= 0)
                break;
            cancellation.ThrowIfCancellationRequested();
            var found = await segments.FindLargestAsync(range, log.SearchDecompression);
            if (found is { } record && (largest is not { } other || (record.Timestamp, other.Offset).CompareTo((other.Timestamp, record.Offset)) > 0))
                largest = found;
        }
        return largest;
    }

    /// <summary>
    /// Collects the aborted transactions that overlap [from, to). Their markers can be in later segments of either tier. The search ends at the first segment
    /// after which no earlier transaction is open.
    /// </summary>
    private async ValueTask<List<AbortedTransaction>> CollectAbortedAsync(long from, long to)
    {
        List<AbortedTransaction> aborted = [];
        for (var offset = from; ; )
        {
            if (log.LocalAbortedTransactionsIn(offset, to) is { } local)
                return [.. aborted, .. local];
            var (range, (markers, stableOffset)) = await WithSegmentAsync(offset, ReadMarkersAsync);
            aborted.AddRange(markers.Where(transaction => transaction.FirstOffset < to));
            if (stableOffset >= to)
                return aborted;
            offset = range.EndOffset;
        }

        async ValueTask<(List<AbortedTransaction>, long)> ReadMarkersAsync(RemoteRange range)
        {
            var markers = await segments.ReadAbortedAsync(range.Segment);
            markers.RemoveAll(transaction => transaction.LastOffset < range.StartOffset || transaction.LastOffset >= range.EndOffset);
            // The producer snapshot describes another lineage unless the range reaches the end of the segment.
            return (markers, range.EndOffset == range.Segment.NextOffset ? await segments.ReadLastStableOffsetAsync(range.Segment) : -1);
        }
    }

    /// <summary>Reads from the segment that has an offset. If its objects are missing, tries another upload of the same records.</summary>
    private async ValueTask<(RemoteRange Range, T Result)> WithSegmentAsync<T>(long offset, Func<RemoteRange, ValueTask<T>> read)
    {
        List<RemoteSegment> failed = [];
        while (true)
        {
            EnsureInLog(offset);
            var range = FindNext()
                ?? throw new IOException(
                    $"No remote segment of {log.TopicPartition} has offset {offset}, and the local log starts at {log.LocalLogStartOffset}"
                );
            try
            {
                return (range, await read(range));
            }
            catch (Exception error) when (SegmentLayout.IsDamage(error))
            {
                segments.Discard(range.Segment);
                EnsureInLog(offset);
                planner?.OnReadFailed(range.Segment);
                failed.Add(range.Segment);
                if (FindNext() is not { } other || failed.Contains(other.Segment))
                    throw;
            }
        }

        // A damaged upload is tried last, because it may have been restored.
        RemoteRange? FindNext() =>
            remote.Find(offset, Lineage.Of(log), segment => IsDamaged(segment) || failed.Contains(segment)) is { } best && !failed.Contains(best.Segment)
                ? best
                : remote.Find(offset, Lineage.Of(log), failed.Contains);
    }

    private bool IsDamaged(RemoteSegment segment) => planner?.IsDamaged(segment) == true;

    private void EnsureInLog(long offset)
    {
        if (offset < log.LogStartOffset)
            throw new KafkaException(ErrorCode.OffsetOutOfRange, $"Offset {offset} of {log.TopicPartition} is below the log start offset");
    }

    private IEnumerable<RemoteSegment> Following(RemoteRange range) =>
        remote.Ranges(range.EndOffset, log.LocalLogStartOffset, Lineage.Of(log), IsDamaged).Select(static next => next.Segment);
}
