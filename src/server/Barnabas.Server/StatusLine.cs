using Barnabas.Storage;

namespace Barnabas.Server;

/// <summary>
/// A terminal progress line that is updated in place and erased on completion. Not shown for short operations or redirected output. Thread-safe.
/// </summary>
internal sealed class StatusLine(HostContext context) : IStartupProgress
{
    private const string EraseLine = "\e[K";
    private static readonly TimeSpan InitialDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UpdateInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly long _begin = context.Time.GetTimestamp();
    private long _last;
    private bool _isShown;

    /// <summary>Updates the progress text. Updates are rate-limited.</summary>
    public void Show(Func<string> text)
    {
        if (!context.IsTerminal || context.Time.GetElapsedTime(_begin) < InitialDelay)
            return;
        lock (_gate)
        {
            if (_isShown && context.Time.GetElapsedTime(_last) < UpdateInterval)
                return;
            (_last, _isShown) = (context.Time.GetTimestamp(), true);
            // Return to column 0 so that subsequent output overwrites this text.
            Write($"{text()}{EraseLine}\r");
        }
    }

    /// <summary>Erases the line. Call before writing other output and on completion.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            if (_isShown)
                Write(EraseLine);
            _isShown = false;
        }
    }

    void IProgress<LogsLoaded>.Report(LogsLoaded value) => Show(() => $"Loading logs: {value.Loaded:N0} of {value.All:N0}");

    private void Write(string text)
    {
        context.Out.Write(text);
        context.Out.Flush();
    }
}
