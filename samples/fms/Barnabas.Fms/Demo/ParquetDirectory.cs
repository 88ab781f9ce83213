using Barnabas.Fms.Machinery;

namespace Barnabas.Fms.Demo;

/// <summary>The local directory for Parquet files, locked until disposal: the sinks of two demos in one directory would keep fencing each other.</summary>
internal sealed class ParquetDirectory : IDisposable
{
    private const string LockFile = ".demo.lock";

    private readonly FileStream _lock;
    private readonly bool _isNew;

    private ParquetDirectory(string path, bool isOptional)
    {
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        _isNew = !Directory.Exists(path);
        Directory.CreateDirectory(path);
        _lock = new FileStream(Path.Combine(path, LockFile), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
        Target = SinkTarget.Local(path, isOptional);
    }

    public SinkTarget Target { get; }

    /// <summary>Creates and locks the directory.</summary>
    /// <param name="configured">The directory that the user chose, if any.</param>
    /// <param name="dataDirectory">The demo's data directory; null if it is temporary.</param>
    /// <param name="warnings">Receives the reason if the result is null.</param>
    /// <returns>Null if the user chose neither directory and the default in the current directory is unusable.</returns>
    /// <exception cref="FmsException">A directory that the user chose is unusable.</exception>
    public static ParquetDirectory? Open(string? configured, string? dataDirectory, TextWriter warnings)
    {
        var chosen = configured ?? (dataDirectory is null ? null : Path.Combine(dataDirectory, "parquet"));
        var path = chosen ?? Path.Combine(".", "fms-parquet");
        try
        {
            return new ParquetDirectory(path, isOptional: chosen is null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            var message = $"Cannot write Parquet files to {path}: {error.Message.TrimEnd('.')}.";
            if (chosen is not null)
                throw new FmsException(message, error);
            warnings.WriteLine($"{message} Continuing without them; use --parquet to choose another directory.");
            return null;
        }
    }

    /// <summary>Releases the lock, and removes the directory if this run created it and wrote nothing.</summary>
    public void Dispose()
    {
        _lock.Dispose();
        if (_isNew && Directory.Exists(Target.Address) && !Directory.EnumerateFileSystemEntries(Target.Address).Any())
            Directory.Delete(Target.Address);
    }
}
