using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Health;

/// <summary>Finds what prevents a client from reaching the brokers and the coordinators. Performs no I/O.</summary>
internal static class ClientPathChecks
{
    private static readonly (string Topic, string Key, Severity Severity, string Feature)[] InternalTopics =
    [
        ("__consumer_offsets", "offsets.topic.replication.factor", Severity.Critical, "consumer group"),
        ("__transaction_state", "transaction.state.log.replication.factor", Severity.Info, "transaction"),
    ];

    /// <summary>Whether waiting for the cluster's state is pointless. A refused connection may be that of a broker that is starting.</summary>
    public static bool IsBlocked(ClientPath path) =>
        path.Bootstrap.All(probe => probe is { Error: not null, IsRefused: false })
        || (path.Advertised.Count > 0 && path.Advertised.All(probe => probe.Error is not null))
        || FindClusters(path).Count > 1;

    /// <param name="path">The probed addresses.</param>
    /// <param name="cluster">The cluster's state, or null if it could not be read.</param>
    public static IEnumerable<Finding> Run(ClientPath path, ClusterState? cluster)
    {
        var working = path.Bootstrap.FirstOrDefault(probe => probe.Error is null);
        foreach (var probe in path.Bootstrap.Where(probe => probe.Error is not null && (working is not null || cluster is null)))
        {
            var remedy = Hints.For(probe.Cause == FailureCause.AdvertisedUnreachable ? null : probe.Cause) ?? Hints.BootstrapAddress;
            yield return working is null
                ? Finding.Unknown(Severity.Critical, "unreadable", $"Failed to read the cluster's state from {probe.Address}: {probe.Error}.", remedy)
                : new(Severity.Info, "bootstrap-unreachable", $"The bootstrap address {probe.Address} does not work: {probe.Error}.", remedy);
        }

        if (FindClusters(path) is { Count: > 1 } clusters)
        {
            yield return new(
                Severity.Critical,
                "several-clusters",
                $"The addresses belong to different clusters: {string.Join("; ", clusters)}.",
                "Check advertised.listeners and the controllers' addresses; ZooKeeper-era servers need server.N lines. A node that formed its own cluster "
                    + "joins another only with empty log directories."
            );
        }

        foreach (var probe in path.Advertised.Where(probe => probe.Error is not null && cluster?.IsUnreachable(probe.Node.Id) != false))
        {
            var problem = $"{working!.Address} responds, but broker {probe.Node.Id} advertises {probe.Address}, which does not work: {probe.Error}.";
            yield return Finding.Unknown(Severity.Critical, "advertised-unreachable", problem, Hints.AdvertisedAddress) with
            {
                Nodes = [probe.Node.Id],
            };
        }

        foreach (var shared in path.Advertised.GroupBy(probe => probe.Address, probe => probe.Node.Id).Where(group => group.Count() > 1))
            yield return Finding.ForNodes(
                Severity.Critical,
                "advertised-twice",
                $"Brokers that all advertise {shared.Key}",
                shared,
                "Give each broker its own address in advertised.listeners."
            )!;

        var local = path.Advertised.Where(probe =>
            probe.Error is null && HostAndPort.IsLoopback(probe.Node.Host) && !HostAndPort.IsLoopback(working!.Node.Host)
        );
        const string Title = "Brokers that advertise a loopback address, which other machines cannot use";
        if (
            Finding.ForNodes(
                Severity.Info,
                "advertised-loopback",
                Title,
                local.Select(probe => probe.Node.Id),
                "Set advertised.listeners to the machine's name."
            ) is
            { } loopback
        )
            yield return loopback;
    }

    /// <summary>Finds the internal topics that cannot be created. FindCoordinator would detect that too, but would create them in a healthy cluster.</summary>
    public static IEnumerable<Finding> CheckCoordinators(ClusterState cluster)
    {
        foreach (var (topic, key, severity, feature) in InternalTopics)
        {
            var factor = cluster.Brokers.Values.Select(broker => broker.InternalFactors.GetValueOrDefault(key)).DefaultIfEmpty().Max();
            if (cluster.Quorum is null || factor <= cluster.Brokers.Count || cluster.Partitions.Any(partition => partition.Id.Topic == topic))
                continue;
            var problem = $"No {feature} can work: {topic} cannot be created with {key}={factor} on {Summaries.Count(cluster.Brokers.Count, "broker")}.";
            yield return new(severity, "internal-topic-not-creatable", problem, Hints.ReplicationFactorAboveBrokers(key));
        }
    }

    public static Finding? CheckLoading(ClusterState cluster) =>
        cluster.UnloadedCoordinators is not { } unloaded
            ? Finding.Unknown(
                Severity.Warning,
                "coordinators-unchecked",
                "The group coordinators were not checked.",
                $"Allow Describe on the group prefix {CoordinatorReader.Prefix}."
            )
            : Finding.ForPartitions(
                Severity.Critical,
                "coordinator-not-loaded",
                "Partitions whose coordinator is not loaded",
                unloaded,
                "Their groups or transactions cannot work. Wait if a broker has just started. Otherwise, the log of the partition's leader has the cause."
            );

    private static List<string> FindClusters(ClientPath path) =>
        [
            .. path
                .Bootstrap.Concat(path.Advertised)
                .Where(probe => probe.ClusterId is not null)
                .GroupBy(probe => probe.ClusterId, probe => probe.Address)
                .Select(group => $"{group.Key} at {string.Join(", ", group.Distinct())}"),
        ];
}
