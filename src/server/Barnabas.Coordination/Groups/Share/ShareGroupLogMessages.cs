using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Share;

internal static partial class ShareGroupLogMessages
{
    [LoggerMessage(151, LogLevel.Information, "Share group {GroupId}: member {MemberId} joined.")]
    public static partial void ShareMemberJoins(this ILogger logger, string groupId, string memberId);

    [LoggerMessage(152, LogLevel.Information, "Share group {GroupId}: removed member {MemberId} because {Reason}.")]
    public static partial void ShareMemberLeaves(this ILogger logger, string groupId, string memberId, string reason);

    [LoggerMessage(
        153,
        LogLevel.Warning,
        "Share group {GroupId}: failed to initialize share partition state ({Error}: {ErrorMessage}). Retrying on a later heartbeat."
    )]
    public static partial void ShareStateNotBegun(this ILogger logger, string groupId, string error, string? errorMessage);

    [LoggerMessage(
        154,
        LogLevel.Warning,
        "Share group {GroupId}: failed to record the result of share partition initialization. Retrying on a later heartbeat."
    )]
    public static partial void ShareStateNotNoted(this ILogger logger, Exception exception, string groupId);
}
