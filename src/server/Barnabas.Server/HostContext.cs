namespace Barnabas.Server;

/// <summary>The environment of the process that hosts a node.</summary>
internal class HostContext
{
    /// <summary>The standard output.</summary>
    public required TextWriter Out { get; init; }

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

    /// <summary>True if the output is an interactive terminal, which enables colour and progress output.</summary>
    public required bool IsTerminal { get; init; }

    /// <summary>Cancelled when shutdown is requested.</summary>
    public required CancellationToken Stop { get; init; }

    /// <summary>Reports that the process is about to exit. As after <see cref="Stop"/>, writes then wait only briefly for a reader that has stalled.</summary>
    public Action BeginExit { get; init; } = static () => { };

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}
