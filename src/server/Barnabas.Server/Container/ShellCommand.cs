using System.Diagnostics;

namespace Barnabas.Server.Container;

/// <summary>Runs the shell command in a variable such as <c>HOSTNAME_COMMAND</c>.</summary>
internal static class ShellCommand
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <returns>The trimmed standard output.</returns>
    /// <exception cref="HostException">The command failed, timed out or printed nothing.</exception>
    public static string Run(string variable, string command)
    {
        try
        {
            var result = Process.RunAndCaptureText("bash", ["-c", command], Timeout);
            Console.Error.Write(result.StandardError);
            return result.ExitStatus.ExitCode == 0 && result.StandardOutput.Trim() is { Length: > 0 } value
                ? value
                : throw new HostException($"The command in {variable} failed or printed nothing. Correct it, or use a fixed value instead");
        }
        catch (TimeoutException)
        {
            throw new HostException($"The command in {variable} timed out");
        }
    }
}
