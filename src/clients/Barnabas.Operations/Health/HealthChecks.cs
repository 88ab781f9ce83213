using Barnabas.Operations.Diagnostics;
using Barnabas.Operations.Planning;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Health;

/// <summary>Finds the problems of a cluster. Performs no I/O.</summary>
internal static class HealthChecks
{
    /// <summary>Returns all findings, in the order of <see cref="Finding.Sort"/>.</summary>
    public static List<Finding> Run(ClusterState cluster) => Finding.Sort([.. CheckState(cluster), .. CheckBalance(cluster)]);

    /// <summary>Returns the findings that make the cluster unhealthy. Plans no rebalance, so it is cheap enough for polling.</summary>
    public static List<Finding> FindProblems(ClusterState cluster) => Finding.Sort(CheckState(cluster).Where(finding => finding?.Severity > Severity.Info));

    /// <summary>Returns the reasons why the snapshot may be stale or incomplete.</summary>
    public static IEnumerable<Finding> CheckSnapshot(ClusterState cluster)
    {
        if (cluster.Quorum is null)
            yield return Finding.Unknown(
                Severity.Critical,
                "no-quorum",
                "No active controller responds, so the state of the partitions is unknown.",
                "Start a majority of the controllers, and check the network between the nodes. If most of their disks are lost, see: "
                    + "barnabas storage rebuild-quorum --help"
            );
        foreach (var gap in cluster.Gaps)
            yield return Finding.Unknown(Severity.Critical, "incomplete-view", gap, "Correct this first: the checks need the current state of every topic.");
    }

    /// <summary>Names the brokers whose state is unknown, or returns null if all unfenced brokers have responded.</summary>
    public static Finding? CheckReach(ClusterState cluster) =>
        Finding
            .ForNodes(
                Severity.Critical,
                "broker-unreachable",
                "Brokers that are not fenced but do not respond to this client, so their disks and replicas were not checked",
                cluster.Brokers.Keys.Where(cluster.IsUnreachable),
                "Check their advertised.listeners and the network from this machine. The controller fences a failed broker within seconds, so also repeat this."
            )
            ?.AsUnknown();

    private static IEnumerable<Finding?> CheckState(ClusterState cluster) =>
        [
            .. CheckSnapshot(cluster),
            CheckReach(cluster),
            .. CheckNodes(cluster.AsReported()),
            .. ClientPathChecks.CheckCoordinators(cluster),
            ClientPathChecks.CheckLoading(cluster),
            .. CheckDisks(cluster),
            DamageChecks.Run(cluster),
            .. CheckReplication(cluster.AsReported()),
            .. CheckPlacement(cluster),
            .. TieringChecks.Run(cluster),
            .. RemoteLocationChecks.Run(cluster),
            .. cluster.HangingTransactions.Select(Describe),
        ];

    public static Finding Describe(OpenTransaction open)
    {
        var blocks = $"blocks read_committed consumers of {open.Partition} at offset {open.StartOffset}";
        var explanation = TransactionRules.ExplainAbandoned(open);
        Finding finding = open is { IsHanging: true, TransactionalId: { } id }
            ? new(Severity.Critical, "hanging-transaction", $"A hanging transaction of {id} (producer {open.ProducerId}) {blocks}.", explanation.Remedy)
            : new(Severity.Info, "unlisted-transaction", explanation.Problem, explanation.Remedy);
        return finding with { Partitions = [open.Partition] };
    }

