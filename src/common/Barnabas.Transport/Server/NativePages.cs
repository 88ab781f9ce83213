using System.Runtime.InteropServices;

namespace Barnabas.Transport.Server;

/// <summary>
/// Allocates pages directly from the OS. On Linux, each allocation is a separate mapping, so it grows without copying and is freed immediately. It uses 2 MiB
/// huge pages if available, because a page fault per 4 KiB costs a quarter of a large request's time.
/// </summary>
internal static unsafe partial class NativePages
{
    private const int ReadWrite = 1 | 2;
    private const int PrivateAnonymous = 2 | 0x20;
    private const int MayMove = 1;
    private const int AdviseHugePage = 14;

    /// <exception cref="OutOfMemoryException">The allocation fails.</exception>
    public static byte* Allocate(nuint length)
    {
        if (!OperatingSystem.IsLinux())
            return (byte*)NativeMemory.Alloc(length);
        var pages = Checked(Map(null, length, ReadWrite, PrivateAnonymous, -1, 0));
        // This is only a hint. It must cover the whole mapping, because a mapping that madvise has split cannot be grown.
        _ = Advise(pages, length, AdviseHugePage);
        return pages;
    }

    /// <summary>Grows an allocation, which may move it.</summary>
    /// <exception cref="OutOfMemoryException">The allocation fails. The existing pages are unchanged.</exception>
    public static byte* Enlarge(byte* pages, nuint length, nuint newLength) =>
        OperatingSystem.IsLinux() ? Checked(Remap(pages, length, newLength, MayMove)) : (byte*)NativeMemory.Realloc(pages, newLength);

    public static void Free(byte* pages, nuint length)
    {
        if (!OperatingSystem.IsLinux())
            NativeMemory.Free(pages);
        else if (pages is not null)
            _ = Unmap(pages, length);
    }

    private static byte* Checked(void* pages) => (nint)pages == -1 ? throw new OutOfMemoryException() : (byte*)pages;

    [LibraryImport("libc", EntryPoint = "mmap")]
    private static partial void* Map(void* address, nuint length, int protection, int flags, int file, nint offset);

    [LibraryImport("libc", EntryPoint = "mremap")]
    private static partial void* Remap(void* address, nuint length, nuint newLength, int flags);

    [LibraryImport("libc", EntryPoint = "munmap")]
    private static partial int Unmap(void* address, nuint length);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(void* address, nuint length, int advice);
}
