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
    public static bool MaySeeConnectors(RouteContext context, ClusterView view) => context.Clients.IsAllowed(view.Sample.Cluster, AclOperation.DescribeConfigs);

    public async Task<HttpAnswer?> ClusterAsync(RouteContext context)
    {
        var view = await context.GetViewAsync();
        var now = view.Cluster();
        var (_, connectors) = await ConnectorsAsync(context, view);
        var failed = connectors.Where(connector => connector.HasFailed).Select(connector => new Problem(ProblemKind.ConnectorFailed, connector.Name, null, 1));
        return ApiResults.Json(now with { Problems = [.. now.Problems.Concat(failed).OrderBy(problem => problem.Kind)] }, ConsoleJson.Default.ClusterNow);
    }

    public async Task<HttpAnswer?> FlowAsync(RouteContext context)
    {
        var view = await context.GetViewAsync();
        var (_, connectors) = await ConnectorsAsync(context, view);
        return ApiResults.Json(await context.Clients.Flow.DrawAsync(view, connectors, context.Stop), ConsoleJson.Default.Flow);
    }

    public async Task<HttpAnswer?> ExtrasAsync(RouteContext context)
    {
        var view = await context.GetViewAsync();
        var (hasConnect, _) = await ConnectorsAsync(context, view);
        return ApiResults.Json(new Extras(hasConnect, view.Sample.Topics.ContainsKey(SensorTopic)), ConsoleJson.Default.Extras);
    }

    private async Task<(bool IsAvailable, IReadOnlyList<FlowConnector> Connectors)> ConnectorsAsync(RouteContext context, ClusterView view) =>
        worker is null || !MaySeeConnectors(context, view) ? (false, []) : await worker.ConnectorsAsync(view.Sample.Cluster.ClusterId, context.Stop);
}
