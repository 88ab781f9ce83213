using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Operations;
using Barnabas.Operations.Diagnostics;
using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Admin.Maintenance;

/// <summary>barnabas cluster health: reports problems and their remedies, or whether a node can be stopped.</summary>
internal sealed class HealthVerb : MaintenanceVerb
{
    private readonly Argument _canStop;

    public HealthVerb()
        : base(
            "cluster health",
            "Lists the cluster's problems and their remedies. Exits with code 1 on a warning or a critical problem.",
            defaultTimeoutMs: 10_000
        ) =>
        _canStop = Parser.Value(
            "--can-stop",
            "Check only whether stopping this node is safe. Exits with code 0 if it is.",
            type: ArgumentType.Integer,
            metavar: "ID"
        );

    protected override async Task<int> RunAsync(VerbContext context, ArgumentSet call, AdminClient admin, SnapshotReader snapshots)
    {
        context.SuppressHint(Hints.CheckHealth);
        int? nodeId = call.Has(_canStop) ? call.IntOf(_canStop) : null;
        var (cluster, findings) = nodeId is null ? await CheckAllAsync(snapshots, context.Stop) : await CheckAsync(snapshots, nodeId, context.Stop);
        if (nodeId is null && cluster is not null)
        {
            findings.AddRange(await CheckDeadLetterQueuesAsync(admin, cluster, context.Stop));
            findings.AddRange(await CheckCertificatesAsync(context, admin, cluster));
            // A diagnosis of the consumers would only repeat a critical finding, after more timeouts.
            if (!findings.Exists(finding => finding.Severity == Severity.Critical))
                findings.AddRange(await CheckConsumersAsync(context, admin, cluster));
        }
        findings = Finding.Sort(findings);
        var isGood = findings.TrueForAll(finding => finding.Severity == Severity.Info);
        var tiered = cluster is null || nodeId is not null ? [] : TieredTopic.List(cluster);
        if (call.Has(Json))
        {
            context.Out.WriteLine(ToJson(nodeId, isGood, findings, tiered));
        }
        else
        {
            var lines = findings.ToLookup(finding => finding.IsUnknown, FindingFormat.ToText);
            foreach (var line in lines[true].Concat(TieredTopic.ToText(tiered)).Concat(lines[false]))
                context.Out.WriteLine(line);
            context.Out.WriteLine(
                nodeId is null ? $"{Verdict(findings, isGood)}{Describe(cluster)}." : $"It is {(isGood ? "" : "not ")}safe to stop node {nodeId}."
            );
        }
        return isGood ? 0 : 1;
    }

    private async Task<(ClusterState? Cluster, List<Finding> Findings)> CheckAllAsync(SnapshotReader snapshots, CancellationToken stop)
    {
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var checking = CheckAsync(snapshots, null, reading.Token);
        var path = await ClientPaths.ReadAsync(stop);
        if (ClientPathChecks.IsBlocked(path))
        {
            await reading.CancelAsync();
            await ((Task)checking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return (null, [.. ClientPathChecks.Run(path, null)]);
        }

        var (cluster, findings) = await checking;
        var ofPath = ClientPathChecks.Run(path, cluster).ToList();
        var isExplained = cluster is null && ofPath.Exists(finding => finding.Severity == Severity.Critical);
        return (cluster, isExplained ? ofPath : [.. ofPath, .. findings]);
    }

    private async Task<IEnumerable<Finding>> CheckCertificatesAsync(VerbContext context, AdminClient admin, ClusterState cluster)
    {
        try
        {
            var brokers = await new CertificateReader(admin, RequestTimeout).ReadAsync(cluster, context.Stop);
            var certificates = from broker in brokers from certificate in broker.Certificates ?? [] select (broker.Node, certificate);
            var unsupported = CertificateChecks.Unsupported(brokers.Where(broker => broker.Certificates is null).Select(broker => broker.Node));
            return Finding.Sort([unsupported, .. CertificateChecks.Run([.. certificates], context.Time.GetUtcNow())]);
        }
        catch (KafkaException error)
        {
            return [CertificateChecks.Incomplete(error.Message)];
        }
    }

    private async Task<IEnumerable<Finding>> CheckConsumersAsync(VerbContext context, AdminClient admin, ClusterState cluster)
    {
        using var deadline = new CancellationTokenSource(RequestTimeout, context.Time);
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(context.Stop, deadline.Token);
        List<string> topics = [.. cluster.Partitions.Select(partition => partition.Id.Topic).Distinct()];
        try
        {
            return ConsumerChecks.Run(await new DiagnosisReader(admin, context.Time, RequestTimeout).ReadClusterAsync(topics, reading.Token));
        }
        catch (OperationCanceledException) when (!context.Stop.IsCancellationRequested)
        {
            return [ConsumerChecks.Incomplete("The check exceeded --timeout-ms.")];
        }
    }

    private async Task<IEnumerable<Finding>> CheckDeadLetterQueuesAsync(AdminClient admin, ClusterState cluster, CancellationToken stop)
    {
        try
        {
            return DeadLetterQueueChecks.Run(await new DeadLetterStallReader(admin, RequestTimeout).ReadAsync(cluster, stop));
        }
        catch (KafkaException error)
        {
            return [DeadLetterQueueChecks.Incomplete(error.Message)];
        }
    }

    private static async Task<(ClusterState? Cluster, List<Finding> Findings)> CheckAsync(SnapshotReader snapshots, int? nodeId, CancellationToken stop)
    {
        try
        {
            var cluster = await snapshots.ReadAsync(stop);
            if (nodeId is { } id)
                return (cluster, NodeSafety.CheckStop(cluster, id));
            cluster = await snapshots.AddTierOffsetsAsync(await snapshots.AddCoordinatorsAsync(cluster, stop), stop);
            return (cluster, HealthChecks.Run(cluster));
        }
        catch (KafkaException error)
        {
            const string remedy = "Check that the brokers and a majority of the controllers are running, and check --bootstrap-server and --command-config.";
            return (null, [Finding.Unknown(Severity.Critical, "unreadable", $"Failed to read the cluster's state: {error.Message}", remedy)]);
        }
    }

    private static string Verdict(List<Finding> findings, bool isGood) =>
        isGood ? $"The cluster is healthy{(findings.Exists(finding => finding.IsUnknown) ? " as far as it can be checked" : "")}"
        : findings.Exists(finding => finding is { IsUnknown: false, Severity: > Severity.Info }) ? "The cluster is not healthy"
        : "The cluster's health is unknown";

    private static string Describe(ClusterState? cluster) =>
        cluster is { Quorum: { } quorum }
            ? $": {Summaries.Count(cluster.Brokers.Count, "broker")}, {Summaries.Count(quorum.Voters.Count, "voter")}, "
                + $"{Summaries.Count(cluster.Partitions.Count, "partition")}, active controller {quorum.LeaderId}"
            : "";

    private static string ToJson(int? nodeId, bool isGood, List<Finding> findings, List<TieredTopic> tiered) =>
        JsonText.Of(json =>
        {
            json.WriteStartObject();
            if (nodeId is { } id)
                json.WriteNumber("nodeId", id);
            json.WriteBoolean(nodeId is null ? "healthy" : "canStop", isGood);
            json.WriteBoolean("complete", !findings.Exists(finding => finding.IsUnknown));
            json.WriteFindings(findings);
            if (tiered.Count > 0)
            {
                json.WriteStartArray("tieredTopics");
                tiered.ForEach(topic => topic.Write(json));
                json.WriteEndArray();
            }
            json.WriteEndObject();
        });
}
