using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;

namespace Barnabas.Server.Memory;

/// <summary>
/// Logs that the process has run out of memory, whichever code handles the exception. The entry is written later, on a timer thread, because the failing thread
/// may be unable to allocate it. Thread-safe.
/// </summary>
internal sealed class OutOfMemoryReporter : IDisposable
{
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger;
    private readonly ITimer _timer;
    private int _failures;

    public OutOfMemoryReporter(TimeProvider time, ILogger logger)
    {
        _logger = logger;
        _timer = time.CreateTimer(static self => ((OutOfMemoryReporter)self!).Report(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        AppDomain.CurrentDomain.FirstChanceException += OnException;
    }

    public void Dispose()
    {
        AppDomain.CurrentDomain.FirstChanceException -= OnException;
        _timer.Dispose();
    }

    private void OnException(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (thrown.Exception is OutOfMemoryException && Interlocked.Increment(ref _failures) == 1)
            _timer.Change(Delay, Timeout.InfiniteTimeSpan);
    }

    private void Report()
    {
        Volatile.Write(ref _failures, 0);
        try
        {
            ServerLogMessages.OutOfMemory(_logger, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 20);
        }
        catch (OutOfMemoryException)
        {
            // This exception has scheduled the next attempt.
        }
    }
}
