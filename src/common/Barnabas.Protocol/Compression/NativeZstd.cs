using System.Runtime.InteropServices;
using ZstdSharp.Unsafe;

namespace Barnabas.Protocol.Compression;

/// <summary>A decompression context of the libzstd that ships with the program. It is a faster replacement for ZstdSharp's.</summary>
internal sealed unsafe class NativeZstd : ZstdContext
{
    private static readonly nint Library = Load();

    private readonly nint _decompress = NativeLibrary.GetExport(Library, "ZSTD_decompressDCtx");
    private readonly nint _begin = NativeLibrary.GetExport(Library, "ZSTD_decompressBegin");
    private readonly nint _nextInputBytes = NativeLibrary.GetExport(Library, "ZSTD_nextSrcSizeToDecompress");
    private readonly nint _continue = NativeLibrary.GetExport(Library, "ZSTD_decompressContinue");
    private readonly nint _insertBlock = NativeLibrary.GetExport(Library, "ZSTD_insertBlock");

    private NativeZstd() => SetHandle(((delegate* unmanaged[Cdecl]<nint>)NativeLibrary.GetExport(Library, "ZSTD_createDCtx"))());

    /// <summary>Creates a context, or returns null if the library is unavailable, as in an application that references only the client.</summary>
    public static NativeZstd? TryCreate() => Library != 0 && new NativeZstd() is { IsInvalid: false } context ? context : null;

    protected override nuint Decompress(byte* destination, nuint capacity, byte* source, nuint sourceBytes) =>
        ((delegate* unmanaged[Cdecl]<nint, byte*, nuint, byte*, nuint, nuint>)_decompress)(handle, destination, capacity, source, sourceBytes);

    protected override nuint Begin() => ((delegate* unmanaged[Cdecl]<nint, nuint>)_begin)(handle);

    protected override nuint GetNextInputBytes() => ((delegate* unmanaged[Cdecl]<nint, nuint>)_nextInputBytes)(handle);

    protected override nuint Continue(byte* destination, nuint capacity, byte* source, nuint sourceBytes) =>
        ((delegate* unmanaged[Cdecl]<nint, byte*, nuint, byte*, nuint, nuint>)_continue)(handle, destination, capacity, source, sourceBytes);

    protected override nuint InsertHistory(byte* start, nuint bytes) =>
        ((delegate* unmanaged[Cdecl]<nint, byte*, nuint, nuint>)_insertBlock)(handle, start, bytes);

    protected override bool ReleaseHandle() => ((delegate* unmanaged[Cdecl]<nint, nuint>)NativeLibrary.GetExport(Library, "ZSTD_freeDCtx"))(handle) == 0;

    // Versions differ in which corrupt frames they accept, so only the version of ZstdSharp's source is used.
    private static nint Load() =>
        NativeLibrary.TryLoad("libzstd", typeof(NativeZstd).Assembly, DllImportSearchPath.AssemblyDirectory, out var library)
        && NativeLibrary.TryGetExport(library, "ZSTD_versionNumber", out var version)
        && ((delegate* unmanaged[Cdecl]<uint>)version)() == Methods.ZSTD_versionNumber()
            ? library
            : 0;
}
