using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Barnabas.Transport.Sockets.Polling;

[Flags]
internal enum SocketEvents
{
    None = 0,
    Readable = 0x1,
    Writable = 0x4,

    /// <summary>The peer has stopped sending, or the connection is broken.</summary>
    Ended = 0x2000,
}

/// <summary>A Linux epoll instance that lives as long as the process. Each event is reported to one thread. Thread-safe.</summary>
internal sealed unsafe partial class Epoll
{
    private const int CloseOnExec = 0x80000;
    private const int Add = 1;
    private const int Modify = 3;
    private const int ErrorOrHangUp = 0x8 | 0x10;
    private const int OneShot = 1 << 30;
    private const int EdgeTriggered = 1 << 31;
    private const int Interrupted = 4;
    private const int EventBytes = 16;

    // struct epoll_event is packed on x86 only.
    private static readonly int DataOffset = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 4 : 8;

    private readonly int _descriptor = Create(CloseOnExec) is >= 0 and var descriptor ? descriptor : throw new Win32Exception();

    /// <summary>
    /// Registers a socket for one notification of the given events or, if <paramref name="staysArmed"/> is set, for a notification of each change. If the
    /// socket is already ready, the event is reported immediately.
    /// </summary>
    /// <exception cref="IOException">The kernel is out of memory, or fs.epoll.max_user_watches is reached.</exception>
    public void Arm(SafeHandle socket, long id, SocketEvents events, bool isFirst, bool staysArmed = false)
    {
        var entry = stackalloc byte[EventBytes];
        *(int*)entry = (int)events | (staysArmed ? EdgeTriggered | (int)SocketEvents.Ended : OneShot);
        MemoryMarshal.Write(new Span<byte>(entry + DataOffset, sizeof(long)), id);
        if (Control(_descriptor, isFirst ? Add : Modify, socket, entry) != 0)
            throw new IOException($"epoll_ctl failed: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Takes one event. An error counts as all events, so that the next read or write reports it.</summary>
    /// <param name="timeoutMs">0, or <see cref="Timeout.Infinite"/>.</param>
    /// <returns>Null if no socket is ready, or if a signal has interrupted the wait.</returns>
    public (long Id, SocketEvents Events)? Wait(int timeoutMs)
    {
        var entry = stackalloc byte[EventBytes];
        if (Wait(_descriptor, entry, 1, timeoutMs) is not 1 and var count)
            return count == 0 || Marshal.GetLastPInvokeError() == Interrupted ? null : throw new Win32Exception();
        var events = (*(int*)entry & ErrorOrHangUp) != 0 ? SocketEvents.Readable | SocketEvents.Writable | SocketEvents.Ended : (SocketEvents)(*(int*)entry);
        return (MemoryMarshal.Read<long>(new ReadOnlySpan<byte>(entry + DataOffset, sizeof(long))), events);
    }

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int epoll, int operation, SafeHandle socket, byte* entry);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(int epoll, byte* entries, int count, int timeoutMs);
}
