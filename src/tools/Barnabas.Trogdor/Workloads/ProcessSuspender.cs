using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Barnabas.Server.Processes;

namespace Barnabas.Trogdor.Workloads;

/// <summary>Sends SIGSTOP and SIGCONT on Linux. A process resumes when the last fault that suspended it ends, or when the agent dies. Thread-safe.</summary>
internal sealed partial class ProcessSuspender
{
    private const int SigCont = 18;
    private const int SigStop = 19;
    private const int NoSuchProcess = 3;

    // The read fails at end of file, which the kernel delivers however the agent dies. The shell outlives the signals that a terminal sends to the agent's
    // group.
    private const string WatchdogScript = "trap '' HUP INT QUIT TERM TSTP; echo ready; read -r line || kill -s CONT \"$@\"";

    private readonly Lock _gate = new();
    private readonly Dictionary<int, int> _faultCounts = [];

    /// <summary>Suspends all of the processes or none. Disposing the result resumes them.</summary>
    /// <exception cref="InvalidOperationException">A process cannot be signalled.</exception>
    public IDisposable Suspend(IReadOnlyList<int> processIds)
    {
        var suspension = new Suspension(this, processIds, StartWatchdog(processIds));
        lock (_gate)
        {
            foreach (var id in processIds)
                _faultCounts[id] = _faultCounts.GetValueOrDefault(id) + 1;
            foreach (var id in processIds)
            {
                if (Kill(id, SigStop) == 0 || Marshal.GetLastPInvokeError() == NoSuchProcess)
                    continue;
                var reason = Marshal.GetLastPInvokeErrorMessage();
                suspension.Dispose();
                throw new InvalidOperationException($"Failed to stop process {id}: {reason}");
            }
        }

        return suspension;
    }

    private static Process StartWatchdog(IReadOnlyList<int> processIds)
    {
        // In a separate session, it also survives SIGKILL to the agent's process group.
        string[] shell = [.. SearchPath.Find("setsid").Take(1), "/bin/sh", "-c", WatchdogScript, "trogdor-watchdog"];
        var start = new ProcessStartInfo(shell[0], shell.Skip(1).Concat(processIds.Select(id => id.ToString(CultureInfo.InvariantCulture))))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        var watchdog = Process.Start(start)!;
        if (watchdog.StandardOutput.ReadLine() == "ready")
            return watchdog;
        watchdog.Dispose();
        throw new InvalidOperationException("Failed to start the shell that resumes the processes if the agent dies.");
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int Kill(int processId, int signal);

    private void Resume(IReadOnlyList<int> processIds)
    {
        lock (_gate)
            foreach (var id in processIds)
                if (--_faultCounts[id] == 0 && _faultCounts.Remove(id))
                    // This fails only for a process that has exited or that could not be stopped.
                    _ = Kill(id, SigCont);
    }

    private sealed class Suspension(ProcessSuspender owner, IReadOnlyList<int> processIds, Process watchdog) : IDisposable
    {
        public void Dispose()
        {
            owner.Resume(processIds);
            watchdog.Kill();
            watchdog.Dispose();
        }
    }
}
