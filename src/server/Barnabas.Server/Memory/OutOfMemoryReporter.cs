using System.Runtime.ExceptionServices;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Server.Memory;

/// <summary>
/// Observes every failed allocation, whichever code handles the exception. If only a large one has failed, its request or job fails, and a timer thread logs
/// that. If the heap is exhausted, any code can fail, including exception handlers, timers and the scheduling of continuations. A server could then hang while
/// it reports ready, so the process exits. Thread-safe.
/// </summary>
internal sealed class OutOfMemoryReporter : IDisposable
{
    private const string Exhausted = "The process ran out of memory.";
    private const int MinFreeBytes = 256 * 1024;
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    [ThreadStatic]
    private static bool t_isProbing;

    private readonly ILogger _logger;
    private readonly ITimer _timer;
    private int _failures;

    public OutOfMemoryReporter(TimeProvider time, ILogger logger)
    {
        _logger = logger;
        _timer = time.CreateTimer(static self => ((OutOfMemoryReporter)self!).Report(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        AppDomain.CurrentDomain.FirstChanceException += OnException;
        AppDomain.CurrentDomain.UnhandledException += OnUnhandled;
    }

    /// <summary>Creates a reporter, and makes fatal errors end the process with one line in a log file and on standard error.</summary>
    /// <param name="logFile">The file, or an empty string if the process has none.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The logger for failures that the process survives.</param>
    public static OutOfMemoryReporter Install(string logFile, TimeProvider time, ILogger logger)
    {
        FatalExit.Install(logFile);
        return new(time, logger);
    }

    public void Dispose()
    {
        AppDomain.CurrentDomain.FirstChanceException -= OnException;
        AppDomain.CurrentDomain.UnhandledException -= OnUnhandled;
        _timer.Dispose();
    }

    private static void OnUnhandled(object sender, UnhandledExceptionEventArgs thrown)
    {
        if (thrown.ExceptionObject is Exception error && error.GetBaseException() is OutOfMemoryException cause)
            FatalError.Exit(Exhausted, cause);
    }

    private void OnException(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (thrown.Exception is not OutOfMemoryException || t_isProbing)
            return;
        if (IsHeapExhausted())
            FatalError.Exit(Exhausted, thrown.Exception);
        if (Interlocked.Increment(ref _failures) == 1)
            _timer.Change(Delay, Timeout.InfiniteTimeSpan);
    }

    private static bool IsHeapExhausted()
    {
        try
        {
            t_isProbing = true;
            GC.KeepAlive(GC.AllocateUninitializedArray<byte>(MinFreeBytes));
            return false;
        }
        catch (OutOfMemoryException)
        {
            return true;
        }
        finally
        {
            t_isProbing = false;
        }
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
