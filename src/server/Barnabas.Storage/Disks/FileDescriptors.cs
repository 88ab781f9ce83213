using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disks;

/// <summary>
/// Keeps open files within the descriptor limit of the process by closing those that were not used recently; they reopen on demand. A few spare
/// descriptors let files open even when connections have taken all others. Thread-safe.
/// </summary>
/// <param name="maxOpenFiles">The number of files that may hold a descriptor.</param>
internal sealed class FileDescriptors(int maxOpenFiles)
{
    private const int SpareCount = 16;

    private readonly Lock _lock = new();
    private readonly LinkedList<PhysicalDiskFile> _open = [];
    private readonly Stack<SafeFileHandle> _spares = [];
    private volatile int _missingSpares;

    /// <summary>The process-wide instance. It leaves half of the process's file descriptor limit for sockets and the .NET runtime.</summary>
    public static FileDescriptors Shared { get; } = CreateShared();

    /// <summary>The number of files that hold a descriptor.</summary>
    public int OpenCount
    {
        get
        {
            lock (_lock)
                return _open.Count;
        }
    }

    /// <summary>
    /// Runs an operation that opens a file descriptor. While the process is out of descriptors, closes other descriptors and retries the operation.
    /// </summary>
    public T Acquire<T>(Func<T> open)
    {
        while (true)
        {
            try
            {
                return open();
            }
            catch (IOException e) when (e.IsOutOfFileDescriptors())
            {
                if (!TryRelease())
                    throw;
            }
        }
    }

    /// <summary>Tracks a file that has opened its descriptor.</summary>
    public void Add(LinkedListNode<PhysicalDiskFile> file)
    {
        lock (_lock)
        {
            if (file.List is not null)
                return;
            if (_open.Count >= maxOpenFiles)
                TryEvict();
            _open.AddLast(file);
        }
    }

    /// <summary>Stops tracking a file that has closed its descriptor.</summary>
    public void Remove(LinkedListNode<PhysicalDiskFile> file)
    {
        lock (_lock)
        {
            if (file.List is not null)
                _open.Remove(file);
        }

        RefillSpares();
    }

    /// <summary>
    /// Replenishes the reserve of spare file descriptors. Called after an operation closes its descriptor, so that a new connection does not take the freed
    /// descriptor first.
    /// </summary>
    public void RefillSpares()
    {
        if (_missingSpares == 0)
            return;
        lock (_lock)
        {
            while (_missingSpares > 0 && UnixFiles.TryOpenNullDevice() is { } spare)
            {
                _spares.Push(spare);
                _missingSpares--;
            }
        }
    }

    private static FileDescriptors CreateShared()
    {
        if (UnixFiles.OpenFileLimit() is not { } limit)
            return new FileDescriptors(int.MaxValue);
        var shared = new FileDescriptors(limit / 2) { _missingSpares = SpareCount };
        shared.RefillSpares();
        return shared;
    }

    private bool TryRelease()
    {
        lock (_lock)
        {
            if (!_spares.TryPop(out var spare))
                return TryEvict();
            spare.Dispose();
            _missingSpares++;
            return true;
        }
    }

    // Second-chance eviction: a file that was used since the last pass moves to the back.
    private bool TryEvict()
    {
        for (var chances = _open.Count; _open.First is { } oldest; chances--)
        {
            _open.RemoveFirst();
            if (chances == 0 || !oldest.Value.ResetUsed())
            {
                oldest.Value.CloseDescriptor();
                return true;
            }

            _open.AddLast(oldest);
        }

        return false;
    }
}
