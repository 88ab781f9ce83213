using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Formation;

/// <summary>
/// Stops a controller that has formatted itself as the only voter of a new cluster, once its earlier cluster reaches it. Clients of that cluster would write
/// to both. A file keeps the node from starting again, because it would serve them until the next contact. Thread-safe.
/// </summary>
internal sealed class SecondClusterGuard(BrokerConfig config, string clusterId, IDisk disk, Action<Exception> stop, ILogger logger)
{
    private const string FileName = "second-cluster";

    private int _isReported;

    /// <exception cref="ConfigException">An earlier process was stopped by the guard.</exception>
    public static void ThrowIfStopped(BrokerConfig config, IDisk disk)
    {
        if (disk.FileExists(PathOf(config)))
            throw Refusal(config, disk.ReadAllText(PathOf(config)).Trim());
    }

    /// <summary>Handles the announcement of another cluster's leader, which counts this node among its voters.</summary>
    public void OnClaimed(int leaderId, string otherClusterId, bool isOnlyVoter)
    {
        if (Interlocked.Exchange(ref _isReported, 1) != 0)
            return;
        FormationLogMessages.VoterOfOtherCluster(logger, leaderId, otherClusterId, clusterId);
        if (!isOnlyVoter || !config.FormatsEmptyDirectories)
            return;
        try
        {
            disk.WriteAtomically(PathOf(config), otherClusterId + "\n");
        }
        finally
        {
            stop(Refusal(config, otherClusterId));
        }
    }

    private static string PathOf(BrokerConfig config) => Path.Combine(Path.GetFullPath(config.MetadataLogDir), FileName);

    private static ConfigException Refusal(BrokerConfig config, string otherClusterId) =>
        new(
            $"This node is a voter of cluster {otherClusterId}, but has created a second cluster, whose records the first one lacks. To rejoin, move its log "
                + "directories aside, mount the original disk if there is one, and list all controllers in controller.quorum.bootstrap.servers. To keep the "
                + $"new cluster, stop the nodes of the first one, and delete {PathOf(config)}"
        );
}
