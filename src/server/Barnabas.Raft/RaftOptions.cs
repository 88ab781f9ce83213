using Barnabas.Protocol;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft;

/// <summary>Options for a Raft node.</summary>
public sealed record RaftOptions
{
    /// <summary>The node id.</summary>
    public required int NodeId { get; init; }

    /// <summary>The id of the directory that holds the metadata log.</summary>
    public required Uuid DirectoryId { get; init; }

    /// <summary>The directory of the metadata log: <c>{metadata.log.dir}/__cluster_metadata-0</c>.</summary>
    public required string LogDirectory { get; init; }

    /// <summary>The voters of <c>controller.quorum.voters</c>; empty for a dynamic quorum.</summary>
    public required VoterSet StaticVoters { get; init; }

    /// <summary>The names of the controller listeners that use neither TLS nor SASL.</summary>
    public IReadOnlyList<string> PlaintextListeners { get; init; } = [];

    /// <summary>The cluster id. Requests with a different id are rejected.</summary>
    public required string ClusterId { get; init; }

    /// <summary>This controller's advertised endpoints.</summary>
    public required IReadOnlyList<VoterEndpoint> Endpoints { get; init; }

    /// <summary>controller.quorum.election.timeout.ms. A voter without a leader waits between one and two times this value.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>controller.quorum.fetch.timeout.ms: how long a voter waits for a silent leader.</summary>
    public TimeSpan FetchTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>controller.quorum.election.backoff.max.ms: the maximum backoff after consecutive lost elections.</summary>
    public TimeSpan ElectionBackoffMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>controller.quorum.request.timeout.ms: the timeout for requests to other replicas.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>controller.quorum.retry.backoff.ms: the backoff after a failed request.</summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>controller.quorum.bootstrap.servers: endpoints used to discover the leader, in addition to the voters.</summary>
    public IReadOnlyList<VoterEndpoint> BootstrapServers { get; init; } = [];

    /// <summary>Sends requests to other replicas.</summary>
    public required IRaftNetwork Network { get; init; }

    /// <summary>Adds jitter to election timeouts, so that voters do not start elections simultaneously.</summary>
    public required Random Random { get; init; }

    /// <summary>metadata.max.retention.bytes: the total size of the log and snapshots above which old ones are deleted; -1 for no limit.</summary>
    public long RetentionMaxBytes { get; init; } = 100L * 1024 * 1024;

    /// <summary>metadata.max.retention.ms: the age after which a snapshot is deleted if a newer one exists; -1 for no limit.</summary>
    public long RetentionMaxMs { get; init; } = 604_800_000;

    /// <summary>How often retention is checked.</summary>
    public TimeSpan CleaningInterval { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>False when the owner drains the driver's loop itself, as simulations do.</summary>
    public bool OwnThread { get; init; } = true;

    /// <summary>Whether a request names a different cluster. A request without a cluster id is accepted.</summary>
    internal bool IsOtherCluster(string? clusterId) => clusterId is not null && clusterId != ClusterId;
}
