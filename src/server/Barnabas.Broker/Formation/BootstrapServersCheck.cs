using Barnabas.Broker.Node;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Formation;

/// <summary>
/// Warns once if a controller that formats automatically lists only itself, although its cluster has other controllers. On a new machine, such a node has no
/// <see cref="FormatRecord"/>, and looks like the first node of a new cluster. Runs on the metadata loader's thread.
/// </summary>
internal sealed class BootstrapServersCheck(BrokerConfig config, ILogger logger) : IMetadataPublisher
{
    private bool _isChecked;

    public void OnMetadataUpdate(MetadataDelta delta, MetadataImage image)
    {
        if (_isChecked || delta.Cluster is null)
            return;
        var others = image
            .Cluster.Controllers.Values.Where(controller => controller.Id != config.NodeId)
            .SelectMany(controller => controller.Listeners)
            .Where(endpoint => endpoint.Name == config.ControllerListenerNames[0])
            .Select(endpoint => HostAndPort.Join(endpoint.Host, endpoint.Port))
            .ToList();
        _isChecked = others.Count > 0;
        if (_isChecked && config.QuorumBootstrapServers.Count == 1 && QuorumClusterId.Others(config).Count == 0)
            FormationLogMessages.OnlyItselfListed(logger, config.NodeId, string.Join(',', others));
    }
}
