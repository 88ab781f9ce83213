using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups.Consumer.Assignors;

/// <summary>The assignor's input for one member.</summary>
/// <param name="InstanceId">group.instance.id, or null.</param>
/// <param name="RackId">client.rack, or null.</param>
/// <param name="TopicIds">The subscribed topics, all of which exist.</param>
/// <param name="Current">The member's current target assignment.</param>
internal sealed record MemberSubscription(string? InstanceId, string? RackId, IReadOnlySet<Uuid> TopicIds, Assignment Current)
{
    /// <summary>Sorts static members first, by instance id, so that their order is stable across restarts. Dynamic members follow, by member id.</summary>
    public static List<string> Order(IReadOnlyDictionary<string, MemberSubscription> members) =>
        [
            .. members
                .OrderBy(member => member.Value.InstanceId is null)
                .ThenBy(member => member.Value.InstanceId ?? member.Key, StringComparer.Ordinal)
                .Select(member => member.Key),
        ];
}
