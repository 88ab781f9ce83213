using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Quotas;
using Barnabas.Configuration.Brokers;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>The dependencies that all fetchers of a broker share.</summary>
/// <param name="LocalId">This broker.</param>
/// <param name="BrokerEpoch">The epoch of its registration, or -1.</param>
/// <param name="Network">The connections to other brokers.</param>
/// <param name="Logs">The local logs.</param>
/// <param name="Quota">The follower-side throttle.</param>
/// <param name="Restorer">Restores a replica whose missing records are in remote storage; null if this broker has none.</param>
/// <param name="OnTiered">Called instead, under no lock, with such a replica.</param>
/// <param name="Config">The broker's settings.</param>
/// <param name="Time">The clock.</param>
/// <param name="Logger">The log.</param>
internal sealed record ReplicaFetcherContext(
    int LocalId,
    BrokerEpoch BrokerEpoch,
    BrokerNetwork Network,
    LogManager Logs,
    ReplicationQuota Quota,
    Tiering.ReplicaRestorer? Restorer,
    Action<Partition> OnTiered,
    DynamicBrokerConfig Config,
    TimeProvider Time,
    ILogger Logger
);

/// <summary>
/// Assigns the followers on this broker to num.replica.fetchers fetchers per leader and log directory, so that a slow disk delays only its own replicas.
/// Fetchers are created on demand. Thread-safe.
/// </summary>
internal sealed class ReplicaFetchers(ReplicaFetcherContext context) : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(int Leader, LogDirectoryState Directory, int Slot), ReplicaFetcher> _fetchers = [];
    private readonly Dictionary<Partition, (ReplicaFetcher Fetcher, FollowedPartition Followed)> _assignments = [];
    private int _fetchersPerLeader = context.Config.Current.GetInt("num.replica.fetchers");
    private bool _isDisposed;

    /// <summary>replica.socket.receive.buffer.bytes if it is set. By default, the operating system sizes the buffer for the link.</summary>
    public static int? ReceiveBufferBytes(BrokerConfig config) =>
        config.IsSet("replica.socket.receive.buffer.bytes") && config.GetInt("replica.socket.receive.buffer.bytes") is > 0 and var bytes ? bytes : null;

    /// <summary>Follows the replica's leader, or stops fetching if the replica is the leader or has no leader.</summary>
    public void Update(Partition partition) => Assign(partition, isOnline: true);

    /// <summary>Stops fetching for a replica that was deleted or taken offline.</summary>
    public void Remove(Partition partition) => Assign(partition, isOnline: false);

    private void Assign(Partition partition, bool isOnline)
    {
        lock (_lock)
        {
            if (_isDisposed)
                return;
            var leader = partition.Registration.Leader;
            var fetcher = isOnline && leader >= 0 && leader != context.LocalId ? FetcherOf(partition, leader) : null;
            if (_assignments.TryGetValue(partition, out var current))
            {
                if (current.Fetcher == fetcher && current.Followed.LeaderEpoch == partition.LeaderEpoch)
                    return;
                current.Fetcher.Remove(current.Followed);
                _assignments.Remove(partition);
            }
            if (fetcher is null)
                return;
            FailurePoint.Reach("replica.fetcher.assign");
            var followed = new FollowedPartition(partition);
            _assignments[partition] = (fetcher, followed);
            fetcher.Add(followed);
        }
    }

    /// <summary>Assigns a follower to a fetcher of its new log directory.</summary>
    public void OnMoved(Partition partition)
    {
        try
        {
            lock (_lock)
            {
                if (_assignments.ContainsKey(partition))
                    Update(partition);
            }
        }
        catch (OutOfMemoryException e)
        {
            // The caller holds the lock of a move, so it cannot take the replica offline.
            FatalError.Exit("Failed to resume the replication of a moved replica.", e);
        }
    }

    /// <summary>Redistributes the partitions if num.replica.fetchers has changed.</summary>
    public void Reconfigure(BrokerConfig config)
    {
        lock (_lock)
        {
            var count = config.GetInt("num.replica.fetchers");
            if (count == _fetchersPerLeader)
                return;
            _fetchersPerLeader = count;
            foreach (var partition in _assignments.Keys.ToArray())
                Update(partition);
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
            _isDisposed = true;
        foreach (var (key, fetcher) in _fetchers)
        {
            var stopping = fetcher.DisposeAsync().AsTask();
            if (!key.Directory.HasTimedOut)
                await stopping;
        }
    }

    private ReplicaFetcher FetcherOf(Partition partition, int leader)
    {
        var key = (leader, partition.Log.LogDirectory, (int)((uint)partition.TopicPartition.GetHashCode() % (uint)_fetchersPerLeader));
        if (!_fetchers.TryGetValue(key, out var fetcher))
            _fetchers[key] = fetcher = new ReplicaFetcher(leader, _fetchers.Keys.Count(other => other.Leader == leader), context);
        return fetcher;
    }
}
