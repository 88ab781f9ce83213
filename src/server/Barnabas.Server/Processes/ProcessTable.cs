using System.Diagnostics;

namespace Barnabas.Server.Processes;

/// <summary>Finds nodes in Linux's /proc. This needs nothing from the node, so it also finds earlier versions and nodes with a private /tmp.</summary>
internal static class ProcessTable
{
    private const string HomeVariable = "BARNABAS_HOME=";

    /// <summary>Whether /proc is mounted and shows the PID namespace of this process.</summary>
    public static bool IsAvailable => OperatingSystem.IsLinux() && new FileInfo("/proc/self").LinkTarget == $"{Environment.ProcessId}";

    public static List<RunningNode> Find(Installation installation)
    {
        var found = new List<RunningNode>();
        // A node whose connectors need the .NET runtime runs as "dotnet barnabas.dll start".
        foreach (var process in Process.GetProcessesByName("barnabas").Concat(Process.GetProcessesByName("dotnet")))
        {
            using (process)
            {
                if (process.Id != Environment.ProcessId && Inspect($"/proc/{process.Id}", installation) is { } command)
                    found.Add(new ListedNode(process.Id, command, installation));
            }
        }
        return found;
    }

    /// <summary>Reads the procfs directory of a process.</summary>
    /// <returns>Null if the process is not a node of the installation, or if it exits during the call.</returns>
    internal static NodeCommand? Inspect(string directory, Installation installation)
    {
        try
        {
            var line = ReadStrings(directory, "cmdline");
            var isManaged = line.Length > 2 && Path.GetFileName(line[1]) == "barnabas.dll";
            if (isManaged)
                line = line[1..];
            if (line is not [var program, .. var arguments] || !NodeCommand.StartsNode(arguments) || IsInContainer(directory))
                return null;
            var workingDirectory = ReadLink(directory, "cwd") ?? "/";
            var executable = isManaged ? Path.Combine(workingDirectory, program) : ReadLink(directory, "exe") ?? program;
            // The command line and the environment keep the link through which the node was started. An upgrade may have repointed it since.
            var isOwn = installation.HasExecutable(executable) || installation.HasExecutable(program) || installation.HasDirectory(ReadHome(directory));
            return isOwn ? NodeCommand.Parse(arguments, workingDirectory) : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    // The host sees the processes of its containers, in which the same path is another installation.
    private static bool IsInContainer(string directory) =>
        new FileInfo(Path.Combine(directory, "ns", "pid")).LinkTarget is { } space && space != new FileInfo("/proc/self/ns/pid").LinkTarget;

    private static string[] ReadStrings(string directory, string name) =>
        File.ReadAllText(Path.Combine(directory, name)).Split('\0', StringSplitOptions.RemoveEmptyEntries);

    private static string? ReadHome(string directory) =>
        Array.Find(ReadStrings(directory, "environ"), entry => entry.StartsWith(HomeVariable, StringComparison.Ordinal))?[HomeVariable.Length..];

    // Null if the process belongs to another user.
    private static string? ReadLink(string directory, string name)
    {
        try
        {
            return File.ResolveLinkTarget(Path.Combine(directory, name), returnFinalTarget: false)
                ?.FullName.Replace(" (deleted)", "", StringComparison.Ordinal);
        }
        catch (UnauthorizedAccessException)
        {
            return null;
        }
    }

    private sealed class ListedNode(int processId, NodeCommand command, Installation installation) : RunningNode(processId, command)
    {
        public override bool IsRunning => Inspect($"/proc/{ProcessId}", installation) == Command;

        // The process is inspected again first, because its ID may have been reused since the search.
        public override bool TryStop() => !IsRunning || NativeProcess.Terminate(ProcessId) || !IsRunning;
    }
}
