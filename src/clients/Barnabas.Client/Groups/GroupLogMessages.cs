using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Groups;

internal static partial class GroupLogMessages
{
    [LoggerMessage(109, LogLevel.Information, "(Re-)joining group {Group}: {Reason}.")]
    public static partial void Joining(ILogger logger, string group, string reason);

    [LoggerMessage(110, LogLevel.Information, "Joined group {Group} as {Member}, generation {Generation}, protocol {Protocol}, leader: {IsLeader}.")]
    public static partial void Joined(ILogger logger, string group, string member, int generation, string protocol, bool isLeader);

    [LoggerMessage(111, LogLevel.Information, "Failed to join group {Group}: {Error}. Retrying after a backoff.")]
    public static partial void JoinFailed(ILogger logger, string group, ErrorCode error);

    [LoggerMessage(112, LogLevel.Information, "Heartbeat to group {Group} returned {Error}; {Consequence}.")]
    public static partial void HeartbeatFailed(ILogger logger, string group, ErrorCode error, string consequence);

    [LoggerMessage(116, LogLevel.Debug, "Member {Member} is leaving group {Group}: {Reason}.")]
    public static partial void Leaving(ILogger logger, string member, string group, string reason);

    [LoggerMessage(117, LogLevel.Debug, "Leaving group {Group} failed: {Reason}. The member will be removed when its session expires.")]
    public static partial void LeaveFailed(ILogger logger, string group, string reason);

    [LoggerMessage(
        118,
        LogLevel.Warning,
        "The coordinator of group {Group} did not respond to a heartbeat within the session timeout. Rediscovering the coordinator."
    )]
    public static partial void SessionExpired(ILogger logger, string group);
}
