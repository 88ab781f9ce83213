using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Barnabas.Configuration.Brokers;
using Barnabas.Protocol.Records;
using Barnabas.Storage;

namespace Barnabas.Server.Installing;

/// <summary>Reads the state of this machine.</summary>
internal sealed partial class HostState : IHostState
{
    private static readonly EnumerationOptions AllEntries = new() { AttributesToSkip = 0 };

    public IEnumerable<string> MissingMounts =>
        List("/etc/systemd/system")
            .Where(entry => entry.Path.EndsWith(".mount", StringComparison.Ordinal) && File.Exists(entry.Path))
            .Select(unit => NodeSettings.Find(unit.Path)?["Where"] ?? "")
            .Concat(MountTable.MountPoints(MountTable.Read("/etc/fstab") ?? []))
            .Where(point => point is ['/', _, ..])
            .Select(Resolve)
            .Except(MountTable.MountPoints(File.ReadAllLines("/proc/self/mounts")));

    public string Resolve(string path) => Path.TrimEndingDirectorySeparator(MountTable.Resolve(Path.GetFullPath(path)));

    public bool IsSame(string path, string other) => Stat(path) is { } first && first.Id == Stat(other)?.Id;

    public bool Exists(string path) => Directory.Exists(path) || (File.Exists(path) && Stat(path) is not null);

    public bool IsUnreadable(string directory) => Path.Exists(directory) && Try(() => Directory.GetFileSystemEntries(directory)) is null;

    public IEnumerable<(string Path, bool IsDirectory)> List(string directory) =>
        from entry in Try(() => new DirectoryInfo(directory).GetFileSystemInfos("*", AllEntries)) ?? []
        select (entry.FullName, (entry.Attributes & (FileAttributes.Directory | FileAttributes.ReparsePoint)) == FileAttributes.Directory);

    public NodeSettings? ReadIdentity(string directory) =>
        Path.Combine(directory, LogFileNames.MetaProperties) is var file && File.Exists(file)
            ? Try(() => NodeSettings.Find(file)) ?? new(file, new Dictionary<string, string>())
            : null;

    // In a container, the same path can be another file. Only a descriptor with that path is examined, because another one could be on a hung disk.
    public string? FindLockOwner(string directory)
    {
        var file = Path.Combine(Resolve(directory), LogFileNames.LockFile);
        return (
            from process in List("/proc").Where(entry => char.IsAsciiDigit(Path.GetFileName(entry.Path)[0]))
            from descriptor in Try(() => Directory.GetFileSystemEntries($"{process.Path}/fd")) ?? []
            where Try(() => new FileInfo(descriptor).LinkTarget) == file && IsSame(descriptor, file)
            select Path.GetFileName(process.Path)
        ).FirstOrDefault();
    }

    public bool HasDynamicQuorum(string directory, bool readsLog) =>
        List(Path.Combine(directory, DirectoryRules.MetadataLog))
            .Any(file =>
                Path.GetFileName(file.Path) == "quorum-state"
                    ? File.ReadAllText(file.Path).Contains("\"data_version\":1", StringComparison.Ordinal)
                    : readsLog && Path.GetExtension(file.Path) is ".log" or ".checkpoint" && HasVoters(file.Path)
            );

    public bool AcceptsConnections(string address)
    {
        using var client = new TcpClient();
        return HostAndPort.TrySplit(address, out var host, out var digits)
            && int.TryParse(digits, out var port)
            && client.ConnectAsync(host, port) is var connecting
            && Task.WaitAny([connecting], TimeSpan.FromSeconds(3)) == 0
            && connecting.IsCompletedSuccessfully;
    }

    public bool ResolvesToLoopback(string host) => Try(() => Dns.GetHostAddresses(host)) is [var first, ..] && IPAddress.IsLoopback(first);

    /// <summary>Whether the path is a regular file that only root can write.</summary>
    public static bool IsRootOnly(string path) => Stat(path) is { Owner: 0, Mode: var mode } && (mode & 0xF012) == 0x8000;

    /// <summary>Whether the path exists, is not a symbolic link, and belongs to the user of this process. On Windows, the owner is not checked.</summary>
    public static bool IsOwnedByThisUser(string path)
    {
        if (!Path.Exists(path) || new FileInfo(path).LinkTarget is not null)
            return false;
        if (OperatingSystem.IsLinux())
            return Stat(path)?.Owner == GetEffectiveUserId();
        try
        {
            // Only the owner and root may set the mode.
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(path, File.GetUnixFileMode(path));
            return true;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
    }

    // Only a dynamic quorum stores its voters in the log.
    private static bool HasVoters(string file)
    {
        foreach (var batch in RecordBatches.EnumerateComplete(Try(() => File.ReadAllBytes(file))))
        {
            if (!batch.IsControl)
                continue;
            foreach (var record in batch.Records())
                if (ControlRecords.ReadType(record.KeyBytes.Span) == ControlRecordType.KRaftVoters)
                    return true;
        }
        return false;
    }

    // Processes exit and disks fail during a check. The rules treat what cannot be read as absent, or call IsUnreadable.
    public static T? Try<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or SocketException)
        {
            return null;
        }
    }

    // struct statx has the same layout on all architectures.
    private static ((long Device, long Inode) Id, int Owner, int Mode)? Stat(string path)
    {
        const int CurrentDirectory = -100;
        const int BasicFields = 0x7FF;
        var data = new byte[256];
        return Statx(CurrentDirectory, path, 0, BasicFields, data) == 0
            ? ((BitConverter.ToInt64(data, 136), BitConverter.ToInt64(data, 32)), BitConverter.ToInt32(data, 20), BitConverter.ToUInt16(data, 28))
            : null;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, int mask, [Out] byte[] data);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial int GetEffectiveUserId();
}
