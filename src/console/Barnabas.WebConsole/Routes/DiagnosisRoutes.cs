using Barnabas.Operations.Diagnostics;
using Barnabas.Protocol.Acls;
using Barnabas.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Diagnostics;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes that run the diagnosis of <c>barnabas explain</c> as the session's user.</summary>
internal sealed class DiagnosisRoutes(ConnectRoutes connect)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private delegate Task<DiagnosisSnapshot> Read(DiagnosisReader reader, TimeSpan window, CancellationToken stop);

    public static async Task<HttpAnswer?> GroupAsync(RouteContext context) =>
        context["group"] is var group && (await context.GetViewAsync()).Sample.Groups.ContainsKey(group)
            ? await RespondAsync(context, "group:" + group, (reader, window, stop) => reader.ReadGroupAsync(group, window, stop))
            : null;

    public static async Task<HttpAnswer?> TopicAsync(RouteContext context) =>
        context["topic"] is var topic && (await context.GetViewAsync()).Sample.Topics.ContainsKey(topic)
            ? await RespondAsync(context, "topic:" + topic, (reader, window, stop) => reader.ReadTopicAsync(topic, window, stop))
            : null;

    public Task<HttpAnswer?> ConnectorAsync(RouteContext context) => connect.WithWorkerAsync(context, worker =>
        {
            var name = context["connector"];
            return RespondAsync(context, "connector:" + name, (reader, window, stop) =>
                reader.ReadConnectorAsync(name, token => ReadStateAsync(worker, name, token), window, stop)
            );
        });

    /// <summary>Whether ACLs may hide offsets of a group from the user. If the coordinator does not report that, only an administrator sees all.</summary>
    public static async Task<bool> MayHideOffsetsAsync(RouteContext context, ClusterView view, string group)
    {
        var states = await new GroupReader(context.Clients.Admin.Cluster, RequestTimeout, _ => { }).ReadAsync(group, isFirst: false, context.Stop);
        return states.GetValueOrDefault(group) is not { } state
            || ((state.OtherType == "share" ? null : state.HasHiddenOffsets) ?? !context.Clients.IsAllowed(view.Sample.Cluster, AclOperation.Alter));
    }

    private static async Task<ConnectorState?> ReadStateAsync(ConnectWorker worker, string name, CancellationToken stop)
    {
        if (await worker.ReadConnectorAsync(name, stop) is not { } connector)
            return null;
        // The diagnosis quotes the status. Of the configuration, it uses only the topics and the group, which must not be masked.
        var config = connector["info"]!["config"]?.DeepClone();
        await worker.MaskAsync(name, connector, stop);
        return ConnectorState.Parse(connector["status"]!, config);
    }

    private static async Task<HttpAnswer> RespondAsync(RouteContext context, string subject, Read read)
    {
        var reader = new DiagnosisReader(context.Clients.Admin, context.Clients.Time, RequestTimeout);
        var (diagnosis, isObserved, at) = await context.Clients.Diagnoses.GetAsync(
            subject,
            async (window, stop) => Diagnoser.Diagnose(await read(reader, window, stop)),
            context.Stop
        );
        var findings = diagnosis.Findings.ToLookup(finding => finding.Cause.Kind == CauseKind.Fault);
        var report = new DiagnosisReport(
            [.. diagnosis.Gaps.Where(gap => gap.Cause.IsUnread).Select(ToRow)],
            [.. findings[true].Select(ToRow)],
            [.. findings[false].Select(ToRow)],
            [.. diagnosis.Gaps.Where(gap => !gap.Cause.IsUnread).Select(ToRow)],
            isObserved,
            at
        );
        return ApiResults.Json(report, ConsoleJson.Default.DiagnosisReport);

        DiagnosisRow ToRow(Explanation one) => Remedies.ToRow(one, context.IsKorean);
    }
}
