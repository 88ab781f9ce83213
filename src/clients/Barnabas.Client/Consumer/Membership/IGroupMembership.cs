using Barnabas.Client.Groups;

namespace Barnabas.Client.Consumer.Membership;

/// <summary>
/// Manages a consumer's group membership with the classic or KIP-848 protocol. Assignment changes and listener calls happen inside the poll; coordinator
/// requests run in the background.
/// </summary>
internal interface IGroupMembership
{
    OffsetCommitter Committer { get; }

    AutoCommitter AutoCommitter { get; }

    PollTimer Polls { get; }

    /// <summary>The current member id and generation (or member epoch).</summary>
    Generation Current { get; }

    /// <summary>The member id and generation of the last assignment, even if the membership has since ended.</summary>
    Generation Latest { get; }

    /// <summary>Whether a rebalance is in progress, so polls should re-check soon.</summary>
    bool IsRebalancing { get; }

    /// <summary>Signals that the subscription changed and must be sent to the coordinator.</summary>
    void SubscriptionChanged();

    /// <summary>Advances the membership as far as possible without waiting for the network, and invokes the listener if needed.</summary>
    ValueTask AdvanceAsync(CancellationToken cancellationToken);

    /// <summary>Revokes all partitions, notifies the listener and leaves the group. Does not throw on broker errors.</summary>
    ValueTask LeaveAsync(string reason, CancellationToken cancellationToken);

    /// <summary>Waits for background tasks during disposal.</summary>
    Task StopAsync();
}
