using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Buffering;

/// <summary>A local scratch file for rows that exceed the memory budget. It is created on first use. Not thread-safe.</summary>
internal sealed class SpillFile(string directory) : IDisposable
{
    private FileStream? _file;
    private long _length;

    /// <summary>Creates a private temporary file that disappears even if the process is killed. It is unbuffered, so closing it cannot fail.</summary>
    public static FileStream CreateTemporary(string directory)
    {
        var path = Path.Join(directory, $"barnabas-spill-{StorePaths.UniqueName()}");
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            BufferSize = 0,
        };
        if (OperatingSystem.IsWindows())
            options.Options = FileOptions.DeleteOnClose;
        else
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            Directory.CreateDirectory(directory);
            var file = new FileStream(path, options);
            if (!OperatingSystem.IsWindows())
                File.Delete(path);
            return file;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"Cannot create a file in {directory}: {error.Message}", error);
        }
    }

    /// <summary>Appends bytes to the file and returns the position at which they start.</summary>
    public long Append(ReadOnlySpan<byte> bytes)
    {
        _file ??= CreateTemporary(directory);
        RandomAccess.Write(_file.SafeFileHandle, bytes, _length);
        _length += bytes.Length;
        return _length - bytes.Length;
    }

    public void Read(long position, Span<byte> bytes)
    {
        _file!.Position = position;
        _file.ReadExactly(bytes);
    }

    public void Dispose() => _file?.Dispose();
}
