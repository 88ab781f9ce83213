using Barnabas.Coordination.Groups.Consumer.Assignors;

namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>The broker configuration for KIP-848 groups. Durations are in milliseconds. Some settings can be overridden per group.</summary>
public sealed record ConsumerGroupConfig
{
    /// <summary>group.consumer.session.timeout.ms. Overridden by the group config <c>consumer.session.timeout.ms</c>.</summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>group.consumer.heartbeat.interval.ms. Overridden by the group config <c>consumer.heartbeat.interval.ms</c>.</summary>
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>
    /// group.consumer.assignment.interval.ms: the minimum time between target assignments. Overridden by the group config
    /// <c>consumer.assignment.interval.ms</c>.
    /// </summary>
    public int AssignmentIntervalMs { get; init; } = 1_000;

    /// <summary>group.consumer.migration.policy.</summary>
    public ConsumerGroupMigrationPolicy MigrationPolicy { get; init; } = ConsumerGroupMigrationPolicy.Bidirectional;

    /// <summary>group.consumer.max.size: the maximum number of members in a group.</summary>
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary>group.consumer.assignors by name; the first is the default.</summary>
    /// <exception cref="ArgumentException">An assignor name is unknown.</exception>
    public IReadOnlyList<string> AssignorNames
    {
        init =>
            Assignors = [
                .. value.Select(name =>
                    Array.Find(Known, assignor => assignor.Name == name)
                    ?? throw new ArgumentException(
                        $"Invalid value {name} for configuration group.consumer.assignors: "
                            + $"the supported assignors are {string.Join(" and ", Known.Select(assignor => assignor.Name))}."
                    )
                ),
            ];
    }

    internal IReadOnlyList<IConsumerGroupPartitionAssignor> Assignors { get; private init; } = Known;

    private static IConsumerGroupPartitionAssignor[] Known { get; } = [new UniformAssignor(), new RangeAssignor()];

    internal IConsumerGroupPartitionAssignor? FindAssignor(string name)
    {
        foreach (var assignor in Assignors)
            if (assignor.Name == name)
                return assignor;
        return null;
    }
}
