using System.Globalization;
using Barnabas.Client.Admin;
using Barnabas.Operations.Health;
using Barnabas.Operations.Planning;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Operations.Executing;

/// <summary>The steps of a decommission other than moving replicas. Each is idempotent, and is only reported in a dry run.</summary>
internal sealed class NodeRemoval(ChangeSession session, int id)
{
    // With controller.quorum.auto.join.enable, a removed controller tries to rejoin every one or two seconds.
    private static readonly TimeSpan RejoinWindow = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Excludes the broker from the placement of new partitions (KIP-1066).</summary>
    public async Task CordonAsync()
    {
        if (SkipInDryRun($"cordon broker {id}"))
            return;
        var broker = new ConfigResource(ConfigResourceType.Broker, id.ToString(CultureInfo.InvariantCulture));
        var changes = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>> { [broker] = [new("cordoned.log.dirs", AlterConfigOperation.Set, "*")] };
        var outcomes = await session.Admin.IncrementalAlterConfigsAsync(changes, cancellationToken: session.Stop);
        if (outcomes[broker].Error is { ErrorCode: ErrorCode.InvalidConfig or ErrorCode.InvalidRequest } error)
        {
            session.Report.Add(new(Severity.Warning, "not-cordoned", $"Failed to cordon broker {id}: {error.Message}", "Its new replicas will be moved too."));
            return;
        }
        if (outcomes[broker].Error is { ErrorCode: ErrorCode.ClusterAuthorizationFailed })
            throw new OperationException($"Failed to cordon broker {id}. The principal needs AlterConfigs on the cluster.");
        outcomes.ThrowIfAnyFailed();
        session.Report.AddStep($"Cordoned broker {id}.");
    }

    /// <summary>Cancels the reassignments that copy to a lost broker, because they can never complete.</summary>
    public async Task CancelIncomingMovesAsync(ClusterState cluster)
    {
        var incoming = DecommissionPlanner.FindCancellations(cluster, id).ToDictionary(partition => partition.Id, IReadOnlyList<int>? (_) => null);
        var subject = $"the reassignments to broker {id}: {Summaries.Of(incoming.Keys)}";
        if (incoming.Count == 0 || SkipInDryRun($"cancel {subject}"))
            return;
        foreach (var (partition, outcome) in await session.Admin.AlterPartitionReassignmentsAsync(incoming, cancellationToken: session.Stop))
        {
            if (outcome.Error is { ErrorCode: not (ErrorCode.NoReassignmentInProgress or ErrorCode.UnknownTopicOrPartition) } error)
                throw new OperationException($"Failed to cancel the reassignment of {partition}: {error.Message}");
        }
        session.Report.AddStep($"Cancelled {subject}.");
    }

    /// <returns>Whether this call removed a registration.</returns>
    public async Task<bool> UnregisterAsync()
    {
        if (SkipInDryRun($"unregister broker {id}"))
            return false;
        try
        {
            await session.Admin.UnregisterBrokerAsync(id, cancellationToken: session.Stop);
            session.Report.AddStep($"Unregistered broker {id}.");
            return true;
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.BrokerIdNotRegistered)
        {
            return false;
        }
    }

    /// <exception cref="OperationException">The node rejoined the quorum.</exception>
    public async Task RemoveVoterAsync(VoterState voter, bool mayRejoin)
    {
        if (SkipInDryRun($"remove voter {id}"))
            return;
        try
        {
            await session.Admin.RemoveRaftVoterAsync(id, voter.DirectoryId, cancellationToken: session.Stop);
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.VoterNotFound)
        {
            // An active controller resigns when it is removed, so the client may have retried a request that succeeded.
            if (await IsVoterAsync())
                throw;
        }
        session.Report.AddStep($"Removed voter {id}.");
        for (var waited = TimeSpan.Zero; mayRejoin && waited < RejoinWindow; waited += PollInterval)
        {
            await Task.Delay(PollInterval, session.Time, session.Stop);
            if (await IsVoterAsync())
                throw new OperationException(
                    $"Node {id} rejoined the quorum. Stop it if \"barnabas cluster health --can-stop {id}\" succeeds; otherwise restart it with "
                        + "controller.quorum.auto.join.enable=false. Then run this command again."
                );
        }
    }

    private async Task<bool> IsVoterAsync() =>
        (await session.Admin.DescribeMetadataQuorumAsync(cancellationToken: session.Stop)).Voters.Any(voter => voter.ReplicaId == id);

    private bool SkipInDryRun(string action)
    {
        if (session.IsDryRun)
            session.Report.AddStep($"Would {action}.");
        return session.IsDryRun;
    }
}
