using Barnabas.Broker.Node;
using Barnabas.Broker.Replication;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// Inspects the running nodes and checks Kafka's replication invariants: each epoch has one leader, committed data is identical on all replicas and never
/// changes, and no high watermark decreases.
/// </summary>
internal sealed class ReplicationInvariants(Trial trial)
{
    private const int ReadBytes = 1024 * 1024;

    private readonly Dictionary<(Uuid Topic, int Partition), Ledger> _ledgers = [];
    private readonly Dictionary<int, int> _controllers = [];

    /// <summary>Selects the topics whose replicas are compared byte for byte. Compaction rewrites batches, so it must not run on them.</summary>
    internal Func<string, bool> ComparesBytesOf { get; set; } = _ => true;

    /// <summary>Checks the invariants on all nodes.</summary>
    internal void CheckInvariants()
    {
        foreach (var node in trial.Cluster.AllNodes)
        {
            // A suspended job can be in the middle of replacing a log.
            if (node.Core is not { } core || node.Process.IsPaused || trial.World.Jobs?.HasSuspendedJobs(node.Process) == true)
                continue;
            var (leader, epoch) = core.Quorum.Raft.LeaderAndEpoch;
            if (leader is { } id)
                trial.Hold(
                    _controllers.TryAdd(epoch, id) || _controllers[epoch] == id,
                    $"epoch {epoch} of the metadata quorum has the leaders {_controllers.GetValueOrDefault(epoch)} and {id}"
                );
            if (node.Node is not { } running)
                continue;
            foreach (var partition in running.Replicas.Partitions.Where(partition => partition.Log.IsOpen))
                CheckInvariants(node, running, partition);
        }
    }

    /// <summary>The last time that a stale leader of the partition was observed, or 0 if never. Such a leader can return outdated responses.</summary>
    internal long LastStaleLeaderTime(TopicPartition partition) =>
        _ledgers.Values.Where(ledger => ledger.Name == partition).Max(ledger => ledger.LastStaleLeaderTime);

    /// <summary>Whether every partition has a full ISR in the metadata of every node.</summary>
    /// <returns>Null if so; otherwise a description of the problem.</returns>
    internal string? FindSyncProblem()
    {
        if (trial.Cluster.AllNodes.FirstOrDefault(node => node.Core is null) is { } down)
            return $"node {down.Id} is not serving{(down.Started.IsFaulted ? $": {down.Started.Exception.InnerException}" : "")}";
        // The active controller may have metadata that it has not replicated yet.
        var controller = trial
            .Cluster.AllNodes.Where(node => node.Core!.Quorum.Raft.LeaderAndEpoch.LeaderId == node.Id)
            .MaxBy(node => node.Core!.Quorum.Raft.LeaderAndEpoch.Epoch);
        if (controller is null)
            return "the metadata quorum has no leader";
        var end = controller.Core!.Quorum.Raft.Describe().Voters.Max(voter => voter.LogEndOffset);
        foreach (var node in trial.Cluster.AllNodes)
        {
            var image = node.Core!.Metadata.Image;
            if (image.Provenance.LastContainedOffset < end - 1)
                return $"node {node.Id} is at metadata {image.Provenance.LastContainedOffset} of {end}, according to node {controller.Id}";
            foreach (var other in trial.Cluster.Nodes)
            {
                if (image.Cluster.AliveBroker(other.Id) is null)
                    return $"broker {other.Id} is fenced, according to node {node.Id}";
            }
            foreach (var topic in image.Topics.ById.Values)
            {
                foreach (var (index, partition) in topic.Partitions)
                {
                    if (partition.Isr.Length < partition.Replicas.Length || partition.Leader < 0)
                        return $"{topic.Name}-{index} has leader {partition.Leader} and ISR [{string.Join(",", partition.Isr)}] of "
                            + $"[{string.Join(",", partition.Replicas)}], according to node "
                            + $"{node.Id}{string.Concat(trial.Cluster.Nodes.Select(one => DescribeView(one, topic.Name, index)))}";
                }
            }
        }
        return null;
    }

    private static string DescribeView(SimulatedNode node, string topic, int index)
    {
        if (node.Node is not { } running)
            return "";
        var (image, replica) = (running.Core.Metadata.Image, running.Replicas.Find(new TopicPartition(topic, index))?.Registration);
        var partition = image.Topics.FindPartition(topic, index);
        return $"; node {node.Id} is at metadata {image.Provenance.LastContainedOffset}, epochs "
            + $"{partition?.LeaderEpoch}/{partition?.PartitionEpoch}, its replica at {replica?.LeaderEpoch}/{replica?.PartitionEpoch}";
    }

