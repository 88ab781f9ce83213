using System.IO.Pipes;
using System.Runtime.InteropServices;
using Barnabas.Connect.Errors;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Connect.File;

/// <summary>
/// Opens named pipes without waiting for a writer, with cancellable reads. FileStream blocks in both cases, so a stopped task would consume the next line.
/// </summary>
internal static partial class NamedPipe
{
    // O_RDONLY | O_NONBLOCK | O_CLOEXEC of Linux.
    private const int NonBlockingRead = 0x800 | 0x80000;

    /// <summary>Opens a pipe for reading. Reads return no data while the pipe has no writer.</summary>
    /// <exception cref="ConnectException">It cannot be opened.</exception>
    public static Stream Open(string path)
    {
        var handle = Open(path, NonBlockingRead);
        return handle.IsInvalid
            ? throw new ConnectException($"{path} cannot be read: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}")
            : new AnonymousPipeClientStream(PipeDirection.In, handle);
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial SafePipeHandle Open(string path, int flags);
}
