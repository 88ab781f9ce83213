using Barnabas.Storage;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Stops a node, replaces one of its disks with an empty one, formats it and starts the node.</summary>
internal static class DiskReplacement
{
    internal static async Task RunAsync(OperatorSession session)
    {
        var node = session.Random.Pick(session.Cluster.AllNodes);
        var disk = session.Random.Pick([.. node.Disks.MountPoints]);
        var holdsVotes = node.Config.IsController && disk == node.Config.MetadataLogDir;
        // A single voter has the only copy of the metadata log.
        if (holdsVotes && session.Cluster.AllNodes.Count(other => other.Config.IsController) == 1)
            return;
        await session.TakeDownAsync(node);
        if (node.Config.IsBroker)
            await session.WaitUntilFencedAsync(node);
        if (holdsVotes)
            await session.RequireAsync("The other voters did not take over", () => DescribeQuorumProblem(session, node));
        if (session.AllPartitions.Any(partition => partition.Replicas.Contains(node.Id) && (!partition.HasLeader || partition.Isr.Contains(node.Id))))
        {
            session.Log($"keep the disks of node {node.Id}, which has the only copy of a partition");
            node.Start();
            return;
        }
        session.Log($"replace the disk {disk} of node {node.Id}");
        node.Disks.Replace(disk);
        node.FormatNewDisks();
        node.Start();
        if (holdsVotes && node.Config.QuorumVoters.Count == 0)
            await ReplaceVoterAsync(session, node);
    }

    /// <summary>A voter of a dynamic quorum is identified by its directory ID, so the node must be removed and added again.</summary>
    private static async Task ReplaceVoterAsync(OperatorSession session, SimulatedNode node)
    {
        var directoryId = MetaProperties.Read(node.Disks, node.Config.MetadataLogDir)!.DirectoryId!.Value;
        await session.RetryAsync($"replace voter {node.Id}", async () =>
        {
            var voter = (await session.Admin.DescribeMetadataQuorumAsync()).Voters.SingleOrDefault(voter => voter.ReplicaId == node.Id);
            if (voter?.DirectoryId == directoryId)
                return;
            if (voter is not null)
                await session.Admin.RemoveRaftVoterAsync(node.Id, voter.DirectoryId);
            await session.Admin.AddRaftVoterAsync(node.Id, directoryId, [new("CONTROLLER", node.Machine.Host, SimulatedCluster.ControllerPort)]);
        });
    }

    private static string? DescribeQuorumProblem(OperatorSession session, SimulatedNode stopped)
    {
        var others = session.Cluster.AllNodes.Where(node => node != stopped && node.Config.IsController).ToList();
        var leaders = others.Select(node => node.Core!.Quorum.Raft.LeaderAndEpoch.LeaderId).Distinct().ToList();
        if (leaders is not [{ } leader] || leader == stopped.Id)
            return "the quorum has no leader";
        return others.DistinctBy(node => node.Core!.Metadata.Image.Provenance.LastContainedOffset).Count() == 1 ? null : "a voter lags";
    }
}
