namespace Barnabas.Server.Memory;

/// <summary>
/// Returns memory to the OS after a period of load, by running one full GC when the node is idle and its resident size has grown. The GC does not run
/// automatically while the process is idle.
/// </summary>
internal sealed class IdleMemory : IDisposable
{
    /// <summary>The sampling interval.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    // Long enough for the cached log tails to be released.
    private const int IdlePeriods = 3;

    // Heartbeats and idle consumers allocate less than this per period. So do 1,000 records per second, because buffers are pooled.
    private const long IdleBytes = 2 * 1024 * 1024;

    // A GC pause would delay those records, so count them too. The threshold allows for periodic commits by idle consumers.
    private const long IdleRecords = 200;

    // The minimum memory growth that justifies a GC pause.
    private const long TrimThresholdBytes = 8 * 1024 * 1024;

    // Detects work that does not allocate.
    private static readonly TimeSpan IdleProcessorTime = Period / 20;

    private readonly IProcessMemory _memory;
    private readonly long _trimThresholdBytes;
    private readonly Func<long>? _recordsAppended;
    private readonly ITimer _timer;
    private long _allocatedBefore;
    private long _recordsBefore;
    private TimeSpan _processorTimeBefore;
    private long _residentAfterTrim;
    private int _idlePeriods;

    /// <param name="memory">The process.</param>
    /// <param name="time">The clock.</param>
    /// <param name="trimThresholdBytes">The minimum growth since the last collection that justifies another one.</param>
    /// <param name="recordsAppended">Returns the total number of records appended. Null if the process is not a broker.</param>
    public IdleMemory(IProcessMemory memory, TimeProvider time, long trimThresholdBytes = TrimThresholdBytes, Func<long>? recordsAppended = null)
    {
        _memory = memory;
        _trimThresholdBytes = trimThresholdBytes;
        _recordsAppended = recordsAppended;
        _timer = time.CreateTimer(static idle => ((IdleMemory)idle!).TrimIfIdle(), this, Period, Period);
    }

    public void Dispose() => _timer.Dispose();

    private void TrimIfIdle()
    {
        var (allocated, processorTime, records) = (_memory.AllocatedBytes, _memory.ProcessorTime, _recordsAppended?.Invoke() ?? 0);
        var isIdle =
            allocated - _allocatedBefore < IdleBytes && processorTime - _processorTimeBefore < IdleProcessorTime && records - _recordsBefore < IdleRecords;
        _idlePeriods = isIdle ? _idlePeriods + 1 : 0;
        (_allocatedBefore, _processorTimeBefore, _recordsBefore) = (allocated, processorTime, records);
        if (_idlePeriods < IdlePeriods || _memory.ResidentBytes - _residentAfterTrim <= _trimThresholdBytes)
            return;
        _memory.Trim();
        _residentAfterTrim = _memory.ResidentBytes;
    }
}
