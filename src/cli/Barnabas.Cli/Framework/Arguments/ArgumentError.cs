namespace Barnabas.Cli.Framework.Arguments;

/// <summary>An argument parsing error, printed after the command's usage.</summary>
/// <param name="reason">The error message, without the program name.</param>
/// <param name="page">The full text to print.</param>
internal sealed class ArgumentError(string reason, string page) : UsageException(page, exitCode: 1, toStandardError: true)
{
    public string Reason { get; } = reason;
}
