using System.Runtime.InteropServices;

namespace Barnabas.Mirror.Migration.Comparison;

/// <summary>
/// Compares two logs that compaction has cleaned to different points: each key must have the same latest record, and these records must be in the same order.
/// If the keys exceed the limit, they are split by hash and compared in several passes. The order is then checked within each pass.
/// </summary>
internal sealed class LatestValueComparison(PartitionPair pair, int maxKeys)
{
    private readonly GroupPositionCheck _groups = new(pair);
    private readonly Dictionary<UInt128, (Latest? Source, Latest? Target)> _keys = [];
    private long _sourceBytes;
    private long _targetBytes;
    private long _matched;
    private long _onlyOnSource;
    private long _onlyOnTarget;
    private (long Source, long Target) _firstMatch = (long.MaxValue, long.MaxValue);
    private (long Source, long Target) _lastMatch = (-1, -1);
    private (long Source, long Target) _lastDeleted = (-1, -1);
    private long? _firstMissing;
    private string? _difference;
    private bool _lacksUnexpired;

    public async Task<ComparisonResult> RunAsync()
    {
        // Each pass covers the keys whose low 64 bits are in a range. A pass lowers its upper bound whenever it holds too many keys.
        for (ulong from = 0, to = ulong.MaxValue; _difference is null; )
        {
            _keys.Clear();
            (to, _sourceBytes) = await ReadAsync(pair.Source, isSource: true, from, to);
            (to, _targetBytes) = await ReadAsync(pair.Target, isSource: false, from, to);
            CompareKeys();
            if (to == ulong.MaxValue)
                break;
            (from, to) = (to + 1, to + 1 + Math.Min(to - from, ulong.MaxValue - to - 1));
        }

        return Conclude();
    }

    private async Task<(ulong To, long Bytes)> ReadAsync(PartitionLog log, bool isSource, ulong from, ulong to)
    {
        var bytes = 0L;
        await foreach (var record in log.Records)
        {
            bytes += record.MaxBytes;
            if ((ulong)record.Key < from || (ulong)record.Key > to)
                continue;
            Put(record, isSource);
            while (_keys.Count > maxKeys && to > from)
            {
                to = from + ((to - from) / 2);
                foreach (var key in _keys.Keys)
                {
                    if ((ulong)key > to)
                        _keys.Remove(key);
                }
            }
        }

        return (to, bytes);
    }

    private void Put(in RecordDigest record, bool isSource)
    {
        ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, record.Key, out _);
        (isSource ? ref entry.Source : ref entry.Target) = new Latest(record.Offset, record.Timestamp, record.Content, record.IsTombstone);
    }

    private void CompareKeys()
    {
        List<(long Source, long Target)> matches = [];
        foreach (var entry in _keys.Values)
        {
            switch (entry)
            {
                case ({ } source, { } target) when source.Digest.IsCopiedBy(target.Digest):
                    matches.Add((source.Offset, target.Offset));
                    break;
                case ({ } source, not null):
                    _firstMissing = Math.Min(_firstMissing ?? long.MaxValue, source.Offset);
                    break;
                case ({ } source, null):
                    AddSourceOnly(source);
                    break;
                case (null, { IsTombstone: false } target):
                    AddTargetOnly(target);
                    break;
            }
        }

        matches.Sort();
        for (var i = 0; i < matches.Count; i++)
        {
            var (source, target) = matches[i];
            if (i > 0 && target < matches[i - 1].Target)
                _difference ??= $"source offsets {matches[i - 1].Source} and {source} are in the opposite order on the target";
            _firstMatch = (Math.Min(_firstMatch.Source, source), Math.Min(_firstMatch.Target, target));
            _lastMatch = (Math.Max(_lastMatch.Source, source), Math.Max(_lastMatch.Target, target));
            _groups.Add(source, target);
        }

        _matched += matches.Count;
    }

    private void AddSourceOnly(Latest source)
    {
        _groups.Add(source.Offset, null);
        // A removed tombstone and a missing key are the same state.
        if (source.IsTombstone)
            return;
        _lacksUnexpired |= !pair.Cleanup.IsExpired(source.Timestamp);
        if (pair.Target.Start > 0 && pair.Cleanup.AllowsDeletion(source.Timestamp, _targetBytes))
            (_onlyOnSource, _lastDeleted.Source) = (_onlyOnSource + 1, Math.Max(_lastDeleted.Source, source.Offset));
        else
            _firstMissing = Math.Min(_firstMissing ?? long.MaxValue, source.Offset);
    }

    private void AddTargetOnly(Latest target)
    {
        _groups.Add(null, target.Offset);
        if (pair.Source.Start > 0 && pair.Cleanup.AllowsDeletion(target.Timestamp, _sourceBytes))
            (_onlyOnTarget, _lastDeleted.Target) = (_onlyOnTarget + 1, Math.Max(_lastDeleted.Target, target.Offset));
        else
            _difference ??= KeyNotOnSource(target.Offset);
    }

    private ComparisonResult Conclude()
    {
        // Retention deletes only the oldest records.
        if (_lastDeleted.Target > _firstMatch.Target)
            _difference ??= KeyNotOnSource(_lastDeleted.Target);
        if (_lastDeleted.Source > _firstMatch.Source)
            _firstMissing = Math.Min(_firstMissing ?? long.MaxValue, _lastDeleted.Source);
        if (_firstMissing < _lastMatch.Source)
            _difference ??= $"the record at source offset {_firstMissing} is not the latest of its key on the target";
        if (_difference is not null)
            return new(ContentState.Different, _matched, _difference);
        if (_firstMissing is { } missing)
            return new(ContentState.Behind, _matched, $"from source offset {missing}");
        return new(ContentState.Equal, _matched)
        {
            OnlyOnSource = _onlyOnSource,
            OnlyOnTarget = _onlyOnTarget,
            IsOversized = _lacksUnexpired,
            GroupProblems = _groups.Problems(),
        };
    }

    private static string KeyNotOnSource(long offset) => $"the source does not have the key at target offset {offset}";

    private readonly record struct Latest(long Offset, long Timestamp, ulong Content, bool IsTombstone)
    {
        public RecordDigest Digest => new(Offset, Timestamp, 0, Content, IsTombstone, 0);
    }
}
