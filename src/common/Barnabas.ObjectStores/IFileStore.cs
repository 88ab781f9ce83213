using System.Security.Cryptography;

namespace Barnabas.ObjectStores;

/// <summary>
/// A file system or object store. Paths are relative to its root and separated by slashes; parent directories are created as needed. Thread-safe.
/// Every failure is an <see cref="IOException"/>, after which the operation may or may not have taken effect.
/// </summary>
internal interface IFileStore : IDisposable
{
    /// <summary>The maximum size of a file that <see cref="ReadAsync"/> returns.</summary>
    const int MaxReadBytes = 64 << 20;

    /// <summary>Lists the direct children of a directory; empty if it does not exist.</summary>
    Task<IReadOnlyList<StoreEntry>> ListAsync(string directory, CancellationToken cancellationToken);

    /// <summary>Reads a file; null if it does not exist, and empty if it was moved to an archive storage class.</summary>
    Task<byte[]?> ReadAsync(string path, CancellationToken cancellationToken);

    /// <summary>Reads a non-empty range that is within a file; null if the file does not exist.</summary>
    Task<byte[]?> ReadRangeAsync(string path, long offset, int count, CancellationToken cancellationToken);

    /// <summary>The size of a file; null if it does not exist, and <see cref="long.MaxValue"/> for a directory.</summary>
    Task<long?> SizeAsync(string path, CancellationToken cancellationToken);

    /// <summary>Durably writes a new file from a seekable stream. A failure can leave a partial file.</summary>
    Task WriteAsync(string path, Stream content, CancellationToken cancellationToken);

    /// <summary>Atomically creates a file with its content. Returns false if it exists. A failure can leave a file whose name starts with the path.</summary>
    Task<bool> TryCreateAsync(string path, byte[] content, CancellationToken cancellationToken);

    /// <summary>Makes a file appear atomically at the target, replacing any file there. Does nothing if the source does not exist.</summary>
    Task MoveAsync(string source, string target, CancellationToken cancellationToken);

    /// <summary>Like <see cref="MoveAsync"/>, but replaces nothing. Returns false if the target exists or another move has reserved it.</summary>
    /// <param name="source">The file.</param>
    /// <param name="target">The new path.</param>
    /// <param name="reservation">A path that all moves to the target share. A store without an atomic rename creates a lock file there.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task<bool> TryMoveAsync(string source, string target, string reservation, CancellationToken cancellationToken);

    /// <summary>Deletes a file if it exists. An <see cref="IObjectStore"/> keeps it if the caller lacks the permission.</summary>
    Task DeleteAsync(string path, CancellationToken cancellationToken);
}

/// <summary>A child of a directory.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsDirectory">Whether it is a directory.</param>
/// <param name="IsForeign">Whether another HDFS user owns it.</param>
internal readonly record struct StoreEntry(string Name, bool IsDirectory, bool IsForeign = false);

internal static class StoreErrors
{
    /// <summary>Whether the permissions of an HDFS or local path caused a store's failure.</summary>
    public static bool IsAccessDenied(this IOException error) => error.InnerException is UnauthorizedAccessException;
}

internal static class StorePaths
{
    /// <summary>
    /// Generates a random name that no other writer uses. It does not use a seeded generator, because two workers must never produce the same name.
    /// </summary>
    public static string UniqueName() => RandomNumberGenerator.GetHexString(24, lowercase: true);

    public static string Join(params IEnumerable<string> parts) => string.Join('/', parts.Where(part => part.Length > 0));

    public static string Parent(string path) => path[..Math.Max(path.LastIndexOf('/'), 0)];
}
