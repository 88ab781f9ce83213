namespace Barnabas.Server.Processes;

/// <summary>
/// A named operating system object through which a node is asked to shut down. Only the node's user or root can open it. Its listener disappears with the
/// process, so unlike a process ID, it never refers to another process.
/// </summary>
internal interface IStopChannel
{
    /// <summary>Whether the process that created the channel is still running.</summary>
    bool HasListener { get; }

    /// <summary>Creates the channel, with this process as its listener.</summary>
    void Create();

    /// <summary>Blocks the listener until a stop is requested.</summary>
    void WaitForRequest();

    /// <summary>Requests a stop. Does nothing if the channel has no listener.</summary>
    void RequestStop();

    /// <summary>Removes the channel. A waiting listener is not woken.</summary>
    void Delete();
}
