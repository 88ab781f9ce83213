using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups.Consumer.Assignors;

/// <summary>Assigns partitions to the members of a KIP-848 group. Implementations are deterministic and have no side effects.</summary>
internal interface IConsumerGroupPartitionAssignor
{
    /// <summary>The assignor name, as used by members and in <c>group.consumer.assignors</c>.</summary>
    string Name { get; }

    /// <summary>Computes the target assignment of every member. A member without partitions gets an empty assignment.</summary>
    /// <param name="members">The members by id.</param>
    /// <param name="partitionCount">The number of partitions of a topic that some member subscribes to.</param>
    Dictionary<string, Assignment> Assign(IReadOnlyDictionary<string, MemberSubscription> members, Func<Uuid, int> partitionCount);
}
