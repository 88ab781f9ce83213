namespace Barnabas.Server.Processes;

/// <summary>Finds and stops nodes without /proc. Each node writes a <see cref="NodeRecord"/> and listens on an <see cref="IStopChannel"/>.</summary>
/// <param name="directory">The directory of the records. Other users may be able to create files in it.</param>
internal sealed class NodeRegistry(string directory)
{
    private const string Prefix = ".barnabas-";
    private const string Extension = ".node";

    /// <summary>The registry of this machine. It ignores TMPDIR, which can differ between start and stop. macOS deletes old files in /tmp.</summary>
    public static NodeRegistry Default { get; } =
        new(
            OperatingSystem.IsWindows() ? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData), "Barnabas")
            : OperatingSystem.IsMacOS() ? "/var/tmp"
            : "/tmp"
        );

    /// <summary>Registers this process until the result is disposed. The callback runs on a dedicated thread, which lives until the process exits.</summary>
    public IDisposable Register(NodeRecord record, Action onStopRequested)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(directory);
        else
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var entry = new Entry(Path.Combine(directory, $"{Prefix}{Guid.NewGuid():N}{Extension}"));
        // The channel comes first, because a record without a listener is stale.
        entry.Channel.Create();
        try
        {
            using var file = new FileStream(entry.RecordPath, options);
            file.Write(record.Encode());
        }
        catch
        {
            entry.Dispose();
            throw;
        }

        new Thread(Listen) { IsBackground = true, Name = "stop-listener" }.Start();
        return entry;

        void Listen()
        {
            // Listing removes the entries of killed nodes, which would accumulate on a machine that never runs a stop command.
            _ = ListLiveEntries();
            entry.Channel.WaitForRequest();
            if (!entry.IsDisposed)
                onStopRequested();
        }
    }

    /// <summary>Returns the nodes of an installation that this user can stop.</summary>
    public List<RunningNode> Find(Installation installation)
    {
        var found = new List<RunningNode>();
        foreach (var entry in ListLiveEntries())
        {
            SkipIfInaccessible(() =>
            {
                if (entry.Read() is { } record && (installation.HasDirectory(record.Home) || installation.HasDirectory(record.ResolvedHome)))
                    found.Add(new RegisteredNode(record, entry.Channel));
            });
        }
        return found;
    }

    private List<Entry> ListLiveEntries()
    {
        string[] paths = [];
        SkipIfInaccessible(() => paths = Directory.GetFiles(directory, $"{Prefix}*{Extension}"));
        var live = new List<Entry>();
        foreach (var path in paths)
        {
            var entry = new Entry(path);
            SkipIfInaccessible(() =>
            {
                if (entry.Channel.HasListener)
                    live.Add(entry);
                else
                    entry.Dispose();
            });
        }
        return live;
    }

    private static void SkipIfInaccessible(Action access)
    {
        try
        {
            access();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The file belongs to another user, has just been deleted, or was not created by a node.
        }
    }

    private sealed class Entry(string path) : IDisposable
    {
        public string RecordPath { get; } = path;

        public IStopChannel Channel { get; } =
            OperatingSystem.IsWindows() ? new EventStopChannel(Path.GetFileName(path)) : new FifoStopChannel(Path.ChangeExtension(path, ".stop"));

        public bool IsDisposed { get; private set; }

        public NodeRecord? Read()
        {
            using var file = OperatingSystem.IsWindows() ? File.OpenRead(RecordPath) : SharedDirectoryFiles.TryOpen(RecordPath, FileAccess.Read);
            var bytes = new byte[NodeRecord.MaxBytes];
            return file is { CanSeek: true } ? NodeRecord.Decode(bytes.AsSpan(0, file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false))) : null;
        }

        public void Dispose()
        {
            IsDisposed = true;
            SkipIfInaccessible(Channel.Delete);
            SkipIfInaccessible(() => File.Delete(RecordPath));
        }
    }

    private sealed class RegisteredNode(NodeRecord record, IStopChannel channel) : RunningNode(record.ProcessId, record.Command)
    {
        public override bool IsRunning => channel.HasListener;

        public override bool TryStop()
        {
            channel.RequestStop();
            return true;
        }
    }
}
