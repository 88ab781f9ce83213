using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Admin;
using Barnabas.Operations;
using Barnabas.Operations.Executing;
using Barnabas.Operations.Planning;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Maintenance;

/// <summary>Base class for the commands that move replicas. They keep no local state, so an interrupted command is resumed by running it again.</summary>
internal abstract class ChangeVerb : MaintenanceVerb
{
    private const int InterruptedExitCode = 130;

    private readonly Argument _dryRun;
    private readonly Argument _throttle;
    private readonly Argument _ignoreRacks;
    private readonly Argument _belowMinIsr;

    protected ChangeVerb(string command, string description)
        : base(command, description, defaultTimeoutMs: 30_000)
    {
        _dryRun = Parser.Flag("--dry-run", "Print the plan and change nothing.");
        _throttle = Parser.Value(
            "--throttle",
            "The maximum copy rate of each broker, in bytes per second. Unlimited if unset.",
            type: ArgumentType.Long,
            metavar: "RATE"
        );
        _ignoreRacks = Parser.Flag("--disable-rack-aware", "Place replicas without regard to racks.");
        _belowMinIsr = Parser.Flag("--allow-below-min-isr", "Allow fewer in-sync replicas than min.insync.replicas, during or after a move.");
    }

    protected sealed override async Task<int> RunAsync(VerbContext context, ArgumentSet call, AdminClient admin, SnapshotReader snapshots)
    {
        var report = new ChangeReport(context, call.Has(Json), call.Has(_dryRun));
        var session = new ChangeSession(
            admin,
            snapshots,
            report,
            call.Has(_dryRun),
            call.Has(_throttle) ? PositiveValueOf(call, _throttle) : null,
            context.Time,
            context.Stop
        );
        try
        {
            await ChangeAsync(session, call, new PlanOptions(call.Has(_ignoreRacks), MayGoBelowMinIsr: call.Has(_belowMinIsr), Throttle: session.Throttle));
            report.Complete(error: null);
            return 0;
        }
        catch (OperationCanceledException) when (context.Stop.IsCancellationRequested)
        {
            const string message = "Interrupted. Started reassignments continue and keep their throttle. Run the command again to finish and remove it.";
            report.Complete(message);
            throw new VerbException(message, InterruptedExitCode);
        }
        catch (Exception error) when (error is KafkaException or OperationException or (VerbException and not UsageException))
        {
            if (error is KafkaException && !session.IsDryRun && report.Partitions.Count > 0)
                report.Print("Started reassignments continue and keep their throttle. Run the command again to finish and remove it.");
            report.Complete(error.Message);
            throw;
        }
    }

    protected abstract Task ChangeAsync(ChangeSession session, ArgumentSet call, PlanOptions options);
}
