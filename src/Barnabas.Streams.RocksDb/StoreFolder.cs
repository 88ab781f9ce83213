using System.Globalization;

namespace Barnabas.Streams;

/// <summary>The folder of one store, locked against other threads and processes, with a file that says how much of the changelog it has.</summary>
internal sealed class StoreFolder : IDisposable
{
    public const string LockName = "lock";

    // A changelog tells that long of rows that were removed (delete.retention.ms): an older store would keep them for ever.
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    // A task goes from one thread to the next, and the one before has yet to close it.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static readonly HashSet<string> InUse = new(StringComparer.Ordinal);

    private readonly string _root;
    private readonly FileStream _lock;

    /// <exception cref="IOException">Somebody else uses it.</exception>
    public StoreFolder(string root)
    {
        _root = Directory.CreateDirectory(root).FullName;
        lock (InUse)
        {
            while (!InUse.Add(_root))
                if (!Monitor.Wait(InUse, Patience)) throw IsUsed(null);
        }
        var file = Path.Combine(_root, LockName);
        try
        {
            _lock = new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (Exception error)
        {
            Release();
            if (error is IOException && File.Exists(file)) throw IsUsed(error);
            throw;
        }
    }

    /// <summary>Where the database is.</summary>
    public string Database => Path.Combine(_root, "rocksdb");

    /// <summary>Where a table file is written before the database takes it.</summary>
    public string NewTable => Path.Combine(_root, "restoring.sst");

    private string CheckpointFile => Path.Combine(_root, "checkpoint");

    /// <summary>Reads the checkpoint and removes it: after a crash nobody knows what the files have. Null where there is none to trust.</summary>
    public long? TakeCheckpoint(DateTimeOffset now)
    {
        var isFresh = File.Exists(CheckpointFile) && File.GetLastWriteTimeUtc(CheckpointFile) >= (now - Lifetime).UtcDateTime;
        var text = isFresh && File.Exists(Path.Combine(Database, "CURRENT")) ? File.ReadAllText(CheckpointFile) : "";
        WriteCheckpoint(null);
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var offset) ? offset : null;
    }

    /// <summary>Writes the checkpoint; null for none. It is flushed, so that no older one comes back after a loss of power.</summary>
    public void WriteCheckpoint(long? offset)
    {
        if (offset is null && new FileInfo(CheckpointFile) is not { Exists: true, Length: > 0 }) return;
        using var file = File.Create(CheckpointFile);
        file.Write(System.Text.Encoding.ASCII.GetBytes(offset?.ToString(CultureInfo.InvariantCulture) ?? ""));
        file.Flush(flushToDisk: true);
    }

    /// <summary>Deletes the checkpoint and the database, which is closed.</summary>
    public void Empty()
    {
        WriteCheckpoint(null);
        if (Directory.Exists(Database)) Directory.Delete(Database, recursive: true);
    }

    public void Dispose()
    {
        _lock.Dispose();
        Release();
    }

    private IOException IsUsed(Exception? cause) => new($"The store in {_root} is in use. Give each instance of an application a folder of its own.", cause);

    private void Release()
    {
        lock (InUse)
        {
            InUse.Remove(_root);
            Monitor.PulseAll(InUse);
        }
    }
}
