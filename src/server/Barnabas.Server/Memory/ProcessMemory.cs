using System.Runtime.InteropServices;
using Barnabas.Protocol.Buffers;
using Barnabas.Transport.Server;

namespace Barnabas.Server.Memory;

/// <summary>Reports and trims the memory of the current process.</summary>
internal sealed class ProcessMemory : IProcessMemory
{
    // Available only in glibc.
    private static readonly nint MallocTrim =
        OperatingSystem.IsLinux() && NativeLibrary.TryLoad("libc.so.6", out var libc) && NativeLibrary.TryGetExport(libc, "malloc_trim", out var trim)
            ? trim
            : 0;

    public long AllocatedBytes => GC.GetTotalAllocatedBytes(precise: false);

    public TimeSpan ProcessorTime => Environment.CpuUsage.TotalTime;

    public long ResidentBytes => Environment.WorkingSet;

    public unsafe void Trim()
    {
        ByteArrayPool.Instance.Trim();
        NativeBlockPool.Instance.Trim();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        // Mainly releases memory that the JIT used during startup.
        if (MallocTrim != 0)
            _ = ((delegate* unmanaged<nuint, int>)MallocTrim)(0);
    }
}
