using Barnabas.Connect.Mirror.Formats;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>Detects other producers from the gaps between the offsets that a task's records receive on the target. No I/O; not thread-safe.</summary>
/// <param name="isTransactional">Whether the task uses transactions. Each is followed by one marker in every partition that it wrote to.</param>
internal sealed class TargetContinuity(bool isTransactional)
{
    private readonly Dictionary<(TopicPartition Source, Uuid TargetId), (long End, long Write)> _logs = [];
    private long _write;

    /// <summary>Sets the target offset that the first record of a source partition must receive. Otherwise, any offset is accepted for that record.</summary>
    public void StartAt(TopicPartition source, Uuid targetId, long offset) => _logs[(source, targetId)] = (offset, long.MaxValue);

    /// <summary>Returns the number of offsets that other producers took before the block's new records. A block may repeat the runs of earlier calls.</summary>
    public long Add(IndexBlock block)
    {
        var key = (block.Log.Partition, block.Log.TargetId);
        var foreign = 0L;
        foreach (var run in block.Runs)
        {
            if (_logs.TryGetValue(key, out var last))
            {
                if (run.DownstreamEnd <= last.End)
                    continue;
                var markers = isTransactional && last.Write < _write ? 1 : 0;
                foreign += Math.Max(0, run.Downstream - last.End - markers);
            }

            _logs[key] = (run.DownstreamEnd, _write);
        }

        return foreign;
    }

    /// <summary>Ends one write of the index, which is one transaction if the task uses transactions.</summary>
    public void EndWrite() => _write++;
}
