using Barnabas.Client.Admin;
using Barnabas.Operations;
using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Cluster;

/// <summary>Runs the checks of <c>barnabas cluster health</c> on a sample, and converts the findings to problems that the pages can translate.</summary>
internal static class ClusterHealth
{
    public static IEnumerable<Problem> Check(ClusterSample sample) =>
        HealthChecks
            .FindProblems(ToState(sample))
            .SelectMany(finding => ToProblems(finding, sample))
            .Where(problem => problem.Kind != ProblemKind.NoQuorum || sample.Controller.IsUnreachable)
            .Distinct();

    private static ClusterState ToState(ClusterSample sample)
    {
        var brokers = sample.Cluster.Nodes.Select(node => new BrokerState(node.Id, node.Rack, sample.IsLive(node.Id))
        {
            IsUnreachable = !sample.IsLive(node.Id) && !sample.Cluster.FencedNodes.Contains(node.Id),
            Directories = sample.Disks.GetValueOrDefault(node.Id) ?? new Dictionary<string, LogDirectory>(),
        });
        Dictionary<TopicPartition, long> noSizes = [];
        var partitions =
            from topic in sample.Topics.Values
            from partition in topic.Partitions
            let local = TopicReader.ToState(topic, partition, sample.MinIsr.GetValueOrDefault(topic.Name, 1), noSizes)
            let state = sample.Tiers.GetValueOrDefault(local.Id)?.Status is { } tiers ? local with { Tiers = tiers } : local
            let move = sample.Controller.Reassignments?.GetValueOrDefault(state.Id)
            select move is null ? state : state with { Adding = move.AddingReplicas, Removing = move.RemovingReplicas };
        return new ClusterState(brokers.ToDictionary(broker => broker.Id), [.. partitions], sample.Controller.Quorum);
    }

    private static IEnumerable<Problem> ToProblems(Finding finding, ClusterSample sample)
    {
        return finding.Code switch
        {
            "no-quorum" => [new(ProblemKind.NoQuorum, null, null, 1)],
            "broker-unreachable" => finding.Nodes.Select(node => new Problem(ProblemKind.BrokerUnreachable, null, null, 1) { Broker = node }),
            "broker-down" => ForNodes(ProblemKind.NodeSilent),
            "voter-down" => ForNodes(ProblemKind.VoterDown),
            "log-dir-offline" => finding.Nodes.Select(node => new Problem(ProblemKind.DirectoryOffline, null, null, 1) { Broker = node }),
            "disk-almost-full" => ForNodes(ProblemKind.DiskNearlyFull),
            "partition-offline" => ForPartitions(ProblemKind.NoLeader),
            "under-min-isr" => ForPartitions(ProblemKind.UnderMinIsr),
            "under-replicated" => ForPartitions(ProblemKind.UnderReplicated),
            "reassignment-stalled" => ForPartitions(ProblemKind.ReassignmentStalled),
            "internal-single-replica" => ForPartitions(ProblemKind.InternalSingleReplica),
            "tiering-not-enabled" => ForPartitions(ProblemKind.TieringNotEnabled),
            "tiering-not-started" => ForPartitions(ProblemKind.TieringNotStarted),
            "remote-metadata-not-loaded" => ForPartitions(ProblemKind.RemoteMetadataNotLoaded),
            "remote-reads-failing" => ForPartitions(ProblemKind.RemoteReadsFailing),
            "remote-records-lost" => ForPartitions(ProblemKind.RemoteRecordsLost).Select(problem => problem with { Offsets = LostOffsets() }),
            "remote-storage-not-shared" => ForPartitions(ProblemKind.RemoteStorageNotShared),
            "uploads-stuck" => ForPartitions(ProblemKind.UploadsStuck),
            _ => [new(ProblemKind.Other, finding.ToString(), null, 1)],
        };

        string LostOffsets() => Summaries.Of(finding.Partitions.Select(id => $"{id} ({sample.Tiers[id].Status!.Loss})"));

        IEnumerable<Problem> ForNodes(ProblemKind kind) => finding.Nodes.Select(node => new Problem(kind, null, null, node));

        IEnumerable<Problem> ForPartitions(ProblemKind kind) =>
            [new(kind, finding.Partitions.Select(id => id.Topic).Distinct().ToList() is [var only] ? only : null, null, finding.Partitions.Count)];
    }
}
