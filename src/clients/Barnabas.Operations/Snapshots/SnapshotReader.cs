using System.Globalization;
using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Operations.Snapshots;

/// <summary>Reads a <see cref="ClusterState"/> through the admin protocol. The timeout applies to each request. Thread-safe.</summary>
internal sealed class SnapshotReader(AdminClient admin, TimeProvider time, TimeSpan timeout)
{
    private const int MaxRestarts = 4;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MembershipPollInterval = TimeSpan.FromSeconds(1);

    /// <exception cref="KafkaException">No broker responds, or the principal lacks Describe or DescribeConfigs on the cluster.</exception>
    public async Task<ClusterState> ReadAsync(CancellationToken stop)
    {
        try
        {
            return await ReadStableClusterAsync(stop);
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.ClusterAuthorizationFailed)
        {
            throw new KafkaException(error.ErrorCode, "Cluster authorization failed. The principal needs Describe and DescribeConfigs on the cluster.", error);
        }
    }

    /// <summary>Returns the snapshot with the coordinators' faults, or with a gap if the transaction coordinators do not respond.</summary>
    public async Task<ClusterState> AddCoordinatorsAsync(ClusterState cluster, CancellationToken stop)
    {
        cluster = cluster with { UnloadedCoordinators = await new CoordinatorReader(admin, timeout).ReadAsync(cluster, stop) };
        try
        {
            return cluster with { HangingTransactions = await new HangingTransactionReader(admin, time, timeout).ReadAsync(cluster, stop) };
        }
        catch (KafkaException error)
        {
            return cluster with { Gaps = [.. cluster.Gaps, $"Failed to list the transactions: {error.Message}"] };
        }
    }

    /// <inheritdoc cref="TierReader.AddOffsetsAsync"/>
    public Task<ClusterState> AddTierOffsetsAsync(ClusterState cluster, CancellationToken stop) =>
        new TierReader(admin, timeout).AddOffsetsAsync(cluster, stop);

