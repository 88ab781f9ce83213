using Barnabas.Cli.Framework;
using Barnabas.Client.Admin;
using Barnabas.Operations.Planning;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Cli.Verbs.Admin.Maintenance;

/// <summary>The connection, options and output of one run of a <see cref="ChangeVerb"/>. The throttle is in bytes per second, or null for none.</summary>
internal sealed record ChangeSession(VerbContext Context, AdminClient Admin, SnapshotReader Snapshots, ChangeReport Report, bool IsDryRun, long? Throttle)
{
    public CancellationToken Stop => Context.Stop;

    public Task<ClusterState> ReadAsync() => Snapshots.ReadAsync(Stop);

    /// <summary>Reports the plan's findings.</summary>
    /// <exception cref="VerbException">The plan has blockers.</exception>
    public void RequireSafe(ReassignmentPlan plan)
    {
        foreach (var finding in plan.Blockers.Count > 0 ? plan.Blockers : plan.Findings)
            Report.Add(finding);
        if (plan.Blockers.Count > 0)
            throw new VerbException("Cannot continue safely. Correct the critical problems and run the command again.");
    }
}
