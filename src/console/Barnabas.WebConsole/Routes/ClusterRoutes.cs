using Barnabas.Protocol.Acls;
using Barnabas.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes for the cluster overview and the data flow graph.</summary>
internal sealed class ClusterRoutes(ConnectWorker? worker)
{
    // The topic that bin/barnabas fms produces to.
    public const string SensorTopic = "sensor-data";

    /// <summary>
    /// Whether the user may see connectors. Connector data does not come from the brokers, so the console checks the same ACL here as on the Connect page.
    /// </summary>
    public static bool MaySeeConnectors(Asked asked, ClusterView picture) => asked.Clients.IsAllowed(picture.Sample.Cluster, AclOperation.DescribeConfigs);

    public async Task<HttpAnswer?> ClusterAsync(Asked asked)
    {
        var picture = await asked.GetViewAsync();
        var now = picture.Cluster();
        var (_, connectors) = await ConnectorsAsync(asked, picture);
        var failed = connectors.Where(connector => connector.HasFailed).Select(connector => new Problem(ProblemKind.ConnectorFailed, connector.Name, null, 1));
        return ApiResults.Json(now with { Problems = [.. now.Problems.Concat(failed).OrderBy(problem => problem.Kind)] }, ConsoleJson.Default.ClusterNow);
    }

    public async Task<HttpAnswer?> FlowAsync(Asked asked)
    {
        var picture = await asked.GetViewAsync();
        var (_, connectors) = await ConnectorsAsync(asked, picture);
        return ApiResults.Json(await asked.Clients.Flow.DrawAsync(picture, connectors, asked.Stop), ConsoleJson.Default.Flow);
    }

    public async Task<HttpAnswer?> ExtrasAsync(Asked asked)
    {
        var picture = await asked.GetViewAsync();
        var (hasConnect, _) = await ConnectorsAsync(asked, picture);
        return ApiResults.Json(new Extras(hasConnect, picture.Sample.Topics.ContainsKey(SensorTopic)), ConsoleJson.Default.Extras);
    }

    private async Task<(bool IsAvailable, IReadOnlyList<FlowConnector> Connectors)> ConnectorsAsync(Asked asked, ClusterView picture) =>
        worker is null || !MaySeeConnectors(asked, picture) ? (false, []) : await worker.ConnectorsAsync(picture.Sample.Cluster.ClusterId, asked.Stop);
}