    /// <summary>
    /// Starts over if a broker joins, is fenced or is unregistered meanwhile. The first list may also come from a broker that has not yet applied such a
    /// change. Requests to a broker that has left would only end with their timeout.
    /// </summary>
    private async Task<ClusterState> ReadStableClusterAsync(CancellationToken stop)
    {
        for (var restarts = 0; ; restarts++)
        {
            var (cluster, listsFencedBrokers) = await DescribeClusterAsync(admin, includeAuthorizedOperations: false, timeout, stop);
            if (restarts == MaxRestarts)
                return await ReadClusterAsync(cluster, listsFencedBrokers, stop);
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var reading = ReadClusterAsync(cluster, listsFencedBrokers, attempt.Token);
            var watching = AwaitChangeAsync(cluster, listsFencedBrokers, attempt.Token);
            var first = await Task.WhenAny(reading, watching);
            await attempt.CancelLaterAsync();
            await Task.WhenAll(reading, watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await first;
            if (first == reading && await reading is var snapshot && (snapshot.Quorum is null || !await HasChangedAsync(cluster, listsFencedBrokers, stop)))
                return snapshot;
        }
    }

    private async Task AwaitChangeAsync(ClusterDescription cluster, bool listsFencedBrokers, CancellationToken stop)
    {
        do await Task.Delay(MembershipPollInterval, time, stop);
        while (!await HasChangedAsync(cluster, listsFencedBrokers, stop));
    }

    private async Task<bool> HasChangedAsync(ClusterDescription cluster, bool listsFencedBrokers, CancellationToken stop) =>
        await OrNullOnTimeoutAsync(admin.DescribeClusterAsync(includeFencedBrokers: listsFencedBrokers, timeout: timeout, cancellationToken: stop)) is { } now
        && !(now.Nodes.Select(node => node.Id).SequenceEqual(cluster.Nodes.Select(node => node.Id)) && now.FencedNodes.SetEquals(cluster.FencedNodes));

    private async Task<ClusterState> ReadClusterAsync(ClusterDescription cluster, bool listsFencedBrokers, CancellationToken stop)
    {
        admin.Cluster.Metadata.RequestUpdate();
        var states = await Task.WhenAll(cluster.Nodes.Select(node => ReadBrokerAsync(node, cluster.FencedNodes.Contains(node.Id), stop)));
        var brokers = states.ToDictionary(broker => broker.Id);
        // Without a quorum, the topics' metadata is stale, and this request blocks its connection for later ones.
        if (await OrNullOnTimeoutAsync(admin.DescribeMetadataQuorumAsync(timeout, stop)) is not { } probe)
            return new ClusterState(brokers, [], null);
        // A broker that timed out may be fenced by now, and must not be chosen to forward requests.
        admin.Cluster.Metadata.RequestUpdate();
        var quorum = await new QuorumReader(admin, time, timeout).ReadAsync(probe, stop);

        var earlier = await admin.ListPartitionReassignmentsAsync(null, timeout, stop);
        var described = await admin.DescribeMetadataQuorumAsync(timeout, stop);
        var topics = new TopicReader(admin, timeout);
        var gaps = await Task.WhenAll(brokers.Values.Where(broker => broker.IsLive).Select(broker => AwaitMetadataAsync(broker.Id, described, stop)));
        var nodes = new ClusterState(brokers, [], quorum) { Gaps = [.. gaps.OfType<string>()], ListsFencedBrokers = listsFencedBrokers };
        var snapshot = await topics.AddTopicsAsync(nodes, stop);

        // Reassignments are listed before and after the topics, so that a transitional replica list is not mistaken for a higher replication factor.
        var later = await admin.ListPartitionReassignmentsAsync(null, timeout, stop);
        return snapshot with { Partitions = [.. snapshot.Partitions.Select(WithReassignment)] };

        PartitionState WithReassignment(PartitionState partition) =>
            later.TryGetValue(partition.Id, out var move) || earlier.TryGetValue(partition.Id, out move)
                ? partition with
                {
                    Replicas = move.Replicas,
                    Adding = move.AddingReplicas,
                    Removing = move.RemovingReplicas,
                }
                : partition;
    }

    /// <summary>Describes the cluster, with its fenced brokers if it can list them.</summary>
    public static async Task<(ClusterDescription Cluster, bool ListsFencedBrokers)> DescribeClusterAsync(
        AdminClient admin,
        bool includeAuthorizedOperations,
        TimeSpan? timeout,
        CancellationToken stop
    )
    {
        try
        {
            return (await admin.DescribeClusterAsync(includeAuthorizedOperations, includeFencedBrokers: true, timeout: timeout, cancellationToken: stop), true);
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            return (await admin.DescribeClusterAsync(includeAuthorizedOperations, timeout: timeout, cancellationToken: stop), false);
        }
    }

    private async Task<BrokerState> ReadBrokerAsync(Node node, bool isFenced, CancellationToken stop)
    {
        var down = new BrokerState(node.Id, string.IsNullOrEmpty(node.Rack) ? null : node.Rack, IsLive: false);
        return isFenced ? down : await OrNullOnTimeoutAsync(QueryBrokerAsync(down, stop)) ?? down with { IsUnreachable = true };
    }

    private async Task<BrokerState> QueryBrokerAsync(BrokerState broker, CancellationToken stop)
    {
        var resource = new ConfigResource(ConfigResourceType.Broker, broker.Id.ToString(CultureInfo.InvariantCulture));
        var directories = (await admin.ReadLogDirsAsync([broker.Id], includeTiers: true, timeout, stop))[broker.Id].Value;
        var settings = (await admin.DescribeConfigsAsync([resource], includeSynonyms: true, timeout: timeout, cancellationToken: stop))[resource].Value;
        var (leaderRate, followerRate) = (RateOf(ThrottleKeys.LeaderRate), RateOf(ThrottleKeys.FollowerRate));
        return broker with
        {
            IsLive = true,
            Directories = directories,
            Rates = (leaderRate ?? followerRate) is null ? null : new(leaderRate ?? long.MaxValue, followerRate ?? long.MaxValue),
            HasAuthorizer = ValueOf("authorizer.class.name") is not "",
            AutoJoins = ValueOf("controller.quorum.auto.join.enable") is not (null or "false"),
            DefaultReplicationFactor =
                settings.FirstOrDefault(entry => entry is { Name: "default.replication.factor", Source: not ConfigEntrySource.DefaultConfig }) is { } set
                && int.TryParse(set.Value, CultureInfo.InvariantCulture, out var factor)
                    ? factor
                    : null,
            InternalFactors = settings
                .Where(entry => entry.Name.EndsWith(".replication.factor", StringComparison.Ordinal) && int.TryParse(entry.Value, out _))
                .ToDictionary(entry => entry.Name, entry => int.Parse(entry.Value!, CultureInfo.InvariantCulture)),
            IgnoresStaticMinIsr = settings.Any(entry => entry.Name == "min.insync.replicas" && IsBelowStaticValue(entry)),
        };

        string? ValueOf(string key) => settings.FirstOrDefault(entry => entry.Name == key)?.Value;

        long? RateOf(string key) =>
            !settings.Any(entry => entry.Name == key && entry.Source == ConfigEntrySource.DynamicBrokerConfig) ? null
            : long.TryParse(ValueOf(key), CultureInfo.InvariantCulture, out var rate) ? rate
            : long.MaxValue;
    }

    private static bool IsBelowStaticValue(ConfigEntry entry) =>
        entry.Synonyms.FirstOrDefault(synonym => synonym.Source == ConfigEntrySource.StaticBrokerConfig) is { } fromFile
        && int.TryParse(fromFile.Value, CultureInfo.InvariantCulture, out var configured)
        && int.TryParse(entry.Value, CultureInfo.InvariantCulture, out var effective)
        && effective < configured;

    /// <summary>Waits until a broker has applied all committed metadata, because any broker may describe the topics. Returns a gap on timeout.</summary>
    private async Task<string?> AwaitMetadataAsync(int brokerId, QuorumDescription quorum, CancellationToken stop)
    {
        var started = time.GetTimestamp();
        while (time.GetElapsedTime(started) < timeout)
        {
            // The epoch of the finalized features is the offset of the broker's metadata image.
            if ((await OrNullOnTimeoutAsync(admin.DescribeFeaturesAsync(brokerId, timeout, stop)))?.FinalizedEpoch >= quorum.HighWatermark - 1)
                return null;
            await Task.Delay(PollInterval, time, stop);
        }
        return $"Broker {brokerId} has stale metadata.";
    }

    private static async Task<T?> OrNullOnTimeoutAsync<T>(Task<T> request)
        where T : class
    {
        try
        {
            return await request;
        }
        catch (KafkaException error) when (error.ErrorCode is ErrorCode.RequestTimedOut or ErrorCode.BrokerNotAvailable)
        {
            return null;
        }
    }
}
