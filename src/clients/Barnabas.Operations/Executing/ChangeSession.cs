using Barnabas.Client.Admin;
using Barnabas.Operations.Planning;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol.Acls;

namespace Barnabas.Operations.Executing;

/// <summary>The connection, options and output of one change of the cluster. The throttle is in bytes per second, or null for none.</summary>
internal sealed record ChangeSession(
    AdminClient Admin,
    SnapshotReader Snapshots,
    IChangeReport Report,
    bool IsDryRun,
    long? Throttle,
    TimeProvider Time,
    CancellationToken Stop
)
{
    public Task<ClusterState> ReadAsync() => Snapshots.ReadAsync(Stop);

    /// <summary>Reads the first snapshot and checks the cluster ACLs, so that a principal that cannot finish leaves no cordon or throttle behind.</summary>
    /// <exception cref="OperationException">The principal lacks an ACL.</exception>
    public async Task<ClusterState> StartAsync()
    {
        var cluster = await ReadAsync();
        if (IsDryRun || cluster.Quorum is null)
            return cluster;
        var allowed = (await Admin.DescribeClusterAsync(includeAuthorizedOperations: true, cancellationToken: Stop)).AuthorizedOperations;
        AclOperation[] needed = Throttle is null ? [AclOperation.Alter] : [AclOperation.Alter, AclOperation.AlterConfigs];
        // The operations are a bit set, or int.MinValue if the broker does not report them.
        if (allowed != int.MinValue && Array.FindAll(needed, operation => (allowed & (1 << (int)operation)) == 0) is { Length: > 0 } missing)
            throw new OperationException($"Cluster authorization failed. The principal needs {string.Join(" and ", missing)} on the cluster.");
        return cluster;
    }

    /// <summary>Reports the plan's findings.</summary>
    /// <exception cref="OperationException">The plan has blockers.</exception>
    public void RequireSafe(ReassignmentPlan plan)
    {
        foreach (var finding in plan.Blockers.Count > 0 ? plan.Blockers : plan.Findings)
            Report.Add(finding);
        if (plan.Blockers.Count > 0)
            throw new OperationException("Cannot continue safely. Correct the critical problems and run the command again.");
    }
}
