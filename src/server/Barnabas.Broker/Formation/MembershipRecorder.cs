using Barnabas.Broker.Node;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Formation;

/// <summary>
/// Keeps the <see cref="MembershipRecord"/> up to date on a controller that formats its storage automatically. Also logs a warning if, without that record, the
/// controller's configuration would let it create a second cluster. Runs on the metadata loader's thread.
/// </summary>
internal sealed class MembershipRecorder(BrokerConfig config, string clusterId, MetadataNode quorum, IDisk disk, ILogger logger) : IMetadataPublisher
{
    private readonly string? _path = MembershipRecord.PathOf(config);
    private string? _written;
    private bool _isConfigChecked;

    public void OnMetadataUpdate(MetadataDelta delta, MetadataImage image)
    {
        if (delta.Cluster is null && _written is not null)
            return;
        var controllers = OtherControllers(image);
        if (controllers.Count > 0 && !_isConfigChecked)
        {
            _isConfigChecked = true;
            if (config.QuorumBootstrapServers.Count == 1 && QuorumClusterId.Others(config).Count == 0)
                FormationLogMessages.OnlyItselfListed(logger, config.NodeId, string.Join(",", controllers.Select(MembershipRecord.FormatAddress)));
        }
        if (_path is null)
            return;
        var isAlone = controllers.Count == 0 && image.Cluster.Brokers.Keys.All(id => id == config.NodeId);
        var text = isAlone ? "" : new MembershipRecord(_path, clusterId, controllers).ToText();
        if (text != _written)
            Store(_path, text);
        _written = text;
    }

    // A controller registers before it becomes a voter, and a change of the voters alone publishes no image.
    private List<(string Host, int Port)> OtherControllers(MetadataImage image)
    {
        var listener = config.ControllerListenerNames[0];
        var voters = quorum
            .Raft.Describe()
            .VoterNodes.Voters.Values.Where(voter => voter.Key.Id != config.NodeId)
            .SelectMany(voter => voter.Endpoints)
            .Where(endpoint => endpoint.Listener == listener)
            .Select(endpoint => (endpoint.Host, endpoint.Port));
        var registered = image
            .Cluster.Controllers.Values.Where(controller => controller.Id != config.NodeId)
            .SelectMany(controller => controller.Listeners)
            .Where(endpoint => endpoint.Name == listener)
            .Select(endpoint => (endpoint.Host, endpoint.Port));
        return [.. voters.Union(registered)];
    }

    private void Store(string path, string text)
    {
        try
        {
            if (text.Length == 0)
            {
                disk.DeleteFile(path);
                return;
            }
            disk.CreateDurableDirectory(Path.GetDirectoryName(path)!);
            disk.WriteAtomically(path, text);
        }
        catch (IOException error)
        {
            FormationLogMessages.MembershipNotStored(logger, path, error.Message);
        }
    }
}
