using Barnabas.Configuration;
using Barnabas.Server.Processes;

namespace Barnabas.Server;

/// <summary>A node process that <see cref="RunningNodes"/> has found.</summary>
internal abstract class RunningNode(int processId, NodeCommand command)
{
    public int ProcessId => processId;

    public NodeCommand Command => command;

    /// <summary>Whether the node was started in place of a ZooKeeper server.</summary>
    public bool IsZooKeeper => command.IsZooKeeper;

    /// <summary>The node's name, which is the directory name of its configuration file.</summary>
    public string? Name => Path.GetFileName(Path.GetDirectoryName(command.File));

    public abstract bool IsRunning { get; }

    /// <summary>Requests a graceful shutdown. Returns false if the node belongs to another user.</summary>
    public abstract bool TryStop();

    /// <summary>Reads the node's configuration file. Returns null if it does not exist or this user cannot read it.</summary>
    public Dictionary<string, string>? ReadProperties()
    {
        try
        {
            // A pipe or device, such as /dev/stdin, has no length, and reading it could block.
            return command.File is { } file && new FileInfo(Installation.Resolve(file)) is { Exists: true, Length: > 0 } ? PropertiesFile.Load(file) : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ConfigException)
        {
            return null;
        }
    }
}
