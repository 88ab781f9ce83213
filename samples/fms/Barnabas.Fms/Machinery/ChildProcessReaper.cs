using System.Diagnostics;

namespace Barnabas.Fms.Machinery;

/// <summary>
/// Runs a cleanup command if this process exits without disposing the object, such as after kill -9, so that child processes do not outlive it. A shell in a
/// separate session waits for EOF on a pipe. Does nothing if setsid is unavailable.
/// </summary>
internal sealed class ChildProcessReaper : IDisposable
{
    private const string Script = "exec >/dev/null 2>&1; if read -r line; then exit 0; fi; exec \"$@\"";

    private readonly Process? _shell;

    /// <exception cref="FmsException">The shell does not start.</exception>
    public ChildProcessReaper(params IReadOnlyList<string> command)
    {
        if (OperatingSystem.IsWindows() || Commands.Find("setsid") is not { } setsid)
            return;
        var start = new ProcessStartInfo(setsid) { RedirectStandardInput = true };
        foreach (var argument in (string[])["--fork", "sh", "-c", Script, "sh", .. command])
            start.ArgumentList.Add(argument);
        _shell = Commands.Start(start);
    }

    public void Dispose()
    {
        if (_shell is null)
            return;
        try
        {
            _shell.StandardInput.WriteLine("disposed");
            _shell.StandardInput.Close();
        }
        catch (IOException)
        {
            // The shell was already killed, so it cannot run the command.
        }

        _shell.Dispose();
    }
}
