using Barnabas.Broker.Quotas;
using Barnabas.Broker.Replication;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Tiered;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Broker.Tiering;

/// <summary>The limits that all uploads of a broker share.</summary>
internal sealed record CopyLimits(AsyncLimiter Concurrency, ByteRateLimiter Rate);

/// <summary>
/// Determines which of a replica's segments are in remote storage, so that local retention may delete them, and on the leader uploads the next one. A segment
/// counts only if its copy is recorded as finished and this broker has found its objects. Runs in one loop.
/// </summary>
internal sealed class SegmentCopier(Partition partition, TieringContext context, CopyLimits limits)
{
    private static readonly TimeSpan ThrottledPause = TimeSpan.FromMilliseconds(100);

    private readonly StoreHistoryCheck _history = new(context);

    // A failed upload is retried with the same ID, so that an outage of the store adds no metadata.
    private Attempt? _attempt;
    private RemoteSegment? _reported;
    private volatile int _failures;
    private volatile int _uploadCount;
    private volatile bool _isQueued;
    private volatile bool _lacksObjects;

    /// <summary>The number of finished uploads. Thread-safe.</summary>
    public int UploadCount => _uploadCount;

    /// <summary>Whether the latest runs have failed. A single failure is usually a leader change. Thread-safe.</summary>
    public bool IsFailing => _failures > 1;

    /// <summary>Whether an upload that has not failed waits for the quota or for other uploads. Thread-safe.</summary>
    public bool IsQueued => _isQueued && _failures == 0;

    /// <summary>Whether the latest verification stopped at a recorded segment whose objects this broker cannot find. Thread-safe.</summary>
    public bool LacksObjects => _lacksObjects;

    /// <returns>Whether there may be more to do at once.</returns>
    public async Task<bool> RunOnceAsync(CancellationToken cancellation)
    {
        try
        {
            var hasMore = await CopyNextAsync(cancellation);
            _failures = 0;
            return hasMore;
        }
        catch
        {
            _failures++;
            throw;
        }
        finally
        {
            _isQueued = false;
        }
    }

    private async Task<bool> CopyNextAsync(CancellationToken cancellation)
    {
        var log = partition.Log;
        if (context.Segments.Find(partition.Id) is not { } remote || (log.Config.Tiering is null && _attempt is null))
            return false;
        var state = await context.Workers.RunAsync(log.LocalTier.Describe);
        var uploaded = await VerifyAsync(remote, log, state, cancellation);
        var next = state.Segments.SkipLast(1).FirstOrDefault(segment => segment.NextOffset > uploaded);
        var isDue = partition.IsLeader && log.Config.Tiering is { IsCopyDisabled: false } && next != default && next.NextOffset <= state.LastStableOffset;
        if (_attempt is { } attempt && !(isDue && attempt.Continues(log, state, next) && IsStillCopying(remote, attempt)))
        {
            await AbandonAsync(cancellation);
            return true;
        }

        if (!isDue || !context.Segments.HasTopic)
            return false;
        _isQueued = true;
        var rate = context.Config.Current.GetLong("remote.log.manager.copy.max.bytes.per.second");
        while (limits.Rate.IsExceeded(rate))
        {
            await Task.Delay(ThrottledPause, context.Time, cancellation);
            rate = context.Config.Current.GetLong("remote.log.manager.copy.max.bytes.per.second");
        }
        limits.Rate.Record(next.Size, rate);
        await limits.Concurrency.RunAsync(() => partition.IsLeader ? CopyAsync(log, state, next, cancellation) : Task.CompletedTask, cancellation);
        return true;
    }

    /// <summary>
    /// Gives up the unfinished upload. Its objects are deleted here unless its end may have been recorded, because the leader's cleanup can precede a write.
    /// </summary>
    public async Task AbandonAsync(CancellationToken cancellation)
    {
        if (_attempt is not { Segment: var segment } attempt)
            return;
        var recorded = context.Segments.Find(partition.Id)?.Find(segment.Id)?.State;
        if (
            attempt.IsStartRecorded
            && (!attempt.IsWritten || recorded is null or RemoteSegmentState.DeleteStarted)
            && context.Segments.Find(partition.Id) is not null
        )
            await context.Layout.DeleteAsync(segment, cancellation);
        _attempt = null;
    }

    private static bool IsStillCopying(RemotePartition remote, Attempt attempt) =>
        !attempt.IsStartRecorded || remote.Find(attempt.Segment.Id)?.State == RemoteSegmentState.CopyStarted;

    /// <returns>The offset up to which the local records are in remote storage.</returns>
    private async Task<long> VerifyAsync(RemotePartition remote, UnifiedLog log, LocalLogState state, CancellationToken cancellation)
    {
        var offset = state.LocalLogStartOffset;
        try
        {
            while (remote.Find(offset, Lineage.Of(state)) is { Segment: var segment } range)
            {
                var wasMissing = segment.IsPresent == false;
                if (segment.IsPresent == true || await TryVerifyAsync(segment, cancellation))
                    offset = range.EndOffset;
                else if (wasMissing)
                    break;
            }
            _lacksObjects = remote.Find(offset, Lineage.Of(state)) is { Segment.IsPresent: false };
            return offset;
        }
        finally
        {
            log.SetUploadedEndOffset(offset, state);
        }
    }