    private static IEnumerable<Finding?> CheckNodes(ClusterState cluster)
    {
        const string startOrRemove = "Start each node. If a node is permanently lost, run: barnabas cluster decommission ID";
        var brokers = cluster.Brokers.Keys.Union(cluster.Partitions.SelectMany(partition => partition.Replicas));
        yield return Finding.ForNodes(
            Severity.Warning,
            "broker-down",
            "Brokers that are fenced or unregistered",
            brokers.Where(id => !cluster.IsLive(id)),
            startOrRemove
        );
        yield return Finding.ForNodes(
            Severity.Info,
            "broker-cordoned",
            "Cordoned brokers, which get no new replicas",
            cluster.Brokers.Values.Where(broker => broker.IsCordoned).Select(broker => broker.Id),
            "Finish the decommission, or run: barnabas configs alter --entity-type brokers --entity-name ID --delete-config cordoned.log.dirs"
        );
        // A new cluster stores its first controller's value as the cluster-wide default (KIP-966), so later edits of the files have no effect.
        yield return Finding.ForNodes(
            Severity.Info,
            "min-isr-overridden",
            "Brokers that use a lower min.insync.replicas than their file specifies, because a dynamic setting overrides it",
            cluster.Brokers.Values.Where(broker => broker.IgnoresStaticMinIsr).Select(broker => broker.Id),
            "When the topics have enough replicas, run: barnabas configs alter --entity-type brokers --entity-default --add-config min.insync.replicas=N"
        );
        if (cluster.Quorum is not { } quorum)
            yield break;
        yield return Finding.ForNodes(
            Severity.Warning,
            "voter-down",
            "Voters that are offline or lagging",
            quorum.Voters.Where(voter => !voter.IsCaughtUp).Select(voter => voter.Id),
            startOrRemove
        );
        if (quorum.Voters.Count < 3 && cluster.Brokers.Count > 1)
            yield return new(
                Severity.Info,
                "small-quorum",
                $"A quorum of {Summaries.Count(quorum.Voters.Count, "voter")} tolerates no failure.",
                "Run three controllers."
            );
    }

    private static IEnumerable<Finding> CheckDisks(ClusterState cluster)
    {
        foreach (var broker in cluster.Brokers.Values)
        {
            foreach (var (path, directory) in broker.Directories)
            {
                var name = $"Log directory {path} of broker {broker.Id}";
                if (directory.Error is not null)
                    yield return new(Severity.Warning, "log-dir-offline", $"{name} is offline.", "Repair or replace the disk, and restart the broker.")
                    {
                        Nodes = [broker.Id],
                    };
                else if (directory.IsFull)
                    yield return new(Severity.Critical, "disk-full", $"{name} is full and rejects writes.", "Free disk space, raise its quota, or add a disk.")
                    {
                        Nodes = [broker.Id],
                    };
                else if (directory.UsableBytes is { } free && DiskSpace.IsBelowReserve(directory))
                    yield return new(Severity.Warning, "disk-almost-full", $"{name} has only {Summaries.Megabytes(free)} free.", "Add a disk or a broker.")
                    {
                        Nodes = [broker.Id],
                    };
            }
        }
    }

    private static IEnumerable<Finding?> CheckReplication(ClusterState cluster)
    {
        const string restoreReplicas = "Start the missing brokers and wait for them to catch up. If they are running, check their logs and their disk space.";
        var online = cluster.Partitions.Where(cluster.IsOnline).ToList();
        var offline = cluster.Partitions.Where(partition => !cluster.IsOnline(partition)).ToList();
        yield return Finding.ForPartitions(Severity.Critical, "partition-offline", "Offline partitions", offline, DescribeRecovery(cluster, offline));
        yield return Finding.ForPartitions(
            Severity.Critical,
            "under-min-isr",
            "Partitions below min.insync.replicas, which reject acks=all writes",
            online.Where(partition => cluster.LiveIsr(partition).Count() < partition.EffectiveMinIsr),
            restoreReplicas
        );
        yield return Finding.ForPartitions(
            Severity.Warning,
            "under-replicated",
            "Under-replicated partitions",
            online.Where(partition => partition.TargetReplicas.Except(partition.Adding).Except(cluster.LiveIsr(partition)).Any()),
            restoreReplicas
        );
        var stalled = online.Where(partition => partition.IsReassigning && cluster.IsStalled(partition)).ToList();
        yield return Finding.ForPartitions(
            Severity.Warning,
            "reassignment-stalled",
            "Reassignments that cannot complete",
            stalled,
            $"Start or decommission the brokers that they need: {Summaries.Of(stalled.SelectMany(cluster.AwaitedBrokers).Distinct().Order())}."
        );
        yield return Finding.ForPartitions(
            Severity.Info,
            "reassigning",
            "Partitions that are being reassigned",
            cluster.Partitions.Where(partition => partition.IsReassigning && !cluster.IsStalled(partition)),
            "Wait for the reassignments to complete."
        );
        if (cluster.Quorum is not null && !cluster.Partitions.Any(partition => partition.IsReassigning))
            yield return Finding.ForNodes(
                Severity.Info,
                "idle-throttle",
                "Brokers with a replication throttle although no reassignment is in progress",
                cluster.Brokers.Values.Where(broker => broker.Rates is not null).Select(broker => broker.Id),
                $"Run the interrupted command again, or run: {ThrottleKeys.DeleteRatesCommand}"
            );
    }

