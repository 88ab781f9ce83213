namespace Barnabas.Broker.Node;

/// <summary>
/// Decides when log directory failures must stop the broker. The broker stops if all directories have failed, or if a failure could not be reported to the
/// controller within log.dir.failure.timeout.ms. An unreported failure leaves this broker as the leader of partitions that it cannot serve. Not thread-safe.
/// </summary>
internal sealed class LogDirFailureTracker(int directoryCount, long timeoutMs, TimeProvider time)
{
    private int _reportedCount;
    private long? _unreportedSince;
    private (long? Offset, long Since) _publishing;

    /// <summary>Records that the controller has acknowledged this number of offline directories.</summary>
    public void OnReported(int offlineCount)
    {
        _reportedCount = offlineCount;
        _unreportedSince = null;
    }

    /// <summary>The reason why the broker must stop; null if it may continue.</summary>
    public string? FindReasonToStop(int offlineCount)
    {
        if (offlineCount == directoryCount)
            return "all log directories have failed";
        if (offlineCount == _reportedCount)
            return null;
        _unreportedSince ??= time.GetTimestamp();
        return time.GetElapsedTime(_unreportedSince.Value).TotalMilliseconds < timeoutMs
            ? null
            : $"a failed log directory was not reported to the controller within log.dir.failure.timeout.ms={timeoutMs} "
                + "(the controller is unreachable, or metadata.version is below 3.7-IV2)";
    }

    /// <summary>
    /// Detects that the metadata publisher is blocked on a log directory that has timed out. With a blocked publisher, the broker cannot apply any further
    /// leadership changes.
    /// </summary>
    /// <param name="offset">The offset of the image that is being applied, or null.</param>
    /// <returns>The reason why the broker must stop; null if it may continue.</returns>
    public string? FindBlockedPublisher(long? offset)
    {
        if (offset != _publishing.Offset)
            _publishing = (offset, time.GetTimestamp());
        return offset is null || time.GetElapsedTime(_publishing.Since).TotalMilliseconds < timeoutMs
            ? null
            : $"a hung log directory has blocked a metadata update for log.dir.failure.timeout.ms={timeoutMs}";
    }
}
