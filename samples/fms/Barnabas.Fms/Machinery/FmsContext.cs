using Barnabas.Client;

namespace Barnabas.Fms.Machinery;

/// <summary>The services that the hosting program provides to the demo, the drill and the benchmark.</summary>
public sealed record FmsContext
{
    /// <summary>The <c>barnabas</c> launcher, used to start nodes as child processes.</summary>
    public required string Launcher { get; init; }

    /// <summary>Sends SIGTERM to a process. Returns false if it has already exited.</summary>
    public required Func<int, bool> Terminate { get; init; }

    /// <summary>The clients' clock, random number generator, sockets and loggers.</summary>
    public required ClientEnvironment Environment { get; init; }

    /// <summary>Receives progress messages.</summary>
    public required TextWriter Output { get; init; }

    /// <summary>Whether the output is a terminal.</summary>
    public required bool IsTerminal { get; init; }

    /// <summary>Shows progress on a status line that the next output overwrites; null clears it.</summary>
    public Action<Func<string>?> ShowStatus { get; init; } = static _ => { };

    /// <summary>The clock.</summary>
    public TimeProvider Time => Environment.Time;

    /// <summary>Writes a line and flushes.</summary>
    public async Task WriteLineAsync(string line)
    {
        await Output.WriteLineAsync(line);
        await Output.FlushAsync();
    }
}
