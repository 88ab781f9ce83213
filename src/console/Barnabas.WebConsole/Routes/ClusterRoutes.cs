using Barnabas.Protocol.Acls;
using Barnabas.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes for the cluster overview and the data flow graph.</summary>
internal sealed class ClusterRoutes(ConnectWorker? worker, bool hasRegistry, Func<IReadOnlyList<string>>? rejectedRequests)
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
        await ConnectorsAsync(context, view);
        return ApiResults.Json(Summarize(context, await context.GetViewAsync()), ConsoleJson.Default.ClusterNow);
    }

    /// <summary>The overview, with the last known problems of the connectors.</summary>
    public ClusterNow Summarize(RouteContext context, ClusterView view)
    {
        var now = view.Cluster();
        var connectors = worker is not null && MaySeeConnectors(context, view) ? worker.Problems : [];
        // These texts name the clients and topics of all users.
        var maySeeWrites = context.Clients.IsAllowed(view.Sample.Cluster, AclOperation.Alter);
        var writes = (maySeeWrites ? rejectedRequests?.Invoke() : null)?.Select(text => new Problem(ProblemKind.Other, text, null, 1)) ?? [];
        return now with
        {
            Problems = [.. now.Problems.Concat(connectors).Concat(writes).OrderBy(problem => problem.Kind)],
            Gaps = context.Clients.Watch.GapsOf(view),
        };
    }

    public static async Task<HttpAnswer?> StatusAsync(RouteContext context) =>
        ApiResults.Json(new DataStatus(context.Clients.Watch.GapsOf(await context.GetViewAsync())), ConsoleJson.Default.DataStatus);

    public async Task<HttpAnswer?> FlowAsync(RouteContext context)
    {
        var view = await context.GetViewAsync();
        var (_, connectors) = await ConnectorsAsync(context, view);
        return ApiResults.Json(await context.Clients.Flow.DrawAsync(view, connectors, context.Stop), ConsoleJson.Default.Flow);
    }

    public async Task<HttpAnswer?> ExtrasAsync(RouteContext context)
    {
        var view = await context.GetViewAsync();
        await ConnectorsAsync(context, view);
        return ApiResults.Json(ExtrasOf(context, view), ConsoleJson.Default.Extras);
    }

    public Extras ExtrasOf(RouteContext context, ClusterView view) =>
        new(worker is { IsAvailable: true } && MaySeeConnectors(context, view), view.Sample.Topics.ContainsKey(SensorTopic))
        {
            HasSchemas = hasRegistry && MaySeeConnectors(context, view),
            HasMirroring = MirrorRoutes.FindIndexes(view.Sample).Any(),
        };

    private async Task<(bool IsAvailable, IReadOnlyList<FlowConnector> Connectors)> ConnectorsAsync(RouteContext context, ClusterView view) =>
        worker is null || !MaySeeConnectors(context, view) ? (false, []) : await worker.ConnectorsAsync(view.Sample.Cluster.ClusterId, context.Stop);
}
