using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Barnabas.Protocol.Threading;

namespace Barnabas.Server.Memory;

/// <summary>
/// The process's handler of <see cref="FatalError"/>. Writes one line to the log file and to standard error, and exits with code 1. Everything that it needs
/// is prepared at startup, because the heap may be exhausted, and it takes no lock, because the failing thread may hold any. Thread-safe.
/// </summary>
internal sealed unsafe class FatalExit
{
    private const int MaxLineBytes = 1024;
    private const int StandardError = 2;

    // A write can block on a full pipe or a hung disk. SIGALRM then ends the process.
    private const uint WriteTimeoutSeconds = 5;

    private readonly byte[] _logFile;
    private readonly (Process Process, Stream Error)? _windows;

    // Unlike a LibraryImport, a function pointer is not bound at its first call, which allocates.
    private readonly delegate* unmanaged<uint, uint> _alarm;
    private readonly delegate* unmanaged<byte*, byte*, nint> _open;
    private readonly delegate* unmanaged<byte*, nuint, nuint, nint, nuint> _writeFile;
    private readonly delegate* unmanaged<nint, int> _close;
    private readonly delegate* unmanaged<int, byte*, nuint, nint> _write;
    private readonly delegate* unmanaged<int, void> _exit;

    private FatalExit(string logFile)
    {
        _logFile = Encoding.UTF8.GetBytes(logFile + '\0');
        if (OperatingSystem.IsWindows())
        {
            _windows = (Process.GetCurrentProcess(), Console.OpenStandardError());
            return;
        }
        var program = NativeLibrary.GetMainProgramHandle();
        _alarm = (delegate* unmanaged<uint, uint>)NativeLibrary.GetExport(program, "alarm");
        _open = (delegate* unmanaged<byte*, byte*, nint>)NativeLibrary.GetExport(program, "fopen");
        _writeFile = (delegate* unmanaged<byte*, nuint, nuint, nint, nuint>)NativeLibrary.GetExport(program, "fwrite");
        _close = (delegate* unmanaged<nint, int>)NativeLibrary.GetExport(program, "fclose");
        _write = (delegate* unmanaged<int, byte*, nuint, nint>)NativeLibrary.GetExport(program, "write");
        _exit = (delegate* unmanaged<int, void>)NativeLibrary.GetExport(program, "_exit");
    }

    public static void Install(string logFile) => FatalError.Handler = new FatalExit(logFile).Exit;

    private void Exit(string message, Exception cause)
    {
        Span<byte> line = stackalloc byte[MaxLineBytes];
        var length = Append(line, 0, "FATAL ");
        length = Append(line, length, message);
        if (cause is OutOfMemoryException)
            length = Append(line, length, " Exiting. Raise the memory limit (docs/operate.md#memory).");
        else
            length = Append(line, Append(line, length, " Exiting. Cause: "), cause.Message);
        line[length++] = (byte)'\n';
        if (_windows is var (process, error))
        {
            try
            {
                error.Write(line[..length]);
            }
            finally
            {
                process.Kill();
            }
            return;
        }
        _alarm(WriteTimeoutSeconds);
        fixed (
            byte* text = line,
                path = _logFile,
                mode = "a\0"u8
        )
        {
            if (_open(path, mode) is not 0 and var file)
            {
                _writeFile(text, 1, (nuint)length, file);
                _close(file);
            }
            _write(StandardError, text, (nuint)length);
        }
        _exit(1);
    }

    /// <summary>Appends as much of a text as fits before the line's last byte, and returns the new length.</summary>
    private static int Append(Span<byte> line, int length, string text)
    {
        System.Text.Unicode.Utf8.FromUtf16(text, line[length..^1], out _, out var written);
        return length + written;
    }
}
