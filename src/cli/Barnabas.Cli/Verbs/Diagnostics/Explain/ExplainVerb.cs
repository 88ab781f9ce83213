using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Cli.Verbs.Admin.Maintenance;
using Barnabas.Client.Admin;
using Barnabas.Operations.Diagnostics;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Diagnostics.Explain;

/// <summary>barnabas explain: prints why the records of a group, topic or connector do not arrive.</summary>
internal sealed class ExplainVerb : MaintenanceVerb
{
    private const int MaxObserveSeconds = 3600;

    private readonly Argument _subject;
    private readonly Argument _observe;
    private readonly Argument _connect;

    public ExplainVerb()
        : base(
            "explain",
            "Explains why records do not arrive: prints each cause with its evidence and remedy. Changes nothing. Exits with code 1 if it finds a fault, or "
                + "cannot read the subject.",
            defaultTimeoutMs: 10_000
        )
    {
        _subject = Parser.Positional("SUBJECT", "group NAME, topic NAME or connector NAME.", usage: "group|topic|connector NAME");
        _observe = Parser.Value(
            "--observe-seconds",
            "The time for which progress is observed. It should exceed the consumer's commit interval. 0 reports only the current state.",
            defaultValue: $"{DiagnosisReader.DefaultWindow.TotalSeconds}",
            type: ArgumentType.Integer,
            metavar: "S"
        );
        _connect = Connection.AddConnect();
    }

    protected override async Task<int> RunAsync(VerbContext context, ArgumentSet call, AdminClient admin, SnapshotReader snapshots)
    {
        if (call.ValuesOf(_subject) is not [("group" or "topic" or "connector") and var kind, { Length: > 0 } name])
            throw Parser.Error($"expected group NAME, topic NAME or connector NAME, but got '{string.Join(' ', call.ValuesOf(_subject))}'");
        if (call.IntOf(_observe) is < 0 or > MaxObserveSeconds)
            throw Parser.Error($"argument {_observe}: must be between 0 and {MaxObserveSeconds}");
        if (call.Has(_connect) && kind != "connector")
            throw Parser.Error($"argument {_connect}: applies only to a connector");

        var (reader, window) = (new DiagnosisReader(admin, context.Time, RequestTimeout), TimeSpan.FromSeconds(call.IntOf(_observe)));
        if (context.IsTerminal && window > TimeSpan.Zero)
            context.Error.WriteLine($"Observing {kind} {name} for {window.TotalSeconds} s...");
        var snapshot = await (
            kind switch
            {
                "group" => reader.ReadGroupAsync(name, window, context.Stop),
                "topic" => reader.ReadTopicAsync(name, window, context.Stop),
                _ => ReadConnectorAsync(),
            }
        );
        var diagnosis = Diagnoser.Diagnose(snapshot);
        context.Out.WriteLine(call.Has(Json) ? DiagnosisFormat.ToJson(snapshot, diagnosis) : DiagnosisFormat.ToText(snapshot, diagnosis));
        return snapshot.Failures.Count > 0 || diagnosis.Findings.Any(finding => finding.Cause.Kind == CauseKind.Fault) ? 1 : 0;

        async Task<DiagnosisSnapshot> ReadConnectorAsync()
        {
            var named = Connection.ConnectOf(call, _connect, context.Time);
            var (url, tls) = named ?? (new Uri(ConnectionOptions.DefaultConnectUrl), null);
            using var worker = new ConnectorReader(url, tls, RequestTimeout);
            var isOther = false;
            try
            {
                var clusterId = await worker.ReadClusterIdAsync(context.Stop);
                ReadFailure[] failures = [];
                try
                {
                    isOther = clusterId != (await admin.DescribeClusterAsync(timeout: RequestTimeout, cancellationToken: context.Stop)).ClusterId;
                }
                catch (KafkaException error)
                {
                    failures = [new("the cluster", error.ErrorCode, error.Message)];
                }
                if (isOther && named is null)
                    throw new VerbException($"The worker at {ConnectionOptions.DefaultConnectUrl} belongs to another Kafka cluster. {WorkerAdvice.For(null)}");
                var read = await reader.ReadConnectorAsync(name, ReadStateAsync, window, context.Stop);
                return read with { Failures = [.. read.Failures.UnionBy(failures, failure => failure.Part)] };
            }
            catch (VerbException error) when (call.Has(Json))
            {
                var unread = new Diagnosis([], [Cause.Unreadable.With(("part", $"connector {name}"), ("detail", error.Message))], []);
                context.Out.WriteLine(DiagnosisFormat.ToJson(new(SubjectKind.Connector, name), unread));
                throw;
            }

            async Task<ConnectorState?> ReadStateAsync(CancellationToken stop) =>
                await worker.ReadAsync(name, stop) is { } state ? state with { HasOwnCluster = state.HasOwnCluster || isOther } : null;
        }
    }
}
