using Barnabas.Server;

namespace Barnabas.Cli.Framework;

/// <summary>Fails a command with an exit code and a one-line message on standard error.</summary>
internal class VerbException : HostException
{
    public VerbException(string message, int exitCode = 1)
        : base(message) => ExitCode = exitCode;

    public VerbException(string message, Exception cause)
        : base(message, cause) => ExitCode = 1;

    public int ExitCode { get; }

    /// <summary>The remedy, if the message alone does not determine it.</summary>
    public string? Hint { get; init; }
}

/// <summary>Exits a command by printing its usage, as Kafka's tools do for <c>--help</c> or when run without arguments.</summary>
internal class UsageException(string usage, int exitCode, bool toStandardError) : VerbException(usage, exitCode)
{
    public bool ToStandardError { get; } = toStandardError;
}
