namespace Barnabas.Connect.Mqtt.Sink;

/// <summary>
/// Decides whether a record is the cause of unexplained publish failures, such as lost connections. An outage also causes repeated failures, so a record is
/// skipped only if the server acknowledges probes (other messages) between the failures.
/// </summary>
/// <param name="canSkip">Whether a rejected record is skipped. Otherwise it fails the task, which needs no probes.</param>
internal sealed class PublishFailures(bool canSkip)
{
    private const int FailuresBeforeIsolation = 3;
    private const int RequiredProbes = 2;

    private (string Topic, int Partition, long Offset)? _suspect;
    private int _failures;
    private int _acknowledgedProbes;

    /// <summary>Whether records are published one at a time, so that a failure belongs to one record.</summary>
    public bool IsIsolating { get; private set; }

    /// <summary>Whether a probe must precede the next attempt.</summary>
    public bool NeedsProbe => canSkip && _failures > 0 && IsIsolating;

    /// <summary>Counts a failure of the oldest unacknowledged record. Returns true if the record is considered its cause.</summary>
    public bool Add((string Topic, int Partition, long Offset) record)
    {
        if (IsIsolating && _suspect != record)
            (_suspect, _failures, _acknowledgedProbes) = (record, 0, 0);
        _failures++;
        if (IsIsolating)
            return canSkip ? _acknowledgedProbes >= RequiredProbes : _failures > RequiredProbes;
        if (_failures == FailuresBeforeIsolation)
            (IsIsolating, _failures) = (true, 0);
        return false;
    }

    public void ProbeEnded(bool isAcknowledged) => _acknowledgedProbes = isAcknowledged ? _acknowledgedProbes + 1 : 0;

    /// <summary>
    /// Called when a record is acknowledged or rejected. Resets the failure count, so that this record's failures do not count against the next record.
    /// </summary>
    public void RecordEnded()
    {
        if (IsIsolating)
            (_suspect, _failures, _acknowledgedProbes) = (null, 0, 0);
    }

    public void BatchEnded() => (IsIsolating, _suspect, _failures, _acknowledgedProbes) = (false, null, 0, 0);
}
