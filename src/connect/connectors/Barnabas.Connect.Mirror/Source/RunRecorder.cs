using Barnabas.Connect.Mirror.Formats;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>Collects the offsets of one partition's acknowledged records into index blocks. No I/O; not thread-safe.</summary>
/// <param name="start">The source offset from which every record is reported.</param>
/// <param name="targetEnd">The lowest target offset that a record can receive.</param>
internal sealed class RunRecorder(long start, long targetEnd = 0)
{
    /// <summary>The limit on pending blocks, and on pending gaps. Losing one makes translation inexact for its offsets, but not unsafe.</summary>
    public const int MaxPendingBlocks = 4096;

    private readonly List<OffsetRun> _runs = [];
    private readonly Queue<(long From, long To, OffsetRun[] Runs)> _closed = [];
    private readonly Queue<(long From, long To)> _gaps = [];
    private long _from = start;
    private long _to = start;
    private long _downstreamEnd = targetEnd;
    private bool _isOpenChanged;

    /// <summary>
    /// Records an acknowledged record. Returns false if the target offset went backwards, so that the remote log was re-created or truncated.
    /// </summary>
    public bool Add(long upstream, long downstream)
    {
        var isInOrder = downstream >= _downstreamEnd;
        if (!isInOrder)
            Discard();
        else if (upstream < _to)
            CloseBlock(upstream);

        if (_runs.Count > 0 && _runs[^1] is var last && last.UpstreamEnd == upstream && last.DownstreamEnd == downstream)
        {
            _runs[^1] = last with { Length = last.Length + 1 };
        }
        else
        {
            if (_runs.Count == IndexBlock.MaxRuns)
                CloseBlock(_to);
            _from = Math.Min(_from, upstream);
            _runs.Add(new OffsetRun(upstream, downstream, 1));
        }

        (_to, _downstreamEnd, _isOpenChanged) = (upstream + 1, downstream + 1, true);
        CrossGaps();
        return isInOrder;
    }

    /// <summary>Records a record that was written at an unknown offset or to another partition. No block covers it.</summary>
    public void AddUnknown(long upstream) => CloseBlock(upstream + 1);

    /// <summary>Records that a range of source offsets has no records to replicate. It is covered once all earlier records are acknowledged.</summary>
    public void AddGap(long from, long to)
    {
        _gaps.Enqueue((from, to));
        if (_gaps.Count > MaxPendingBlocks)
            _gaps.Dequeue();
        CrossGaps();
    }

    /// <summary>Drops everything that is not written yet, because it refers to a remote log that no longer exists.</summary>
    public void Discard()
    {
        _closed.Clear();
        _runs.Clear();
        (_from, _downstreamEnd, _isOpenChanged) = (_to, 0, false);
    }

    /// <summary>Removes and returns the blocks that have changed since the last call.</summary>
    public List<IndexBlock> Take(ReplicatedLog log)
    {
        List<IndexBlock> blocks = [.. _closed.Select(block => new IndexBlock(log, block.From, block.To, block.Runs))];
        if (_isOpenChanged && _runs.Count > 0)
            blocks.Add(new IndexBlock(log, _from, _to, [.. _runs]));
        _closed.Clear();
        _isOpenChanged = false;
        return blocks;
    }

    // The stored source offset can be the end of any gap, and the next task's first block starts there.
    private void CrossGaps()
    {
        while (_gaps.TryPeek(out var gap) && gap.From <= _to)
        {
            _gaps.Dequeue();
            if (gap.To > _to)
                (_to, _isOpenChanged) = (gap.To, true);
        }
    }

    private void CloseBlock(long next)
    {
        if (_isOpenChanged && _runs.Count > 0)
            _closed.Enqueue((_from, _to, [.. _runs]));
        if (_closed.Count > MaxPendingBlocks)
            _closed.Dequeue();
        _runs.Clear();
        (_from, _to, _isOpenChanged) = (next, next, false);
    }
}
