using System.Buffers.Binary;
using System.Globalization;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>
/// Log recovery keeps all committed records after a kill, and all committed and flushed records after a power loss. The check reads the segment files
/// as soon as they are loaded, because replication would hide the loss afterwards.
/// </summary>
internal sealed class RecoveryInvariant
{
    private readonly OperationsTrial _trial;
    private readonly SimulatedNode _node;
    private List<(string Directory, long Offset)> _expected = [];
    private string? _failure;

    internal RecoveryInvariant(OperationsTrial trial, SimulatedNode node)
    {
        _trial = trial;
        _node = node;
        node.Ending = OnEnding;
        node.LogDirectoryLoaded = OnLoaded;
    }

    internal void Check()
    {
        if (_failure is not null)
            _trial.Hold(false, _failure);
    }

    private void OnEnding()
    {
        // Mounting a disk hides the logs that were written to its mount point.
        var partitions = _node.Node is null || _node == _trial.NodeWithUnmountedDisk ? [] : _node.Node.Replicas.Partitions.ToList();
        _expected = partitions.ConvertAll(partition => (partition.Log.Directory, DurableOffset(partition.Log)));
    }

    private long DurableOffset(UnifiedLog log) => _node.Machine.IsUp ? log.HighWatermark : Math.Min(log.HighWatermark, log.FlushedOffset);

    private void OnLoaded()
    {
        // A directory is missing if its disk was replaced, or if its log was moved or deleted.
        foreach (var (directory, offset) in _expected.Where(entry => _node.Disks.DirectoryExists(entry.Directory)))
        {
            if (ReadLogEndOffset(directory) is var end && end < offset)
                _failure ??= $"Recovery discarded committed records: {directory} on broker {_node.Id} ends at offset {end} instead of {offset}";
        }
    }

    private long ReadLogEndOffset(string directory)
    {
        var segment = _node.Disks.List(directory).Select(entry => entry.Name).LastOrDefault(name => name.EndsWith(".log", StringComparison.Ordinal));
        if (segment is null)
            return 0;
        var end = long.Parse(Path.GetFileNameWithoutExtension(segment), CultureInfo.InvariantCulture);
        var bytes = _node.Disks.ReadAllBytes($"{directory}/{segment}");
        for (var position = 0; position + RecordBatchLayout.HeaderBytes <= bytes.Length; )
        {
            var size = RecordBatchLayout.LogOverheadBytes + BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(position + sizeof(long)));
            var magic = bytes[position + RecordBatchLayout.UpToMagicBytes - 1];
            // The logs of another log directory may not be recovered yet, and can still have a torn tail.
            if (size < RecordBatchLayout.HeaderBytes || size > bytes.Length - position || magic != RecordBatchLayout.CurrentMagic)
                break;
            end = new RecordBatch(bytes.AsMemory(position, size)).NextOffset;
            position += size;
        }
        return end;
    }
}
