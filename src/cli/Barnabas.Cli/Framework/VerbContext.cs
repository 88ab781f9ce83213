using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Cli.Framework;

/// <summary>The execution environment of a command. Its writers are flushed when the command completes.</summary>
internal sealed class VerbContext
{
    /// <summary>The standard input.</summary>
    public required Stream Input { get; init; }

    /// <summary>The standard output.</summary>
    public required TextWriter Out { get; init; }

    /// <summary>The stream underlying <see cref="Out"/>. Flush <see cref="Out"/> before writing to it.</summary>
    public required Stream OutputStream { get; init; }

    /// <summary>The standard error.</summary>
    public required TextWriter Error { get; init; }

    /// <summary>The installation directory.</summary>
    public required string Home { get; init; }

    /// <summary>The directory for application logs.</summary>
    public required string LogDirectory { get; init; }

    /// <summary>The path of the launcher script or executable.</summary>
    public string Launcher
    {
        get => field ?? Path.Combine(Home, "bin", OperatingSystem.IsWindows() ? @"windows\barnabas.bat" : "barnabas");
        init;
    }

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

    /// <summary>True if the output is an interactive terminal, which enables colour and progress output.</summary>
    public required bool IsTerminal { get; init; }

    /// <summary>Cancelled when shutdown is requested.</summary>
    public required CancellationToken Stop { get; init; }

    /// <summary>Receives rows instead of <see cref="Out"/> if <c>--json</c> was specified; otherwise null.</summary>
    public JsonListing? Listing { get; set; }

    /// <summary>The transport for a localhost node, or null to use the default transport.</summary>
    public LocalNode? Node { get; set; }

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The context of this process.</summary>
    public static VerbContext OfProcess(CancellationToken stop)
    {
        var output = OpenOutput();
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
            Error = TextWriter.Synchronized(new StreamWriter(Console.OpenStandardError(), new UTF8Encoding(false), 1024) { AutoFlush = true }),
            Home = home,
            Launcher = launcher!,
            LogDirectory = Environment.GetEnvironmentVariable("LOG_DIR") ?? Path.Combine(logs, "logs"),
            IsTerminal = !Console.IsOutputRedirected && Environment.GetEnvironmentVariable("TERM") is not "dumb",
            Stop = stop,
        };
    }

    /// <summary>
    /// Opens standard output. The console stream ignores a broken pipe, so a streaming tool would never exit; pipes are therefore written directly. Files use
    /// the console stream, which shares its file position with standard error.
    /// </summary>
    private static Stream OpenOutput()
    {
        const int standardOutput = 1;
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected)
            return Console.OpenStandardOutput();
        var pipe = new FileStream(new SafeFileHandle(standardOutput, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        return pipe.CanSeek ? Console.OpenStandardOutput() : pipe;
    }
}
