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
    private List<TopicPartitionOffset>? _chosen;

    // The argument of an Assign call between Subscribe and the group's first assignment; null outside that period.
    private List<TopicPartitionOffset>? _early;

    public RebalancePhase Phase { get; private set; }

    public int Count { get; private set; }

    public void Join() => _early = [];

    public void Leave() => _early = null;

    /// <summary>Keeps the argument of an Assign call that takes effect with the group's assignment. Returns false if it applies now.</summary>
    public bool TryDefer(List<TopicPartitionOffset> partitions, bool isIncremental)
    {
        if (Phase == RebalancePhase.InAssignedHandler)
            _chosen = isIncremental ? [.. _chosen ?? [], .. partitions] : partitions;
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

    public void EnterHandler(RebalancePhase phase) => Phase = phase;

    /// <summary>Returns the partitions that the handler passed to Assign, or null.</summary>
    public List<TopicPartitionOffset>? ExitHandler()
    {
        (var chosen, _chosen, Phase) = (_chosen, null, RebalancePhase.None);
        return chosen;
    }
}