    /// <summary>Checks that all replicas have the same end offset and no open transaction. Call it when the cluster is in sync and idle.</summary>
    internal string? FindReplicaDifference()
    {
        foreach (var replicas in trial.Cluster.Nodes.SelectMany(node => node.Node!.Replicas.Partitions).GroupBy(partition => partition.TopicPartition))
        {
            if (replicas.SelectMany(replica => new[] { replica.Log.LogEndOffset, replica.Log.HighWatermark }).Distinct().Count() > 1)
                return $"{replicas.Key} ends "
                    + $"{string.Join(", ", replicas.Select(replica => $"{(replica.IsLeader ? "on the leader " : "")}at {replica.Log.LogEndOffset}, committed to {replica.Log.HighWatermark}"))}";
            if (replicas.FirstOrDefault(replica => replica.Log.LastStableOffset != replica.Log.HighWatermark) is { } open)
                return $"a transaction is open in {open.TopicPartition} at offset {open.Log.LastStableOffset}";
        }
        return null;
    }

    private void CheckInvariants(SimulatedNode node, BrokerNode running, Partition partition)
    {
        if (!_ledgers.TryGetValue((partition.TopicId, partition.TopicPartition.Partition), out var ledger))
            _ledgers.Add((partition.TopicId, partition.TopicPartition.Partition), ledger = new Ledger(trial, partition.TopicPartition));
        ledger.Observe(node, running, partition);
    }

    /// <summary>The committed batches of one partition.</summary>
    private sealed class Ledger(Trial trial, TopicPartition name)
    {
        private readonly List<(long Base, long Next, uint Crc)> _batches = [];
        private readonly Dictionary<int, int> _leaders = [];
        private readonly Dictionary<int, Seen> _replicas = [];
        private long _committed;
        private int _lastEpoch;

        internal TopicPartition Name => name;

        internal long LastStaleLeaderTime { get; private set; }

        internal void Observe(SimulatedNode node, BrokerNode running, Partition partition)
        {
            if (!_replicas.TryGetValue(node.Id, out var seen) || seen.Node != running || seen.Log != partition.Log)
                _replicas[node.Id] = seen = new Seen(running, partition.Log);
            var registration = partition.Registration;
            if (partition.IsLeader && registration.LeaderEpoch != seen.LeaderEpoch)
            {
                seen.LeaderEpoch = registration.LeaderEpoch;
                trial.Hold(
                    _leaders.TryAdd(registration.LeaderEpoch, node.Id) || _leaders[registration.LeaderEpoch] == node.Id,
                    $"epoch {registration.LeaderEpoch} of {name} has the leaders {_leaders[registration.LeaderEpoch]} and {node.Id}"
                );
                _lastEpoch = Math.Max(_lastEpoch, registration.LeaderEpoch);
            }
            if (partition.IsLeader && registration.LeaderEpoch < _lastEpoch)
                LastStaleLeaderTime = trial.World.Now;
            var highWatermark = partition.Log.HighWatermark;
            if (highWatermark == seen.HighWatermark)
                return;
            trial.Hold(
                highWatermark > seen.HighWatermark,
                $"the high watermark of {name} on node {node.Id} went back from {seen.HighWatermark} to {highWatermark}"
            );
            seen.HighWatermark = highWatermark;
            if (highWatermark > seen.Checked && trial.Watch.ComparesBytesOf(name.Topic))
                Check(node, partition, seen, highWatermark);
            _committed = Math.Max(_committed, highWatermark);
        }

        private void Check(SimulatedNode node, Partition partition, Seen seen, long end)
        {
            var offset = Math.Max(seen.Checked, partition.Log.LogStartOffset);
            while (offset < end)
            {
                using var read = partition.Log.Read(offset, ReadBytes, FetchIsolation.HighWatermark, minOneMessage: true);
                trial.Hold(read.Records.Length > 0, $"{name} on node {node.Id} has a high watermark of {end}, and nothing at {offset}");
                foreach (var batch in RecordBatches.Enumerate(read.Records))
                {
                    Compare(node, batch);
                    offset = batch.NextOffset;
                }
            }
            seen.Checked = offset;
        }

        private void Compare(SimulatedNode node, RecordBatch batch)
        {
            if (_batches.Count == 0 || batch.BaseOffset >= _batches[^1].Next)
            {
                _batches.Add((batch.BaseOffset, batch.NextOffset, batch.Crc));
                return;
            }
            var at = _batches.BinarySearch((batch.BaseOffset, 0, 0));
            var known = at < 0 && ~at < _batches.Count ? _batches[~at] : default;
            trial.Hold(
                known == (batch.BaseOffset, batch.NextOffset, batch.Crc),
                $"{name}: the committed batch has offsets {known.Base} to {known.Next} (CRC {known.Crc:x}), but node {node.Id} has "
                    + $"{batch.BaseOffset} to {batch.NextOffset} (CRC {batch.Crc:x})"
            );
        }

        /// <summary>The last observed state of a replica in its current process.</summary>
        private sealed class Seen(BrokerNode node, UnifiedLog log)
        {
            internal BrokerNode Node => node;

            internal UnifiedLog Log => log;

            internal int LeaderEpoch { get; set; } = -1;

            internal long HighWatermark { get; set; } = -1;

            internal long Checked { get; set; }
        }
    }
}
