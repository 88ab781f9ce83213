using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Connect.File.Following;

/// <summary>File attributes from the OS. Two paths with the same device, inode and birth time refer to the same file.</summary>
/// <param name="Device">The device id, which can change after a reboot.</param>
/// <param name="Inode">The inode number, which can be reused after the file is deleted.</param>
/// <param name="Born">The birth time in Unix epoch nanoseconds; 0 if the file system does not report it.</param>
/// <param name="Modified">The modification time in Unix epoch nanoseconds, at microsecond precision because compression tools may preserve no more.</param>
/// <param name="Size">Its length in bytes.</param>
/// <param name="Kind">The file type bits of the mode.</param>
internal readonly partial record struct FileStat(ulong Device, ulong Inode, long Born, long Modified, long Size, int Kind)
{
    private const int Regular = 0x8000;
    private const int Pipe = 0x1000;
    private const int EmptyPath = 0x1000;
    private const int CurrentDirectory = -100;
    private const uint BasicAndBirth = 0xFFF;
    private const uint Birth = 0x800;

    /// <summary>Whether it is a regular file.</summary>
    public bool IsRegular => Kind == Regular;

    /// <summary>Whether it is a named pipe.</summary>
    public bool IsPipe => Kind == Pipe;

    public bool IsSameFile(in FileStat other) => Device == other.Device && Inode == other.Inode && Born == other.Born;

    /// <summary>Returns the attributes of a path, following symbolic links, or null if it does not exist.</summary>
    public static FileStat? Of(string path) => OperatingSystem.IsLinux() ? QueryStatX(CurrentDirectory, path, 0) : FromFramework(path);

    /// <exception cref="IOException">The attributes cannot be read.</exception>
    public static FileStat Of(FileStream file) => Of(file.SafeFileHandle, file.Name) ?? throw new IOException($"Failed to read the attributes of {file.Name}.");

    /// <summary>The attributes of an open file; null if they cannot be read.</summary>
    public static FileStat? Of(SafeFileHandle file, string path) =>
        OperatingSystem.IsLinux() ? QueryStatX((int)file.DangerousGetHandle(), "", EmptyPath) : FromFramework(path);

    // On other platforms, a file is identified only by its creation time.
    private static FileStat? FromFramework(string path)
    {
        var file = new FileInfo(path);
        return file.Exists ? new FileStat(0, 0, Nanoseconds(file.CreationTimeUtc), Nanoseconds(file.LastWriteTimeUtc), file.Length, Regular) : null;
    }

    private static long Nanoseconds(DateTime time) => (time - DateTime.UnixEpoch).Ticks * 100;

    private static unsafe FileStat? QueryStatX(int directory, string path, int flags)
    {
        Span<byte> stat = stackalloc byte[256];
        fixed (byte* buffer = stat)
            if (StatX(directory, path, flags, BasicAndBirth, buffer) != 0)
                return null;
        var born = (Number32(stat, 0) & Birth) != 0 ? Time(stat, 80) : 0;
        return new FileStat(
            ((ulong)Number32(stat, 136) << 32) | Number32(stat, 140),
            MemoryMarshal.Read<ulong>(stat[32..]),
            born,
            Time(stat, 112) / 1_000 * 1_000,
            MemoryMarshal.Read<long>(stat[40..]),
            MemoryMarshal.Read<ushort>(stat[28..]) & 0xF000
        );
    }

    private static uint Number32(ReadOnlySpan<byte> stat, int at) => MemoryMarshal.Read<uint>(stat[at..]);

    private static long Time(ReadOnlySpan<byte> stat, int at) => unchecked((MemoryMarshal.Read<long>(stat[at..]) * 1_000_000_000) + Number32(stat, at + 8));

    // statx is the only stat call whose struct layout is the same on every architecture.
    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int StatX(int directory, string path, int flags, uint mask, byte* buffer);
}
