using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Xunit;

namespace Barnabas.Tests.Support;

/// <summary>
/// Native memory between two inaccessible pages, one of which it touches. An access beyond that end crashes the process, even a read by native code. Requires
/// Linux.
/// </summary>
public sealed unsafe partial class GuardedMemory : MemoryManager<byte>
{
    private const int NoAccess = 0;
    private const int ReadAndWrite = 3;
    private const int PrivateAndAnonymous = 0x22;

    private readonly byte* _mapping;
    private readonly nuint _mappedBytes;
    private readonly byte* _start;
    private readonly int _length;

    public GuardedMemory(int length, bool guardsEnd)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Guard pages require Linux.");
        var page = Environment.SystemPageSize;
        var accessibleBytes = ((length / page) + 1) * page;
        _mappedBytes = (nuint)(accessibleBytes + (2 * page));
        _mapping = Map(null, _mappedBytes, NoAccess, PrivateAndAnonymous, -1, 0);
        Assert.True((nint)_mapping != -1 && Protect(_mapping + page, (nuint)accessibleBytes, ReadAndWrite) == 0, "Failed to map guarded memory.");
        _start = _mapping + page + (guardsEnd ? accessibleBytes - length : 0);
        _length = length;
    }

    public static GuardedMemory CopyOf(ReadOnlySpan<byte> bytes, bool guardsEnd)
    {
        var memory = new GuardedMemory(bytes.Length, guardsEnd);
        bytes.CopyTo(memory.GetSpan());
        return memory;
    }

    /// <summary>A crash prints no seed, so this keeps it in the temporary file <c>barnabas-fuzz-TEST-PID</c>, which only a crash leaves behind.</summary>
    public static IEnumerable<int> RecordSeeds(IEnumerable<int> seeds, [CallerMemberName] string test = "")
    {
        using var file = File.Create(Path.Combine(Path.GetTempPath(), $"barnabas-fuzz-{test}-{Environment.ProcessId}"), 0, FileOptions.DeleteOnClose);
        foreach (var seed in seeds)
        {
            file.Position = 0;
            file.Write(System.Text.Encoding.ASCII.GetBytes($"BARNABAS_FUZZ_SEED={seed, -11}\n"));
            yield return seed;
        }
    }

    public override Span<byte> GetSpan() => new(_start, _length);

    public override MemoryHandle Pin(int elementIndex = 0) => new(_start + elementIndex);

    public override void Unpin() { }

    protected override void Dispose(bool disposing) => Assert.Equal(0, Unmap(_mapping, _mappedBytes));

    [LibraryImport("libc", EntryPoint = "mmap")]
    private static partial byte* Map(byte* address, nuint length, int protection, int flags, int descriptor, nint offset);

    [LibraryImport("libc", EntryPoint = "mprotect")]
    private static partial int Protect(byte* address, nuint length, int protection);

    [LibraryImport("libc", EntryPoint = "munmap")]
    private static partial int Unmap(byte* address, nuint length);
}

/// <summary>
/// Rents arrays that end at a guard page, and unmaps them when they are returned. The garbage collector ignores objects outside its heap, as it does the
/// runtime's frozen objects. Not thread-safe.
/// </summary>
public sealed unsafe class GuardedArrayPool : ArrayPool<byte>
{
    // The object header, the type and the length precede the elements.
    private const int HeaderWords = 3;

    private readonly Dictionary<nint, GuardedMemory> _rented = [];

    public override byte[] Rent(int minimumLength)
    {
        var length = (minimumLength + sizeof(nint) - 1) & -sizeof(nint);
        var memory = new GuardedMemory((HeaderWords * sizeof(nint)) + length, guardsEnd: true);
        var words = (nint*)memory.Pin().Pointer;
        (words[1], words[2]) = (typeof(byte[]).TypeHandle.Value, length);
        var address = (nint)(words + 1);
        _rented.Add(address, memory);
        return Unsafe.As<nint, byte[]>(ref address);
    }

    public override void Return(byte[] array, bool clearArray = false)
    {
        Assert.True(_rented.Remove(Unsafe.As<byte[], nint>(ref array), out var memory), "The array was not rented, or was returned twice.");
        ((IDisposable)memory).Dispose();
    }
}
