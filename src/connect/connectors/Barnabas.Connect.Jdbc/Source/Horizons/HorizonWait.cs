namespace Barnabas.Connect.Jdbc.Source.Horizons;

/// <summary>Decides when a table whose rows are held back is polled again, and when its status names the transaction. Not thread-safe.</summary>
internal sealed class HorizonWait(TimeSpan pollInterval, TimeProvider time)
{
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ReportThreshold = TimeSpan.FromSeconds(1);

    private string? _blocker;
    private long _since;
    private bool _isEarly;
    private TimeSpan _earlyBackoff;

    /// <summary>The time until the next poll.</summary>
    public TimeSpan Backoff => _isEarly && _earlyBackoff < pollInterval ? _earlyBackoff : pollInterval;

    /// <summary>The text for the status; null unless one transaction has held back rows for a while.</summary>
    public string? Reason { get; private set; }

    /// <summary>Records the <see cref="Horizon.Blocker"/> of a poll.</summary>
    public void Update(string? blocker)
    {
        // A busy table always has a blocker, so only one early poll follows each regular one.
        var isSame = blocker is not null && blocker == _blocker;
        if (!isSame)
            (_blocker, _since) = (blocker, time.GetTimestamp());
        _isEarly = isSame || (blocker is not null && !_isEarly);
        var waited = time.GetElapsedTime(_since);
        _earlyBackoff = waited > FirstBackoff ? waited : FirstBackoff;
        Reason = isSame && waited >= ReportThreshold ? $"Newer rows wait for the end of {blocker}, because it can still commit earlier ones" : null;
    }
}
