using System.Collections.Concurrent;
using System.Text;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Configuration;
using Barnabas.Server;
using Barnabas.Server.Processes;
using Barnabas.Transport;

namespace Barnabas.Cli.Framework;

/// <summary>The execution environment of a command. Its writers are flushed when the command completes.</summary>
internal sealed class VerbContext : HostContext
{
    private readonly ConcurrentDictionary<string, bool> _hints = new();

    /// <summary>The standard input.</summary>
    public required Stream Input { get; init; }

    /// <summary>The stream underlying <see cref="HostContext.Out"/>. Flush <see cref="HostContext.Out"/> before writing to it.</summary>
    public required Stream OutputStream { get; init; }

    /// <summary>The command that runs this program from the current directory.</summary>
    public string Program
    {
        get
        {
            if (SearchPath.Find("barnabas").Contains(Path.GetFullPath(Launcher)))
                return "barnabas";
            var near = Path.GetRelativePath(Environment.CurrentDirectory, Launcher);
            return near.StartsWith("..", StringComparison.Ordinal) ? Launcher : near;
        }
    }

    /// <summary>The path of the client tools' <see cref="ConnectionFile"/>, or null.</summary>
    public string? ConnectionFilePath { get; init; }

    /// <summary>Receives rows instead of <see cref="HostContext.Out"/> if <c>--json</c> was specified; otherwise null.</summary>
    public JsonListing? Listing { get; set; }

    /// <summary>The transport for a localhost node, or null to use the default transport.</summary>
    public LocalNode? Node { get; set; }

    /// <summary>The time after which a client reports a pending connection or call, or null if it does not.</summary>
    public TimeSpan? StallWarningDelay { get; init; }

    /// <summary>Prints a hint on standard error, once per command. Thread-safe.</summary>
    public void WriteHint(string? hint)
    {
        if (hint is not null && _hints.TryAdd(hint, true))
            Error.WriteLine(Hints.Line(hint));
    }

    public void SuppressHint(string hint) => _hints[hint] = true;

    /// <summary>Prints the hint for an error that the command has printed.</summary>
    public void WriteHintFor(Exception error)
    {
        if (((error as VerbException)?.Hint ?? Hints.For(error)) is not { } hint)
            return;
        Out.Flush();
        WriteHint(hint);
    }

    /// <summary>The context of this process.</summary>
    public static VerbContext OfProcess(CancellationToken stop)
    {
        // It lives as long as the process.
        var exiting = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var output = InterruptibleOutput.OfOutput(StandardOutput.Open(), exiting.Token);
        var error = InterruptibleOutput.OfError(Console.OpenStandardError(), exiting.Token);
        // The launcher scripts set BARNABAS_HOME. A .NET tool has no distribution directory and logs under the working directory.
        var (home, launcher, logs) = Environment.GetEnvironmentVariable("BARNABAS_HOME") is { Length: > 0 } distribution
            ? (distribution, (string?)null, distribution)
            : (AppContext.BaseDirectory, Environment.ProcessPath, Environment.CurrentDirectory);
        return new VerbContext
        {
            Input = Console.OpenStandardInput(),
            OutputStream = output,
            Out = new StreamWriter(output, new UTF8Encoding(false), 16 * 1024),
            // The node's logger and the command write from different threads.
            Error = TextWriter.Synchronized(new StreamWriter(error, new UTF8Encoding(false), 1024) { AutoFlush = true }),
            Home = home,
            Launcher = launcher!,
            LogDirectory = Environment.GetEnvironmentVariable("LOG_DIR") ?? Path.Combine(logs, "logs"),
            IsTerminal = !Console.IsOutputRedirected && Environment.GetEnvironmentVariable("TERM") is not "dumb",
            ConnectionFilePath = Environment.GetEnvironmentVariable(ConnectionFile.Variable) is { Length: > 0 } file ? file : null,
            Stop = stop,
            BeginExit = exiting.Cancel,
            StallWarningDelay = TimeSpan.FromSeconds(3.5),
        };
    }
}
