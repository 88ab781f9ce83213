using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Pages;
using Barnabas.WebConsole.Sessions;
using static Barnabas.WebConsole.Routes.RouteEffect;
using static Barnabas.WebConsole.Routes.RoutePermission;

namespace Barnabas.WebConsole.Routes;

/// <summary>Every route of the console with its permission. Apart from these, only the static files of the pages are served.</summary>
internal static class ConsoleRoutes
{
    public static IReadOnlyList<Route> Create(ConsoleOptions options, PageFolder pages, SessionStore sessions, SessionRoutes session, ConnectWorker? worker)
    {
        var cluster = new ClusterRoutes(worker, options.SchemaRegistry is not null, options.RejectedRequests);
        var page = new PageRoutes(pages, cluster, options);
        var groups = new GroupRoutes(options.LockedRecords);
        var access = new AccessRoutes(sessions);
        var connect = new ConnectRoutes(worker, options.IsReadOnly);
        var connectors = new ConnectorRoutes(connect);
        return
        [
            new("GET", "/", SignedIn, Read, page.PrerenderAsync),
            new("GET", "/topics", SignedIn, Read, page.PrerenderAsync),
            new("GET", "/groups", SignedIn, Read, page.PrerenderAsync),
            new("GET", "/api/session", Public, Read, session.DescribeAsync),
            new("POST", "/api/session", Public, Read, session.SignInAsync),
            new("DELETE", "/api/session", Public, Read, session.SignOutAsync),
            new("GET", "/api/cluster", SignedIn, Read, cluster.ClusterAsync),
            new("GET", "/api/flow", SignedIn, Read, cluster.FlowAsync),
            new("GET", "/api/extras", SignedIn, Read, cluster.ExtrasAsync),
            new("GET", "/api/status", SignedIn, Read, ClusterRoutes.StatusAsync),
            new("GET", "/api/brokers/{broker}", SignedIn, Read, BrokerRoutes.DescribeAsync),
            new("GET", "/api/brokers/{broker}/configs", SignedIn, Read, BrokerRoutes.ConfigsAsync),
            new("GET", "/api/topics", SignedIn, Read, TopicRoutes.ListAsync),
            new("POST", "/api/topics", SignedIn, Write, TopicRoutes.CreateAsync),
            new("GET", "/api/topics/{topic}", SignedIn, Read, TopicRoutes.DescribeAsync),
            new("PATCH", "/api/topics/{topic}", SignedIn, Write, TopicRoutes.ChangeAsync),
            new("DELETE", "/api/topics/{topic}", SignedIn, Write, TopicRoutes.DeleteAsync),
            new("GET", "/api/topics/{topic}/configs", SignedIn, Read, TopicRoutes.ConfigsAsync),
            new("GET", "/api/topics/{topic}/loss", SignedIn, Read, TopicRoutes.EstimateLossAsync),
            new("GET", "/api/topics/{topic}/diagnosis", SignedIn, Read, DiagnosisRoutes.TopicAsync),
            .. RecordRoutes.Create(options),
            new("GET", "/api/groups", SignedIn, Read, GroupRoutes.ListAsync),
            new("GET", "/api/groups/{group}", SignedIn, Read, groups.DescribeAsync),
            new("GET", "/api/groups/{group}/diagnosis", SignedIn, Read, DiagnosisRoutes.GroupAsync),
            new("DELETE", "/api/groups/{group}", SignedIn, Write, GroupRoutes.DeleteAsync),
            new("POST", "/api/groups/{group}/offsets", SignedIn, Write, OffsetRoutes.ResetAsync)
            {
                IsPreview = request => !request.Body.IsEmpty && RouteContext.Read(request, ConsoleJson.Default.GroupReset).IsPreview,
            },
            new("DELETE", "/api/groups/{group}/offsets/{topic}", SignedIn, Write, OffsetRoutes.DeleteAsync),
            new("GET", "/api/mirroring", SignedIn, Read, MirrorRoutes.ListAsync),
            new("GET", "/api/mirroring/{index}", SignedIn, Read, MirrorRoutes.DescribeAsync),
            new("GET", "/api/access", SignedIn, Read, AccessRoutes.ListAsync),
            new("POST", "/api/access/users", SignedIn, Write, access.PutUserAsync),
            new("DELETE", "/api/access/users/{user}", SignedIn, Write, access.DeleteUserAsync),
            new("POST", "/api/access/acls", SignedIn, Write, access.AddAclAsync),
            new("DELETE", "/api/access/acls", SignedIn, Write, access.DeleteAclAsync),
            new("PUT", "/api/access/quotas", SignedIn, Write, AccessRoutes.SetQuotaAsync),
            new("GET", "/api/connectors", DescribeClusterConfigs, Read, connectors.ListAsync),
            new("GET", "/api/connectors/{connector}", DescribeClusterConfigs, Read, connectors.DescribeAsync),
            new("GET", "/api/connectors/{connector}/diagnosis", DescribeClusterConfigs, Read, new DiagnosisRoutes(connect).ConnectorAsync),
            new("GET", "/api/connect/connector-plugins", DescribeClusterConfigs, Read, connect.ForwardAsync),
            new("GET", "/api/connect/connector-plugins/{plugin}/config", DescribeClusterConfigs, Read, connect.ForwardAsync),
            new("PUT", "/api/connect/connector-plugins/{plugin}/config/validate", AlterClusterConfigs, Read, connect.ValidateAsync),
            new("GET", "/api/connect/connectors", DescribeClusterConfigs, Read, connect.ListAsync),
            new("POST", "/api/connect/connectors", AlterClusterConfigs, Write, connect.CreateAsync),
            new("GET", "/api/connect/connectors/{connector}", DescribeClusterConfigs, Read, connect.ConnectorAsync),
            new("DELETE", "/api/connect/connectors/{connector}", AlterClusterConfigs, Write, connect.ConnectorAsync),
            new("GET", "/api/connect/connectors/{connector}/config", DescribeClusterConfigs, Read, connect.ConfigAsync),
            new("PUT", "/api/connect/connectors/{connector}/config", AlterClusterConfigs, Write, connect.SaveAsync),
            new("PATCH", "/api/connect/connectors/{connector}/config", AlterClusterConfigs, Write, connect.SaveAsync),
            new("GET", "/api/connect/connectors/{connector}/status", DescribeClusterConfigs, Read, connect.ConnectorAsync),
            new("GET", "/api/connect/connectors/{connector}/topics", DescribeClusterConfigs, Read, connect.ForwardAsync),
            new("PUT", "/api/connect/connectors/{connector}/topics/reset", AlterClusterConfigs, Write, connect.ConnectorAsync),
            new("DELETE", "/api/connect/connectors/{connector}/lost", AlterClusterConfigs, Write, connect.ConnectorAsync),
            new("POST", "/api/connect/connectors/{connector}/restart", AlterClusterConfigs, Write, connect.ConnectorAsync),
            new("PUT", "/api/connect/connectors/{connector}/pause", AlterClusterConfigs, Write, connect.ConnectorAsync),
            new("PUT", "/api/connect/connectors/{connector}/resume", AlterClusterConfigs, Write, connect.ConnectorAsync),
            new("PUT", "/api/connect/connectors/{connector}/stop", AlterClusterConfigs, Write, connect.ConnectorAsync),
            new("GET", "/api/connect/connectors/{connector}/tasks", DescribeClusterConfigs, Read, connect.ConnectorAsync),
            new("GET", "/api/connect/connectors/{connector}/tasks-config", DescribeClusterConfigs, Read, connect.TaskConfigsAsync),
            new("GET", "/api/connect/connectors/{connector}/tasks/{task}/status", DescribeClusterConfigs, Read, connect.ConnectorAsync),
            new("POST", "/api/connect/connectors/{connector}/tasks/{task}/restart", AlterClusterConfigs, Write, connect.ConnectorAsync),
            new("GET", "/api/connect/connectors/{connector}/offsets", DescribeClusterConfigs, Read, connect.ConnectorAsync),
            new("PATCH", "/api/connect/connectors/{connector}/offsets", AlterClusterConfigs, Write, connect.AlterOffsetsAsync),
            new("DELETE", "/api/connect/connectors/{connector}/offsets", AlterClusterConfigs, Write, connect.ConnectorAsync),
        ];
    }
}
