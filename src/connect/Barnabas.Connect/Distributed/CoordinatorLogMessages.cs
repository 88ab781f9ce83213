using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Distributed;

internal static partial class CoordinatorLogMessages
{
    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Joined group at generation {Generation} with protocol {Protocol}; the leader is {LeaderUrl}. "
            + "This worker runs {Work}; revoked: {Revoked}; next rebalance in {DelayMs} ms (0 for none)."
    )]
    public static partial void Assigned(
        ILogger logger,
        int generation,
        string protocol,
        string leaderUrl,
        ConnectorsAndTasks work,
        ConnectorsAndTasks revoked,
        int delayMs
    );

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Generation {Generation} has no assignment because a member was behind config offset {Offset}. " + "Rejoining."
    )]
    public static partial void ConfigMismatch(ILogger logger, int generation, long offset);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The rebalance of group {Group} failed: {Reason} Rejoining; running tasks continue.")]
    public static partial void RebalanceFailed(ILogger logger, string group, string reason, Exception error);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The coordinator of group {Group} was unreachable for {Limit}, so other workers may take over. " + "Stopping {Work}."
    )]
    public static partial void SessionLost(ILogger logger, string group, TimeSpan limit, ConnectorsAndTasks work);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to read the config topic to its end within worker.sync.timeout.ms ({Limit}). "
            + "Retrying within {BackoffMs} ms; running tasks continue."
    )]
    public static partial void SyncTimedOut(ILogger logger, TimeSpan limit, int backoffMs);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Repeatedly failed to read the config topic to its end within worker.sync.timeout.ms ({Limit}). "
            + "Stopping all work and leaving group {Group} for {Pause} (worker.unsync.backoff.ms)."
    )]
    public static partial void Unsynchronized(ILogger logger, string group, TimeSpan limit, TimeSpan pause);

    [LoggerMessage(Level = LogLevel.Information, Message = "Distributed a new session key ({Algorithm}) to all workers.")]
    public static partial void SessionKeyWritten(ILogger logger, string algorithm);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The leader's write was rejected: {Reason}. Reclaiming write privileges if this worker is still the leader."
    )]
    public static partial void LeaderFenced(ILogger logger, string reason);
}
