using System.Collections;
using System.Runtime.InteropServices;

namespace Barnabas.Server;

/// <summary>Unix process system calls that .NET does not expose.</summary>
internal static partial class NativeProcess
{
    private const int SigTerm = 15;

    /// <summary>Sends SIGTERM to a process.</summary>
    /// <returns>False if the process does not exist or belongs to another user.</returns>
    public static bool Terminate(int processId) => Kill(processId, SigTerm) == 0;

    /// <summary>Whether a process exists and this user may signal it. Sends no signal.</summary>
    public static bool CanSignal(int processId) => Kill(processId, 0) == 0;

    /// <summary>Replaces the process image with execv, keeping the process id, terminal and environment. Returns only on failure.</summary>
    /// <returns>The OS error message.</returns>
    public static string Exec(string file, IReadOnlyList<string> arguments)
    {
        _ = Execute(file, [.. arguments, null]);
        return Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError());
    }

    /// <summary>Replaces the process image like the other overload, but adds or replaces environment variables.</summary>
    /// <returns>The OS error message.</returns>
    public static string Exec(string file, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> variables)
    {
        var inherited = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Where(entry => !variables.ContainsKey((string)entry.Key));
        string?[] environment = [.. inherited.Select(entry => $"{entry.Key}={entry.Value}"), .. variables.Select(pair => $"{pair.Key}={pair.Value}"), null];
        _ = Execute(file, [.. arguments, null], environment);
        return Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError());
    }

    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string file, string?[] arguments);

    [LibraryImport("libc", EntryPoint = "execve", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string file, string?[] arguments, string?[] environment);

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int Kill(int processId, int signal);
}
