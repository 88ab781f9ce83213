using Barnabas.Protocol;
using Barnabas.Storage.Loading;

namespace Barnabas.Storage.Scrubbing;

/// <summary>Fetches committed batches from another replica, starting with the one that contains the offset.</summary>
/// <exception cref="KafkaException">The replica did not return records.</exception>
internal delegate Task<ReplicaRecords> ReplicaReader(int brokerId, long offset);

/// <summary>Thrown if a segment cannot be repaired now. The segment is unchanged.</summary>
internal sealed class RepairException(string reason) : Exception(reason)
{
    /// <summary>Whether there is an intact copy that is not a byte-for-byte substitute for the damaged range.</summary>
    public bool CopyDiffers { get; init; }
}

/// <summary>
/// One attempt to repair a segment of a leader or follower from the other replicas. It first verifies a copy without changing anything, and then verifies it
/// again while it writes the replacement. Single-use.
/// <list type="bullet">
/// <item>If the copy of each damaged range has the same size, it is spliced between the local valid batches. Otherwise the whole segment is fetched.</item>
/// <item>Replicas compact independently, and mixing their results could revive a deleted value or an aborted transaction. If the copy of a compacted range
/// differs, all closed segments are therefore fetched from one replica.</item>
/// </list>
/// </summary>
internal sealed class SegmentRepair(
    DamagedSegment damaged,
    LocalLog local,
    LogServices services,
    IReadOnlyList<int> brokers,
    ReplicaReader read,
    bool isCompacted
)
{
    private readonly UnifiedLog _log = damaged.Log;
    private readonly bool _mayHaveGaps = isCompacted || damaged.HasGaps || damaged.Segment.BaseOffset < damaged.Log.CleanerOffset;
    private readonly SortedSet<int> _suppliers = [];
    private long _copyBytes;

    /// <exception cref="RepairException">No replica has an intact copy, or the log is busy or has changed.</exception>
    /// <exception cref="KafkaStorageException">The disk failed or is full.</exception>
    public async Task RunAsync()
    {
        if (damaged.TruncationCount != _log.TruncationCount)
        {
            await VerifyAgainAsync();
            return;
        }

        if (_log.Segments[0] == damaged.Segment && damaged.Size == 0 && await SkipLostStartAsync(damaged.Ranges[^1].ToOffset))
            return;
        List<RepairException> failures = [];
        List<IReadOnlyList<int>> choices = _mayHaveGaps ? [.. brokers.Select(IReadOnlyList<int> (broker) => [broker])] : [brokers];
        foreach (var sources in choices)
        {
            if (!await SucceedsAsync(SpliceAsync(sources, null), failures))
                continue;
            await RewriteAsync(replacesAll: false, rewrite => SpliceAsync(sources, rewrite));
            ReportRepair(damaged.Ranges[0].FromOffset, damaged.Ranges[^1].ToOffset);
            return;
        }

        foreach (var sources in failures.Exists(static failure => failure.CopyDiffers) && (isCompacted || !_mayHaveGaps) ? choices : [])
        {
            var (first, last) = isCompacted ? (_log.Segments[0], _log.Segments[^1]) : (damaged.Segment, damaged.Segment);
            var end = isCompacted && last != damaged.Segment ? last.BaseOffset : Math.Min(_log.EndOffsetOf(last), _log.LogEndOffset);
            var offsets = new DamagedRange(0, 0, first.BaseOffset, end, null);
            if (!await SucceedsAsync(CopyAsync(offsets, isCompacted, sources, null), failures))
                continue;
            await RewriteAsync(replacesAll: isCompacted, rewrite => CopyAsync(offsets = rewrite.Offsets, isCompacted, sources, rewrite));
            ReportRepair(offsets.FromOffset, offsets.ToOffset);
            return;
        }

        throw new RepairException(string.Join("; ", failures.Select(static failure => failure.Message).Distinct()));
    }

    /// <summary>
    /// Advances the log start offset past the leading offsets that every replica has lost, as when an operator has deleted the oldest files everywhere.
    /// </summary>
    /// <returns>Whether nothing is left to repair.</returns>
    private async Task<bool> SkipLostStartAsync(long end)
    {
        var start = _log.LogStartOffset;
        if (start < end && end <= _log.HighWatermark && await IsLostEverywhereAsync(start))
        {
            var (lost, available) = (start, end);
            while (available - lost > 1)
            {
                var middle = lost + (available - lost) / 2;
                (lost, available) = await IsLostEverywhereAsync(middle) ? (middle, available) : (lost, middle);
            }

            if (available > _log.HighWatermark)
                throw new RepairException("the log has changed");
            RecoveryLogMessages.SegmentsLost(services.Logger, _log.TopicPartition, start, lost, "No replica has them, so the log now starts after them.");
            await local.Workers.RunAsync(() => _log.MaybeIncrementLogStartOffset(available, "the loss of its oldest segments"));
        }

        if (_log.LogStartOffset < end)
            return false;
        damaged.Segment.LacksRecords = false;
        await VerifyAgainAsync();
        return true;
    }

    private async Task<bool> IsLostEverywhereAsync(long offset)
    {
        foreach (var broker in brokers)
        {
            try
            {
                await read(broker, offset);
                return false;
            }
            catch (KafkaException e) when (e is not KafkaStorageException)
            {
                // A replica that is unreachable may have the offset.
                if (e.ErrorCode is not (ErrorCode.OffsetOutOfRange or ErrorCode.CorruptMessage))
                    return false;
            }
        }

        return true;
    }

    private static async Task<bool> SucceedsAsync(Task verification, List<RepairException> failures)
    {
        try
        {
            await verification;
            return true;
        }
        catch (RepairException e)
        {
            failures.Add(e);
            return false;
        }
    }

    /// <summary>Verifies a copy of each damaged range. With a rewrite, also writes the copies and the local batches around them.</summary>
    private async Task SpliceAsync(IReadOnlyList<int> sources, SegmentRewrite? rewrite)
    {
        var position = 0;
        foreach (var range in damaged.Ranges)
        {
            if (isCompacted && range.Length == 0)
                throw new RepairException($"offsets {range.FromOffset} to {range.ToOffset - 1} are missing from a compacted log") { CopyDiffers = true };
            await CopyLocalAsync(rewrite, position, range.Position);
            position = range.Position + range.Length;
            var bytes = await CopyAsync(range, _mayHaveGaps && range.Length > 0, sources, rewrite);
            // A file that was truncated before the start has an unknown size.
            if (bytes != range.Length && (range.Length > 0 && _mayHaveGaps || position < damaged.Size))
                throw new RepairException($"the copy of offsets {range.FromOffset} to {range.ToOffset - 1} has another size") { CopyDiffers = true };
        }

        await CopyLocalAsync(rewrite, position, damaged.Segment.Size);
    }

    private async Task CopyLocalAsync(SegmentRewrite? rewrite, int position, int end)
    {
        if (rewrite is null)
            return;
        using var file = _log.VerifierOf(damaged.Segment).OpenLog(end, isUncached: true);
        while (position < end)
        {
            var copied = await local.Workers.RunAsync(() => local.OnDisk("repairing", () => rewrite.CopyLocal(file, position, end)));
            if (copied is null)
                await VerifyAgainAsync();
            position = copied ?? throw new RepairException("the segment has changed since its verification");
        }
    }

    /// <summary>Fetches and verifies a range. If a replica fails at some offset, the next one continues there.</summary>
    /// <returns>The size of the copy in bytes.</returns>
    private async Task<long> CopyAsync(DamagedRange range, bool allowsGaps, IReadOnlyList<int> sources, SegmentRewrite? rewrite)
    {
        var copy = new ReplicaCopy(range, _log.LogStartOffset, allowsGaps, _log.EpochForOffset);
        List<string> problems = [];
        for (var (index, absent) = (0, 0); !copy.IsComplete; )
        {
            var (broker, offset) = (sources[index], copy.NextOffset);
            try
            {
                var accepted = copy.Accept(await read(broker, offset));
                if (copy.Problem is null)
                {
                    (problems, absent) = ([], 0);
                    if (rewrite is null)
                        continue;
                    _suppliers.Add(broker);
                    await local.Workers.RunAsync(() => rewrite.Write(accepted));
                    continue;
                }

                absent += copy.IsAbsent ? 1 : 0;
                problems.Add($"broker {broker} {copy.Problem} at offset {offset}");
            }
            catch (KafkaException e) when (e is not KafkaStorageException)
            {
                problems.Add($"broker {broker} failed to return offset {offset} ({e.ErrorCode})");
            }

            if (absent == brokers.Count && range == damaged.Ranges[^1] && range.Length == 0)
                await AcceptGapAsync(range);
            if (problems.Count == sources.Count)
                throw new RepairException(string.Join("; ", problems));
            index = (index + 1) % sources.Count;
        }

        return _copyBytes = copy.Bytes;
    }

    private async Task RewriteAsync(bool replacesAll, Func<SegmentRewrite, Task> write)
    {
        var rewrite = await local.Workers.RunAsync(() =>
        {
            // A follower that is catching up can hold compacted batches in its active segment.
            if (local.Active == damaged.Segment || replacesAll && local.OnDisk("reading", local.Active.HasOffsetGaps))
                _log.Roll();
            return new SegmentRewrite(damaged, local, services, replacesAll, _copyBytes);
        });
        try
        {
            await write(rewrite);
            await local.Workers.RunAsync(rewrite.Commit);
        }
        finally
        {
            await local.Workers.RunAsync(rewrite.End);
        }
    }

    // Every replica has the same gap, as after compaction under an earlier cleanup policy.
    private Task AcceptGapAsync(DamagedRange gap)
    {
        RecoveryLogMessages.OffsetsMissing(
            services.Logger,
            _log.TopicPartition,
            damaged.Segment.LogPath,
            gap.FromOffset,
            gap.ToOffset - 1,
            "No replica has them, so consumers skip them."
        );
        damaged.Segment.LacksRecords = false;
        return VerifyAgainAsync();
    }

    private Task VerifyAgainAsync() => local.Workers.RunAsync(() => _log.VerifierOf(damaged.Segment).Verify(isUncached: true));

    private void ReportRepair(long from, long to)
    {
        services.Faults.CountRepair();
        var path = Path.Combine(_log.Directory, LogFileNames.ForOffset(damaged.Segment.BaseOffset, LogFileNames.LogSuffix));
        ScrubLogMessages.Repaired(
            services.Logger,
            path,
            _log.TopicPartition,
            from,
            to - 1,
            _suppliers.Count > 0 ? string.Join(", ", _suppliers) : "(none needed)"
        );
    }
}
