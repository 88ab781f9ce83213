using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Consumer;

internal static partial class ConsumerGroupLogMessages
{
    [LoggerMessage(141, LogLevel.Information, "Group {GroupId}: member {MemberId} (instance {InstanceId}) joined using the consumer protocol.")]
    public static partial void ConsumerMemberJoins(this ILogger logger, string groupId, string memberId, string? instanceId);

    [LoggerMessage(142, LogLevel.Information, "Group {GroupId}: removed member {MemberId} ({Why}). Its partitions will be reassigned on the next heartbeats.")]
    public static partial void ConsumerMemberLeaves(this ILogger logger, string groupId, string memberId, string why);

    [LoggerMessage(
        143,
        LogLevel.Information,
        "Group {GroupId}: static member {MemberId} (instance {InstanceId}) left temporarily. It keeps its partitions until its session expires."
    )]
    public static partial void ConsumerMemberPauses(this ILogger logger, string groupId, string memberId, string? instanceId);

    [LoggerMessage(
        144,
        LogLevel.Information,
        "Group {GroupId}: upgraded the classic group with {MemberCount} members to a KIP-848 group. The members keep their partitions and rejoin individually."
    )]
    public static partial void GroupUpgraded(this ILogger logger, string groupId, int memberCount);

    [LoggerMessage(145, LogLevel.Information, "Group {GroupId}: downgraded to a classic group because all {MemberCount} members use the classic protocol.")]
    public static partial void GroupDowngraded(this ILogger logger, string groupId, int memberCount);

    [LoggerMessage(
        146,
        LogLevel.Information,
        "Group {GroupId}: all members use the classic protocol, but group.consumer.migration.policy or group.max.size prevents a downgrade."
    )]
    public static partial void GroupStaysConsumer(this ILogger logger, string groupId);
}
