using System.Runtime.InteropServices;
using Barnabas.Connect.File.Following;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Connect.File;

/// <summary>
/// A file opened with <c>O_APPEND</c>, because several tasks may write to it and it may be truncated. <see cref="FileStream"/> would write at the
/// position that it has cached.
/// </summary>
internal sealed partial class AppendedFile : IDisposable
{
    // O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC of Linux.
    private const int Appending = 0x1 | 0x40 | 0x400 | 0x80000;
    private const int ReadableByAll = 0b110_110_110;
    private const int FromCurrentPosition = 1;

    private readonly SafeFileHandle _handle;
    private readonly string _path;
    private readonly FileStat? _opened;

    /// <exception cref="IOException">The file cannot be opened or created.</exception>
    public AppendedFile(string path)
    {
        _handle = OperatingSystem.IsLinux()
            ? Open(path, Appending, ReadableByAll)
            : System.IO.File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        if (_handle.IsInvalid)
            throw LastError();
        (_path, _opened) = (path, FileStat.Of(_handle, path));
    }

    /// <summary>Whether the file was deleted or renamed, so that its path no longer refers to it.</summary>
    public bool IsUnlinked => _opened is { IsRegular: true } opened && !(FileStat.Of(_path) is { } current && current.IsSameFile(opened));

    /// <summary>Whether the next write continues the previous one, because the file has been neither extended nor truncated since.</summary>
    public bool EndsWithLastWrite =>
        !OperatingSystem.IsLinux() || FileStat.Of(_handle, _path) is not { IsRegular: true } file || file.Size == Seek(_handle, 0, FromCurrentPosition);

    /// <summary>Returns the file's length if its last line has no line feed. Returns null if it has one, or if this is not a readable regular file.</summary>
    public long? FindEndOfPartialLine()
    {
        if (FileStat.Of(_handle, _path) is not { IsRegular: true, Size: > 0 and var size })
            return null;
        try
        {
            using var reader = System.IO.File.OpenHandle(_path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            Span<byte> last = stackalloc byte[1];
            return RandomAccess.Read(reader, last, size - 1) == 1 && last[0] != '\n' ? size : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Appending does not require read access.
            return null;
        }
    }

    /// <summary>Writes as many bytes as the disk accepts, and returns their number.</summary>
    /// <exception cref="IOException">The disk is full, or the write failed.</exception>
    public unsafe int Write(ReadOnlySpan<byte> bytes)
    {
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.Write(_handle, bytes, RandomAccess.GetLength(_handle));
            return bytes.Length;
        }

        fixed (byte* first = bytes)
        {
            var written = Write(_handle, first, (nuint)bytes.Length);
            return written > 0 || bytes.Length == 0 ? (int)written : throw LastError();
        }
    }

    /// <exception cref="IOException">The flush fails, so the data may not be durable.</exception>
    public void Flush() => RandomAccess.FlushToDisk(_handle);

    public void Dispose() => _handle.Dispose();

    private static IOException LastError() => new(Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError()));

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial SafeFileHandle Open(string path, int flags, int mode);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static unsafe partial nint Write(SafeFileHandle file, byte* bytes, nuint count);

    [LibraryImport("libc", EntryPoint = "lseek")]
    private static partial nint Seek(SafeFileHandle file, nint offset, int origin);
}
