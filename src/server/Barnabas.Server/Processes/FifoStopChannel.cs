namespace Barnabas.Server.Processes;

/// <summary>The stop channel on Linux and macOS: a FIFO, which can be opened for writing only while the node has it open for reading.</summary>
internal sealed class FifoStopChannel(string path) : IStopChannel
{
    private FileStream? _listener;

    public bool HasListener
    {
        get
        {
            using var fifo = SharedDirectoryFiles.TryOpen(path, FileAccess.Write);
            return fifo is { CanSeek: false };
        }
    }

    public void Create() => _listener = SharedDirectoryFiles.CreateFifo(path);

    public void WaitForRequest() => _listener!.ReadByte();

    public void RequestStop()
    {
        using var fifo = SharedDirectoryFiles.TryOpen(path, FileAccess.Write);
        if (fifo is { CanSeek: false })
            fifo.WriteByte((byte)'\n');
    }

    public void Delete() => File.Delete(path);
}
