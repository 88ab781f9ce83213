using Barnabas.Storage;
using Barnabas.Storage.Simulation;

namespace Barnabas.Testing.Worlds;

/// <summary>
/// The file system of a machine: a root disk, and one disk for each mount point directly below the root. An unmounted disk leaves an empty directory
/// on the root disk. Every operation is a point at which the world's <see cref="JobScheduler"/> can interleave other work.
/// </summary>
internal sealed class NodeDisks : IDisk
{
    private readonly World _world;
    private readonly TimeProvider _time;
    private readonly List<Volume> _volumes = [];

    internal NodeDisks(World world, TimeProvider time, IEnumerable<string> mountPoints)
    {
        _world = world;
        _time = time;
        Root = new SimulatedDisk(world.NewRandom(), time);
        foreach (var mountPoint in mountPoints)
        {
            Root.CreateDurableDirectory(mountPoint);
            _volumes.Add(new Volume(mountPoint, NewDisk(mountPoint)));
        }
    }

    internal SimulatedDisk Root { get; }

    internal IEnumerable<string> MountPoints => _volumes.Select(volume => volume.MountPoint);

    private IEnumerable<SimulatedDisk> All => _volumes.Select(volume => volume.Disk).Prepend(Root);

    /// <summary>Mounts an empty disk in place of the current one.</summary>
    internal void Replace(string mountPoint) => VolumeAt(mountPoint).Disk = NewDisk(mountPoint);

    internal void Unmount(string mountPoint) => VolumeAt(mountPoint).IsMounted = false;

    /// <summary>Mounts the disk again, which hides anything that was written to the mount point in the meantime.</summary>
    internal void Mount(string mountPoint) => VolumeAt(mountPoint).IsMounted = true;

    internal void Crash()
    {
        foreach (var disk in All)
            disk.Crash();
    }

    internal void EndProcess()
    {
        foreach (var disk in All)
            disk.EndProcess();
    }

    public IDiskFile Open(string path, DiskFileMode mode)
    {
        var file = Access(path).Open(path, mode);
        return _world.Jobs is { } jobs ? new InterleavedFile(file, jobs) : file;
    }

    public bool FileExists(string path) => Access(path).FileExists(path);

    public bool DirectoryExists(string path) => Access(path).DirectoryExists(path);

    public void CreateDirectory(string path) => Access(path).CreateDirectory(path);

    public IReadOnlyList<DiskEntry> List(string directory) => Access(directory).List(directory);

    public void Rename(string from, string to) => Access(from).Rename(from, to);

    public bool DeleteFile(string path) => Access(path).DeleteFile(path);

    public void DeleteDirectory(string path) => Access(path).DeleteDirectory(path);

    public void FlushDirectory(string path) => Access(path).FlushDirectory(path);

    public IDisposable? TryLock(string path) => Access(path).TryLock(path);

    public void SetLastModified(string path, long lastModifiedMs) => Access(path).SetLastModified(path, lastModifiedMs);

    public DiskSpace Space(string path) => Access(path).Space(path);

    private SimulatedDisk Access(string path)
    {
        _world.Jobs?.BeforeDiskOperation();
        foreach (var volume in _volumes)
        {
            if (volume.IsMounted && volume.Contains(path))
                return volume.Disk;
        }
        return Root;
    }

    private Volume VolumeAt(string mountPoint) => _volumes.Single(volume => volume.MountPoint == mountPoint);

    private SimulatedDisk NewDisk(string mountPoint)
    {
        var disk = new SimulatedDisk(_world.NewRandom(), _time);
        disk.CreateDurableDirectory(mountPoint);
        return disk;
    }

    private sealed class Volume(string mountPoint, SimulatedDisk disk)
    {
        internal string MountPoint => mountPoint;

        internal SimulatedDisk Disk { get; set; } = disk;

        internal bool IsMounted { get; set; } = true;

        internal bool Contains(string path) =>
            path.StartsWith(mountPoint, StringComparison.Ordinal) && (path.Length == mountPoint.Length || path[mountPoint.Length] == '/');
    }

    private sealed class InterleavedFile(IDiskFile file, JobScheduler jobs) : IDiskFile
    {
        public string Path => file.Path;

        public long Length => Access().Length;

        public int Read(Span<byte> buffer, long position) => Access().Read(buffer, position);

        public void WillNeed(long position, long length) => file.WillNeed(position, length);

        public void Write(ReadOnlySpan<byte> buffer, long position) => Access().Write(buffer, position);

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position) => Access().Write(buffers, position);

        public void SetLength(long length) => Access().SetLength(length);

        public void Flush() => Access().Flush();

        public void Dispose() => file.Dispose();

        private IDiskFile Access()
        {
            jobs.BeforeDiskOperation();
            return file;
        }
    }
}
