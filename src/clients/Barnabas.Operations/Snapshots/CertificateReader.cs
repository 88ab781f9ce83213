using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Snapshots;

/// <summary>Reads the certificates of the TLS listeners of all live brokers. Apache Kafka reports none.</summary>
internal sealed class CertificateReader(AdminClient admin, TimeSpan timeout)
{
    /// <exception cref="KafkaException">A broker is unreachable.</exception>
    /// <returns>The certificates of each broker, or null for one that does not report them.</returns>
    public async Task<List<(int Node, List<ListenerCertificate>? Certificates)>> ReadAsync(ClusterState cluster, CancellationToken stop)
    {
        var nodes = (await admin.DescribeClusterAsync(timeout: timeout, cancellationToken: stop)).Nodes.Where(node => cluster.IsLive(node.Id)).ToList();
        var certificates = await Task.WhenAll(nodes.Select(node => ReadAsync(node, stop)));
        return [.. nodes.Select(node => node.Id).Zip(certificates)];
    }

    private async Task<List<ListenerCertificate>?> ReadAsync(Node node, CancellationToken stop)
    {
        try
        {
            return await new Retrier(admin.Cluster).RunAsync("describeCluster", timeout, token => RequestAsync(node, token), stop);
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            return null;
        }
    }

    private async Task<List<ListenerCertificate>?> RequestAsync(Node node, CancellationToken stop)
    {
        var connection = await admin.Cluster.ConnectAsync(node, ConnectionRole.Regular, stop);
        var response = await connection.SendAsync(new DescribeClusterRequest { UnknownTaggedFields = DiagnosticTag.Request(ListenerCertificate.Tag) }, stop);
        return response.ErrorCode == ErrorCode.None ? ListenerCertificate.FromTags(response.UnknownTaggedFields) : throw new KafkaException(response.ErrorCode);
    }
}
