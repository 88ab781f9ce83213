namespace Barnabas.Storage;

/// <summary>
/// A file that holds disk space for the metadata and the coordinators, in case other files fill the volume. It is released in parts, so that a process that
/// keeps writing does not take all of it at once. The last eighth is released only for a write to the metadata log. A reserve that cannot be allocated is not
/// an error. Thread-safe.
/// </summary>
/// <param name="services">The node's storage services.</param>
/// <param name="directory">The directory of the file.</param>
/// <param name="maxBytes">The maximum size of all of the node's reserves.</param>
/// <param name="directoryCount">The number of directories that share that size, because they may be on one volume.</param>
/// <param name="hasMetadataLog">Whether the directory holds the metadata log.</param>
internal sealed class DiskReserve(LogServices services, string directory, long maxBytes, int directoryCount, bool hasMetadataLog)
{
    public const string FileName = ".reserve";

    private const long MaxMarginBytes = 64 * 1024 * 1024;
    private const long MetadataStepBytes = 16 * 1024;

    private readonly Lock _lock = new();
    private readonly string _path = Path.Combine(directory, FileName);
    private long _metadataBytes;
    private bool _wasReleasedForStartup;
    private bool _hasFailed;

    /// <summary>The size of the file.</summary>
    public long Bytes { get; private set; }

    /// <summary>The free space below which a volume is full for clients.</summary>
    public static long MarginOf(DiskSpace space) => Math.Min(space.TotalBytes / 100, MaxMarginBytes);

    /// <summary>Finds the file of the last run. Releases all of it if the volume is full, because a failed write during startup is fatal.</summary>
    public void Open() =>
        Try(() =>
        {
            if (!services.Disk.FileExists(_path))
                return;
            using (var file = services.Disk.Open(_path, DiskFileMode.OpenExisting))
                Bytes = file.Length;
            var space = services.Disk.Space(directory);
            _wasReleasedForStartup = space.UsableBytes < MarginOf(space);
            if (_wasReleasedForStartup || Bytes > TargetOf(space))
                Shrink(0);
        });

    /// <summary>Releases part of the reserve if the volume is almost out of space, and allocates it if there is enough.</summary>
    /// <param name="mayAllocate">False if a quota may be exhausted although the volume has space.</param>
    /// <returns>The space afterwards.</returns>
    /// <exception cref="IOException">The volume cannot be queried.</exception>
    public DiskSpace Adjust(bool mayAllocate = true)
    {
        using var scope = _lock.EnterScope();
        var space = services.Disk.Space(directory);
        var (margin, target) = (MarginOf(space), TargetOf(space));
        _metadataBytes = hasMetadataLog ? target / 8 : 0;
        var restores = _wasReleasedForStartup && space.UsableBytes > 0;
        _wasReleasedForStartup = false;
        if (restores)
            Try(() => Allocate(Math.Min(target, space.UsableBytes / 2)));
        else if (Bytes > 0 && space.UsableBytes < margin / 8)
            Release();
        else if (mayAllocate && Bytes < target && space.UsableBytes - target >= 2 * margin)
            Try(() => Allocate(target));
        else
            return space;
        return services.Disk.Space(directory);
    }

    /// <summary>Releases half of the part that is not kept for the metadata log, or all of that part if little is left.</summary>
    public void Release()
    {
        const long minBytes = 128 * 1024;
        using var scope = _lock.EnterScope();
        if (Bytes - _metadataBytes is > 0 and var spare)
            Try(() => Shrink(_metadataBytes + (spare / 2 < minBytes ? 0 : spare / 2)));
    }

    /// <summary>Releases a few blocks for a write to the metadata log, which the caller retries at once. Returns false if nothing was released.</summary>
    public bool ReleaseForMetadata()
    {
        using var scope = _lock.EnterScope();
        var before = Bytes;
        if (before > 0)
            Try(() => Shrink(Math.Max(0, before - MetadataStepBytes)));
        return Bytes < before;
    }

    private long TargetOf(DiskSpace space) => Math.Min(space.TotalBytes / 100, maxBytes) / directoryCount;

    private void Allocate(long bytes)
    {
        if (Bytes > 0)
            Shrink(0);
        Bytes = services.Disk.TryAllocate(_path, bytes) ? bytes : 0;
    }

    private void Shrink(long bytes)
    {
        if (bytes == 0)
        {
            services.Disk.DeleteFile(_path);
        }
        else
        {
            using var file = services.Disk.Open(_path, DiskFileMode.OpenOrCreate);
            file.SetLength(bytes);
        }

        Bytes = bytes;
    }

    private void Try(Action change)
    {
        try
        {
            change();
        }
        catch (IOException e)
        {
            if (!_hasFailed)
                StorageLogMessages.ReserveFailed(services.Logger, _path, e.Message);
            _hasFailed = true;
        }
    }
}
