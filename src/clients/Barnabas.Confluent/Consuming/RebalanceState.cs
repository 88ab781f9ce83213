#nullable enable

namespace Confluent.Kafka;

internal enum RebalancePhase
{
    None,
    InAssignedHandler,
    InRevokedHandler,
}

/// <summary>Decides what an Assign call means in each phase of a group's rebalance. Performs no I/O. Guarded by the consumer's lock.</summary>
internal sealed class RebalanceState
{
    // The argument of an Assign call between Subscribe and the group's first assignment; null outside that period.
    private List<TopicPartitionOffset>? _early;

    public RebalancePhase Phase { get; private set; }

    /// <summary>The partitions that the running assigned handler has passed to Assign, or null.</summary>
    public List<TopicPartitionOffset>? Chosen { get; private set; }

    public int Count { get; private set; }

    public void Join() => _early = [];

    public void Leave() => _early = null;

    /// <summary>Keeps the argument of an Assign call that takes effect with the group's assignment. Returns false if it applies now.</summary>
    public bool TryDefer(List<TopicPartitionOffset> partitions, bool isIncremental)
    {
        if (Phase == RebalancePhase.InAssignedHandler)
            Chosen = isIncremental ? [.. Chosen ?? [], .. partitions] : partitions;
        else if (_early is not null && !isIncremental)
            _early = partitions;
        else
            return false;
        return true;
    }

    /// <summary>Counts an assignment, and returns the offsets of an Assign call that preceded it.</summary>
    public List<TopicPartitionOffset> OnAssigned()
    {
        (var early, _early) = (_early ?? [], null);
        Count++;
        return early;
    }

    /// <summary>Returns the phase to restore. A handler that unsubscribes runs the revoked handler inside itself.</summary>
    public RebalancePhase EnterHandler(RebalancePhase phase)
    {
        (var outer, Phase) = (Phase, phase);
        return outer;
    }

    public void ExitHandler(RebalancePhase outer) => (Phase, Chosen) = (outer, Phase == RebalancePhase.InAssignedHandler ? null : Chosen);
}
