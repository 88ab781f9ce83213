namespace Barnabas.Mirror.Migration.Comparison;

/// <summary>Compares two logs record by record. They are equal if one is a suffix of the other and retention explains the rest.</summary>
internal static class SequenceComparison
{
    public static async Task<ComparisonResult> RunAsync(PartitionPair pair)
    {
        var alignment = await HeadAlignment.FindAsync(pair.Source, pair.Target);
        var (result, sourceLeft, targetLeft) = await CompareAsync(pair, alignment);

        // Records are left over if the other log is empty, or if a run of identical records misled the alignment. Align the ends instead.
        var shift = alignment.OnlyOnSource - alignment.OnlyOnTarget + sourceLeft - targetLeft;
        if (sourceLeft + targetLeft == 0 || shift > pair.Target.Start || -shift > pair.Source.Start)
            return result;
        var (retried, _, _) = await CompareAsync(pair, new HeadAlignment(Math.Max(shift, 0), Math.Max(-shift, 0)));
        return retried.State == ContentState.Equal ? retried : result;
    }

    /// <summary>Compares the logs from their first records, without allowing for retention.</summary>
    public static async Task<ComparisonResult> RunUnalignedAsync(PartitionPair pair) => (await CompareAsync(pair, default)).Result;

    private static async Task<(ComparisonResult Result, long SourceLeft, long TargetLeft)> CompareAsync(PartitionPair pair, HeadAlignment alignment)
    {
        var groups = new GroupPositionCheck(pair);
        var targetLog = new TargetStatistics();
        await using var source = pair.Source.Records.GetAsyncEnumerator();
        await using var target = pair.Target.Records.GetAsyncEnumerator();
        RecordDigest? unexpired = null;
        for (var i = 0L; i < alignment.OnlyOnSource && await source.MoveNextAsync(); i++)
        {
            groups.Add(source.Current.Offset, null);
            if (!pair.Cleanup.IsExpired(source.Current.Timestamp))
                unexpired = source.Current;
        }

        for (var i = 0L; i < alignment.OnlyOnTarget && await target.MoveNextAsync(); i++)
        {
            groups.Add(null, target.Current.Offset);
            targetLog.Add(target.Current);
        }

        var matched = 0L;
        bool hasSource,
            hasTarget;
        while ((hasSource = await source.MoveNextAsync()) & (hasTarget = await target.MoveNextAsync()))
        {
            var (original, copy) = (source.Current, target.Current);
            if (!original.IsCopiedBy(copy))
            {
                if (matched == 0 && await EndsBeforeAsync(target, original, pair.Source.Start))
                    return (new(ContentState.Behind, 0, $"from source offset {original.Offset}, and the source has deleted all earlier records"), 0, 0);
                var part = original.Content == copy.Content ? "timestamp" : "record";
                return (new(ContentState.Different, matched, $"the {part} at source offset {original.Offset} differs from target offset {copy.Offset}"), 0, 0);
            }

            matched++;
            groups.Add(original.Offset, copy.Offset);
            targetLog.Add(copy);
        }

        if (hasSource)
            return (new(ContentState.Behind, matched, $"from source offset {source.Current.Offset}"), await CountRestAsync(source, pair.Target.Start), 0);
        if (hasTarget)
        {
            var detail = $"the source does not have the records from target offset {target.Current.Offset}";
            return (new(ContentState.Different, matched, detail), 0, await CountRestAsync(target, pair.Source.Start));
        }

        if (unexpired is { } deleted && !pair.Cleanup.AllowsDeletion(deleted.Timestamp, targetLog.Bytes))
            return (new(ContentState.Different, matched, $"the target does not have source offset {deleted.Offset}, which has not expired"), 0, 0);
        var equal = new ComparisonResult(ContentState.Equal, matched)
        {
            OnlyOnSource = alignment.OnlyOnSource,
            OnlyOnTarget = alignment.OnlyOnTarget,
            IsOversized = unexpired is not null,
            HasGaps = !pair.Cleanup.IsCompacted && targetLog.HasGaps(pair.Target),
            GroupProblems = groups.Problems(),
        };
        return (equal, 0, 0);
    }

    // The logs do not overlap if the target's records are all older than the source's first, and the source has deleted at least as many.
    private static async Task<bool> EndsBeforeAsync(IAsyncEnumerator<RecordDigest> target, RecordDigest first, long sourceStart)
    {
        for (var count = 1L; count <= sourceStart && target.Current.Timestamp < first.Timestamp; count++)
        {
            if (!await target.MoveNextAsync())
                return true;
        }

        return false;
    }

    // Counts the current record and the following ones. The count matters only if the other log has been truncated.
    private static async Task<long> CountRestAsync(IAsyncEnumerator<RecordDigest> records, long otherStart)
    {
        if (otherStart == 0)
            return 0;
        var count = 1L;
        while (await records.MoveNextAsync())
            count++;
        return count;
    }

    private sealed class TargetStatistics
    {
        private long? _first;
        private long _last;
        private bool _hasInnerGap;

        public long Bytes { get; private set; }

        public void Add(in RecordDigest record)
        {
            _hasInnerGap |= _first is not null && record.Offset - _last > 2;
            _first ??= record.Offset;
            _last = record.Offset;
            Bytes += record.MaxBytes;
        }

        public bool HasGaps(PartitionLog log) => _first is { } first ? _hasInnerGap || first - log.Start > 1 || log.End - _last > 2 : log.End - log.Start > 1;
    }
}
