using System.Runtime;
using System.Runtime.CompilerServices;
using System.Text;

namespace Barnabas.Server.Memory;

/// <summary>
/// Selects server GC for a server on a large machine. The executable defaults to workstation GC, which starts faster and uses less memory, but collects on one
/// thread. The runtime reads the mode before any managed code runs, so the process re-executes itself with <c>DOTNET_gcServer=1</c>. Linux only.
/// </summary>
internal static class ServerGarbageCollector
{
    private const int MinProcessors = 16;
    private const long MinAvailableBytes = 4L * 1024 * 1024 * 1024;
    private const string Variable = "DOTNET_gcServer";

    // Distinguishes the automatic selection from the user's setting.
    private const string SelectedVariable = "BARNABAS_SELECTED_GC";

    /// <summary>Whether to switch to server GC. The user's own setting takes precedence.</summary>
    /// <param name="processors">The processor count, which reflects CPU affinity and a container's CPU limit.</param>
    /// <param name="availableBytes">The heap limit, which reflects a container's memory limit.</param>
    /// <param name="environment">Returns an environment variable.</param>
    public static bool ShouldSelect(int processors, long availableBytes, Func<string, string?> environment) =>
        processors >= MinProcessors
        && availableBytes >= MinAvailableBytes
        && string.IsNullOrEmpty(environment(Variable))
        && string.IsNullOrEmpty(environment("COMPlus_gcServer"));

    /// <summary>Re-executes the process if it should use server GC. Must be called before the process has any other effect.</summary>
    /// <param name="warnings">Receives the reason if the process has to continue with workstation GC.</param>
    public static void Select(Func<TextWriter> warnings)
    {
        if (!OperatingSystem.IsLinux())
            return;
        if (Environment.GetEnvironmentVariable(SelectedVariable) is not null)
        {
            // Child processes make their own selection.
            Environment.SetEnvironmentVariable(Variable, null);
            Environment.SetEnvironmentVariable(SelectedVariable, null);
        }
        else if (
            !GCSettings.IsServerGC
            && ShouldSelect(Environment.ProcessorCount, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, Environment.GetEnvironmentVariable)
        )
        {
            var failure = Restart();
            warnings().WriteLine($"Failed to enable server GC: {failure}. Continuing with workstation GC. To enable it, set {Variable}=1.");
        }
    }

    /// <returns>The reason for the failure. Does not return on success.</returns>
    private static string Restart()
    {
        string[] arguments;
        try
        {
            // Unlike Environment.GetCommandLineArgs, this includes the original program name, by which the stop commands find a node, and the host's arguments.
            arguments = Encoding.UTF8.GetString(File.ReadAllBytes("/proc/self/cmdline")).Split('\0')[..^1];
            DeleteDiagnosticSocket();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error.Message.TrimEnd('.');
        }
        return Environment.ProcessPath is { } executable
            ? NativeProcess.Exec(executable, arguments, new Dictionary<string, string> { [Variable] = "1", [SelectedVariable] = "1" })
            : "the path of the executable is unknown";
    }

    // The .NET runtime names this socket after the process, and cannot create it again after the restart. Tools such as dotnet-trace would fail to connect.
    private static void DeleteDiagnosticSocket()
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
            return;
        // The second part of the name is the process's start time, which is field 22 of this file. Field 2 is in parentheses, and can contain spaces.
        var status = File.ReadAllText("/proc/self/stat");
        var startTime = status[(status.LastIndexOf(')') + 2)..].Split(' ')[22 - 3];
        if (Path.Combine(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-{startTime}-socket") is var path && File.Exists(path))
            File.Delete(path);
    }
}
