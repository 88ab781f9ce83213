using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Membership.ServerSide;

// Reconciles the current assignment with the target: revoke, assign, then acknowledge.
internal sealed partial class ConsumerGroupMembership
{
    private async ValueTask ReconcileAsync(CancellationToken cancellationToken)
    {
        LocalAssignment target,
            current;
        int incarnation;
        lock (_gate)
            (target, current, incarnation) = (_member.Target, _member.Current, _member.Incarnation);
        _topicIds.KeepOnly(target.Partitions.Keys);
        var resolved = Resolve(target, out var assigned);
        // Wait for more topic ids to resolve, unless the resolved part has not been acknowledged yet.
        if (resolved.Count < target.Partitions.Count && current.HasSamePartitions(resolved) && current.LocalEpoch == target.LocalEpoch)
            return;

        await AutoCommitter.CommitBeforeRebalanceAsync(cancellationToken);
        if (!IsStill(incarnation, target))
            return;
        var owned = Assigned();
        var revoked = owned.Except(assigned).ToList();
        var added = assigned.Except(owned).ToList();
        if (revoked.Count > 0)
        {
            var failure = await Revocation.NotifyAsync(Listener, revoked, cancellationToken);
            Replace(owned.Except(revoked));
            // The target is unchanged, so the next poll continues the reconciliation.
            failure?.Throw();
            await Committer.Background.DrainAsync(_context.Stopping.Token);
        }

        lock (_gate)
        {
            // The coordinator may reassign partitions that the latest heartbeat did not report as owned, or may already have. In that case the next poll
            // reconciles the newer target.
            if (_member.Incarnation != incarnation || !_member.Target.Equals(target) || (added.Count > 0 && _isReportingOwnedPartitions))
                return;
            _member.Reconciled(target, resolved);
        }

        ConsumerLogMessages.Assigned(_context.Logger, _group, string.Join(", ", revoked), string.Join(", ", added), assigned.Count);
        Replace(assigned);
        _context.Cluster.Metadata.Pin(TopicsToTrack(assigned));

        try
        {
            if (Listener is { } listener)
                await listener.OnPartitionsAssignedAsync(added, cancellationToken);
        }
        finally
        {
            HeartbeatSoon();
        }
    }

    private Dictionary<Uuid, IReadOnlySet<int>> Resolve(LocalAssignment target, out List<TopicPartition> assigned)
    {
        var resolved = new Dictionary<Uuid, IReadOnlySet<int>>();
        var missing = new List<Uuid>();
        assigned = [];
        foreach (var (topicId, numbers) in target.Partitions)
        {
            if (_topicIds.Find(topicId) is not { } name)
            {
                missing.Add(topicId);
                continue;
            }

            resolved.Add(topicId, numbers);
            foreach (var number in numbers)
                assigned.Add(new TopicPartition(name, number));
        }

        _topicIds.StartLookup(missing);
        return resolved;
    }

    private bool IsStill(int incarnation, LocalAssignment target)
    {
        lock (_gate)
            return _member.Incarnation == incarnation && _member.Target.Equals(target);
    }

    private HashSet<string> TopicsToTrack(List<TopicPartition> assigned)
    {
        lock (_context.Subscription.Gate)
            return [.. _context.Subscription.Topics, .. assigned.Select(static partition => partition.Topic)];
    }
}