    /// <summary>Names the brokers that keep the partitions offline: those that are down, and those that run without their replica.</summary>
    private static string DescribeRecovery(ClusterState cluster, List<PartitionState> offline)
    {
        var electable = (
            from partition in offline
            from id in partition.Isr.Count + partition.Elr.Count > 0 ? partition.Isr.Concat(partition.Elr) : partition.Replicas
            orderby id
            select (Partition: partition.Id, Broker: id)
        ).ToList();
        var down = electable.Select(replica => replica.Broker).Where(id => !cluster.IsLive(id)).Distinct().ToList();
        var unreadable = electable
            .Where(replica => cluster.IsLive(replica.Broker) && !cluster.IsUnreachable(replica.Broker))
            .Where(replica => !cluster.Brokers[replica.Broker].Directories.Values.Any(directory => directory.Replicas.ContainsKey(replica.Partition)))
            .Select(replica => $"{replica.Partition} on broker {replica.Broker}")
            .ToList();
        var remedy = down.Count == 0 ? "" : $"Restore the brokers that have their records: {Summaries.Of(down)}. ";
        if (unreadable.Count > 0)
            remedy += $"These replicas are offline on running brokers, whose logs name the damaged files or directories: {Summaries.Of(unreadable)}. ";
        if (remedy.Length == 0)
            remedy = "Their brokers are running. The brokers' logs name the replicas that the election waits for. ";
        return $"{remedy}If a broker or its data is permanently lost, see {Procedures.OfflinePartitions}";
    }

    private static IEnumerable<Finding?> CheckPlacement(ClusterState cluster)
    {
        if (cluster.Brokers.Count < 2)
            yield break;
        var factor = Math.Min(3, cluster.Brokers.Count);
        var single = cluster.Partitions.Where(partition => partition.Replicas.Count == 1).ToLookup(partition => partition.IsInternal);
        yield return Finding.ForPartitions(
            Severity.Warning,
            "internal-single-replica",
            "Partitions of internal topics with a single replica",
            single[true],
            $"Run: barnabas topics set-replication --internal --replication-factor {factor}"
        );
        yield return Finding.ForPartitions(
            Severity.Info,
            "single-replica",
            "Partitions with a single replica",
            single[false],
            $"Run: barnabas topics set-replication TOPIC --replication-factor {factor}"
        );
        yield return Finding.ForPartitions(
            Severity.Info,
            "no-spare-replica",
            "Partitions that need every replica for acks=all writes",
            cluster.Partitions.Where(partition => partition.Replicas.Count > 1 && partition.MinIsr >= partition.Replicas.Count),
            "Raise the replication factor, or lower min.insync.replicas."
        );
    }

    private static IEnumerable<Finding?> CheckBalance(ClusterState cluster)
    {
        const string rebalance = "Run: barnabas cluster rebalance";
        if (cluster.Brokers.Count < 2)
            yield break;
        yield return Finding.ForPartitions(
            Severity.Info,
            "leader-not-preferred",
            "Partitions that are not led by their preferred replica",
            RebalancePlanner.FindElections(cluster),
            rebalance
        );
        if (cluster.HasMissingRacks)
            yield return Finding.ForNodes(
                Severity.Info,
                "rack-missing",
                "Brokers without a rack",
                cluster.Brokers.Values.Where(broker => broker.Rack is null).Select(broker => broker.Id),
                "Set broker.rack on all brokers or on none."
            );
        else if (RebalancePlanner.Plan(cluster, new PlanOptions(MayGoBelowMinIsr: true)) is { Blockers.Count: 0, Moves.Count: > 0 } plan)
            yield return new(Severity.Info, "unbalanced", "Replicas, bytes or preferred leaders are spread unevenly across brokers or racks.", rebalance)
            {
                Partitions = [.. plan.Moves.Select(move => move.Partition.Id)],
            };
    }
}
