using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Server.Processes;

/// <summary>Opens files in a Unix directory that other users can write to. Unlike .NET's methods, it follows no link and does not block on a FIFO.</summary>
internal static partial class SharedDirectoryFiles
{
    private const int ReadOnly = 0;
    private const int WriteOnly = 1;
    private const int ReadWrite = 2;
    private const int NoSuchFile = 2;
    private const int NoReader = 6;

    private static int NonBlocking => OperatingSystem.IsLinux() ? 0x800 : 0x4;

    private static int CloseOnExec => OperatingSystem.IsLinux() ? 0x80000 : 0x1000000;

    private static int NoFollow =>
        !OperatingSystem.IsLinux() ? 0x100
        : RuntimeInformation.ProcessArchitecture is Architecture.Arm64 or Architecture.Arm or Architecture.Ppc64le ? 0x8000
        : 0x20000;

    /// <summary>Opens a file for either reading or writing. Returns null if it does not exist, or is a FIFO without a reader.</summary>
    public static FileStream? TryOpen(string path, FileAccess access)
    {
        var descriptor = Open(path, (access == FileAccess.Read ? ReadOnly : WriteOnly) | NonBlocking | NoFollow | CloseOnExec);
        return descriptor < 0 && Marshal.GetLastPInvokeError() is NoSuchFile or NoReader ? null : ToStream(descriptor, path, access);
    }

    /// <summary>Creates a FIFO that only this user can open. The stream also counts as a writer, so that a read waits for data and never ends.</summary>
    public static FileStream CreateFifo(string path) =>
        MakeFifo(path, (int)(UnixFileMode.UserRead | UnixFileMode.UserWrite)) == 0
            ? ToStream(Open(path, ReadWrite | NoFollow | CloseOnExec), path, FileAccess.Read)
            : throw Failure(path);

    private static FileStream ToStream(int descriptor, string path, FileAccess access) =>
        descriptor >= 0 ? new FileStream(new SafeFileHandle(descriptor, ownsHandle: true), access, bufferSize: 0) : throw Failure(path);

    private static IOException Failure(string path) => new($"{path}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "mkfifo", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int MakeFifo(string path, int mode);
}
