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
        using var process = Process.Start(new ProcessStartInfo("bash", ["-c", command]) { RedirectStandardOutput = true })!;
        var output = process.StandardOutput.ReadToEndAsync();
        if (!output.Wait(Timeout) || !process.WaitForExit(Timeout))
        {
            process.Kill(entireProcessTree: true);
            throw new HostException($"The command in {variable} timed out");
        }
        return process.ExitCode == 0 && output.Result.Trim() is { Length: > 0 } value
            ? value
            : throw new HostException($"The command in {variable} failed or printed nothing. Correct it, or use a fixed value instead");
    }
}
