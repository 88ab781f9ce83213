using System.Diagnostics;
using System.Globalization;

namespace Barnabas.Server;

/// <summary>A running node process.</summary>
/// <param name="ProcessId">The process id.</param>
/// <param name="File">The configuration file, or null.</param>
/// <param name="IsZooKeeper">Whether it was started in place of a ZooKeeper server.</param>
internal sealed record RunningNode(int ProcessId, string? File, bool IsZooKeeper)
{
    /// <summary>The node's name, which is the directory name of its configuration file.</summary>
    public string? Name => Path.GetFileName(Path.GetDirectoryName(File));

    /// <summary>Sends SIGTERM to the node.</summary>
    /// <exception cref="HostException">It belongs to another user.</exception>
    public void Stop()
    {
        if (!NativeProcess.Terminate(ProcessId))
            throw new HostException($"Process {ProcessId.ToString(CultureInfo.InvariantCulture)} cannot be stopped: it belongs to another user");
    }

    /// <summary>Reads the node's configuration file. Returns null if it does not exist.</summary>
    public Dictionary<string, string>? ReadProperties() => File is not null && System.IO.File.Exists(File) ? Configuration.PropertiesFile.Load(File) : null;
}

/// <summary>Finds the running nodes of a distribution in the process list.</summary>
internal static class RunningNodes
{
    private const string ZooKeeperStart = "zookeeper-server-start";

    public static List<RunningNode> Find(HostContext context)
    {
        var found = new List<RunningNode>();
        string[] installationPaths = [Path.Combine(Path.GetFullPath(context.Home), ""), Path.GetFullPath(context.Launcher)];
        // A node whose connectors need the .NET runtime runs as "dotnet barnabas.dll start".
        foreach (var process in Process.GetProcessesByName("barnabas").Concat(Process.GetProcessesByName("dotnet")))
        {
            using (process)
            {
                if (process.Id != Environment.ProcessId && Inspect($"/proc/{process.Id}", process.Id, installationPaths) is { } node)
                    found.Add(node);
            }
        }
        return found;
    }

    /// <summary>Reads the procfs directory of a process.</summary>
    /// <returns>Null if the process is not a node whose executable starts with one of the paths, or if it exits during the call.</returns>
    internal static RunningNode? Inspect(string directory, int id, string[] paths)
    {
        try
        {
            var line = File.ReadAllText(Path.Combine(directory, "cmdline")).Split('\0', StringSplitOptions.RemoveEmptyEntries);
            var isManaged = line.Length > 2 && Path.GetFileName(line[1]) == "barnabas.dll";
            if (isManaged)
                line = line[1..];
            if (line is not [_, "kafka-server-start" or "server-start" or "start" or ZooKeeperStart, ..])
                return null;
            var executable = isManaged ? line[0] : ReadLink(directory, "exe") ?? line[0];
            if (!paths.Any(path => executable.StartsWith(path, StringComparison.Ordinal)))
                return null;
            var file = line.Length > 2 && line[1] != "start" ? Path.Combine(ReadLink(directory, "cwd") ?? "/", line[2]) : null;
            return new RunningNode(id, file, line[1] == ZooKeeperStart);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    // Null if the process belongs to another user.
    private static string? ReadLink(string directory, string name)
    {
        try
        {
            return File.ResolveLinkTarget(Path.Combine(directory, name), returnFinalTarget: false)?.FullName;
        }
        catch (UnauthorizedAccessException)
        {
            return null;
        }
    }
}