    private async Task<bool> TryVerifyAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        var damage = await context.Layout.FindDamageAsync(segment, cancellation);
        if (damage is not null && _reported != segment && segment.State == RemoteSegmentState.CopyFinished)
            TieringLogMessages.SegmentNotVerified(context.Logger, _reported = segment, damage.Message);
        segment.IsPresent = damage is null;
        return damage is null;
    }

    private async Task CopyAsync(UnifiedLog log, LocalLogState state, LocalSegment local, CancellationToken cancellation)
    {
        _isQueued = false;
        var startedAt = context.Time.GetTimestamp();
        context.Traffic.Add(partition.TopicId, RemoteCounter.CopyRequests);
        try
        {
            await _history.BeforeUploadAsync(partition, cancellation);
            var upload = _attempt is { IsWritten: true } ? null : await PrepareAsync(log, state, local, cancellation);
            var attempt = _attempt ??= new(log, state.TruncationCount, local, NewSegment(state, local, upload!));
            var segment = attempt.Segment;
            if (!attempt.IsStartRecorded)
            {
                await context.Segments.AppendAsync(partition.Id, [RemoteLogRecords.CopyStarted(segment, context.LocalId, context.NowMs)], cancellation);
                attempt.IsStartRecorded = true;
            }
            if (upload is not null)
            {
                await context.Layout.WriteAsync(segment, upload, context.LocalId, context.NowMs, cancellation);
                await context.Layout.VerifyAsync(segment, cancellation);
                attempt.IsWritten = true;
            }
            var finished = RemoteLogRecords.StateChanged(segment, RemoteSegmentState.CopyFinished, context.LocalId, context.NowMs);
            await context.Segments.AppendAsync(partition.Id, [finished], cancellation);
            // Otherwise, another leader has deleted the copy meanwhile, and the next run abandons it.
            if (context.Segments.Find(partition.Id)?.Find(segment.Id) is not { State: RemoteSegmentState.CopyFinished } recorded)
                return;
            (recorded.IsPresent, _attempt) = (true, null);
            _uploadCount++;
            context.Traffic.Add(partition.TopicId, RemoteCounter.CopyBytes, segment.Size);
            TieringLogMessages.Uploaded(context.Logger, segment, segment.Size, (long)context.Time.GetElapsedTime(startedAt).TotalMilliseconds);
        }
        catch (Exception error) when (TieringContext.IsExpected(error))
        {
            context.Traffic.Add(partition.TopicId, RemoteCounter.CopyErrors);
            throw;
        }
    }

    // The indexes are not kept between attempts, because an outage of the store would accumulate those of all partitions.
    private async Task<SegmentUpload> PrepareAsync(UnifiedLog log, LocalLogState state, LocalSegment local, CancellationToken cancellation)
    {
        // Such a segment could never count as uploaded.
        if (Lineage.IndexAt(state.Epochs, Math.Max(local.BaseOffset, state.LocalLogStartOffset)) < 0)
            throw new InvalidDataException($"the segment at offset {local.BaseOffset} has records without a leader epoch");
        // A retry does not read the whole segment again unless the store responds.
        if (_attempt is not null)
            await context.Layout.Store.SizeAsync(context.Layout.PrefixOf(partition.Id) + _attempt.Segment.Id, cancellation);
        return await context.Workers.RunAsync(() => log.LocalTier.PrepareUpload(local, state, cancellation));
    }

    private RemoteSegment NewSegment(LocalLogState state, LocalSegment local, SegmentUpload upload) =>
        new()
        {
            Partition = partition.Id,
            Id = context.NewSegmentId(),
            StartOffset = local.BaseOffset,
            NextOffset = local.NextOffset,
            MaxTimestamp = local.LargestTimestamp,
            Size = local.Size,
            Epochs = Lineage.Of(state).Slice(local.BaseOffset, local.NextOffset),
            HasAbortedTransactions = upload.Indexes[(int)IndexKind.Transaction].Length > 0,
            TransactionIndexCrc = upload.Indexes[(int)IndexKind.Transaction] is { Length: > 0 } index ? Crc32C.Compute(index) : null,
        };

    private sealed class Attempt(UnifiedLog source, int truncationCount, LocalSegment local, RemoteSegment segment)
    {
        public RemoteSegment Segment => segment;

        public bool IsStartRecorded { get; set; }

        public bool IsWritten { get; set; }

        public bool Continues(UnifiedLog log, LocalLogState state, LocalSegment next) =>
            log == source && state.TruncationCount == truncationCount && next == local;
    }
}
