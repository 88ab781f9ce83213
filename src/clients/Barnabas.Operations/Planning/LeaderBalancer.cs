using static Barnabas.Operations.Planning.Placement;

namespace Barnabas.Operations.Planning;

/// <summary>
/// Evens out preferred leaders by reordering replica lists, which copies no data. If two brokers share no partition, leadership is passed along a chain of
/// brokers (an augmenting path), so the result is as even as the replica assignment allows.
/// </summary>
internal sealed class LeaderBalancer
{
    private readonly Dictionary<Broker, Leader> _leaders = [];

    // Brokers without a path to a less loaded broker leave this list. Later transfers cannot create such a path.
    private readonly List<Leader> _unsettled;

    private LeaderBalancer(IEnumerable<Partition> partitions)
    {
        // Ordering by partition number interleaves the topics, so that transfers do not all come from one topic.
        foreach (var partition in partitions.Where(partition => partition.Replicas[0].IsTarget).OrderBy(partition => partition.State.Id.Partition))
            Register(partition);
        _unsettled = [.. _leaders.Values];
    }

    /// <summary>Balances each topic and then the total. Changes nothing if the total is already balanced.</summary>
    public static void Balance(List<Partition> partitions)
    {
        if (new LeaderBalancer(partitions).FindPath() is null)
            return;
        foreach (var topic in partitions.GroupBy(partition => partition.Topic).Where(topic => topic.Count() > 1))
            new LeaderBalancer(topic).Run();
        new LeaderBalancer(partitions).Run();
    }

    private void Run()
    {
        while (FindPath() is { } path)
        {
            for (var step = path; step.Previous is { } previous; step = previous)
            {
                var partition = previous.Leader.Transferable[step.Leader].Dequeue();
                previous.Leader.Count--;
                partition.Prefer(step.Leader.Broker);
                Register(partition);
            }
        }
    }

    private Step? FindPath()
    {
        while (_unsettled.MaxBy(leader => leader.Count) is { Count: > 1 } source)
        {
            if (FindPathFrom(source) is { } path)
                return path;
            _unsettled.Remove(source);
        }
        return null;
    }

    /// <summary>Searches breadth-first for a broker whose leader count is at least two below the source's.</summary>
    private static Step? FindPathFrom(Leader source)
    {
        HashSet<Leader> visited = [source];
        var frontier = new Queue<Step>([new Step(source, null)]);
        while (frontier.TryDequeue(out var step))
        {
            if (step.Leader.Successors().MinBy(next => next.Count) is { } least && least.Count < source.Count - 1)
                return new Step(least, step);
            foreach (var next in step.Leader.Successors().Where(visited.Add))
                frontier.Enqueue(new Step(next, step));
        }
        return null;
    }

    private void Register(Partition partition)
    {
        var leader = LeaderOf(partition.Replicas[0]);
        leader.Count++;
        foreach (var follower in partition.Replicas.Skip(1).Where(broker => broker.IsTarget).Select(LeaderOf))
        {
            if (!leader.Transferable.TryGetValue(follower, out var partitions))
                leader.Transferable[follower] = partitions = new();
            partitions.Enqueue(partition);
        }
    }

    private Leader LeaderOf(Broker broker) => _leaders.TryGetValue(broker, out var leader) ? leader : _leaders[broker] = new Leader(broker);

    private sealed record Step(Leader Leader, Step? Previous);

    private sealed class Leader(Broker broker)
    {
        public Broker Broker => broker;

        public int Count { get; set; }

        /// <summary>The partitions that each follower could take over. <see cref="Successors"/> discards those that were already transferred.</summary>
        public Dictionary<Leader, Queue<Partition>> Transferable { get; } = [];

        public IEnumerable<Leader> Successors()
        {
            foreach (var (follower, partitions) in Transferable)
            {
                while (partitions.TryPeek(out var partition) && partition.Replicas[0] != broker)
                    partitions.Dequeue();
                if (partitions.Count > 0)
                    yield return follower;
            }
        }
    }
}
