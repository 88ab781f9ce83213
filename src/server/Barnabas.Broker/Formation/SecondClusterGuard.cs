using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Formation;

/// <summary>
/// Stops a node that has accidentally created a second cluster. This can happen if the original cluster was unreachable when the node formatted a replacement
/// disk. The mistake is detected when the original cluster's leader contacts the node as a voter. So that a peer cannot stop an established cluster, the node
/// is stopped only if this process created the metadata log, the process has run for at most an hour, and no other node has joined. In all other cases, the
/// guard logs a warning. Thread-safe.
/// </summary>
/// <param name="config">The node's configuration.</param>
/// <param name="clusterId">The node's cluster.</param>
/// <param name="isNewAndAlone">Whether this process started the metadata log, and no other node has joined.</param>
/// <param name="disk">Holds the marker that keeps the node from restarting.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed class SecondClusterGuard(BrokerConfig config, string clusterId, Func<bool> isNewAndAlone, IDisk disk, TimeProvider time, ILogger logger)
{
    private const string MarkerName = "barnabas-second-cluster";
    private static readonly TimeSpan GuardPeriod = TimeSpan.FromHours(1);

    private readonly TaskCompletionSource<Exception> _tripped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _started = time.GetTimestamp();
    private int _isReported;

    /// <summary>Completes, with the reason, when the node has to stop.</summary>
    public Task<Exception> Tripped => _tripped.Task.Joined();

    /// <exception cref="ConfigException">The guard stopped an earlier process on these directories.</exception>
    public static void ThrowIfTripped(BrokerConfig config, IDisk disk)
    {
        if (disk.FileExists(MarkerOf(config)))
            throw Failure(config, disk.ReadAllText(MarkerOf(config)).Trim());
    }

    /// <summary>
    /// Checks whether an authorized BeginQuorumEpoch request comes from another cluster in which this node is a voter. A voter directory id in the request
    /// shows that this node was once added to that quorum. A request caused by a mistyped static voter has no directory id and is ignored.
    /// </summary>
    public void Observe(BeginQuorumEpochRequest request)
    {
        if (
            request is not { ClusterId: { } other, Topics: [{ Partitions: [var epoch] }] }
            || other == clusterId
            || request.VoterId != config.NodeId
            || epoch.VoterDirectoryId == Uuid.Zero
            || Interlocked.Exchange(ref _isReported, 1) != 0
        )
            return;
        if (!config.FormatsEmptyDirectories || time.GetElapsedTime(_started) > GuardPeriod || !isNewAndAlone())
        {
            FormationLogMessages.VoterOfOtherCluster(logger, epoch.LeaderId, other, clusterId);
            return;
        }
        try
        {
            disk.WriteAtomically(MarkerOf(config), other + "\n");
        }
        catch (IOException error)
        {
            FormationLogMessages.MarkerNotStored(logger, MarkerOf(config), error.Message);
        }
        _tripped.SetResult(Failure(config, other));
    }

    private static string MarkerOf(BrokerConfig config) => Path.GetFullPath(Path.Combine(config.MetadataLogDir, MarkerName));

    private static ConfigException Failure(BrokerConfig config, string other) =>
        new(
            $"Node {config.NodeId} created a new cluster on empty log directories, but it is a voter of the existing cluster {other}. To rejoin that cluster, "
                + "list its controllers in controller.quorum.bootstrap.servers, and mount the original disk or empty the log directories. "
                + $"To keep the new cluster instead, delete {MarkerOf(config)}."
        );
}
