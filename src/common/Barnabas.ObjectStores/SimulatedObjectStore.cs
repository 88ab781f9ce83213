using System.Security.Cryptography;

namespace Barnabas.ObjectStores;

/// <summary>A <see cref="SimulatedFileStore"/> with the uploads of S3. It stores no digests, like some S3-compatible servers.</summary>
/// <param name="other">A store whose objects and uploads this one shares, or null.</param>
internal sealed class SimulatedObjectStore(SimulatedObjectStore? other = null) : SimulatedFileStore(other?.Files), IObjectStore
{
    /// <summary>The content of each incomplete upload, by ID.</summary>
    public Dictionary<string, byte[]> Uploads { get; } = other?.Uploads ?? [];

    /// <summary>Whether the caller has the permission to delete objects and to abort uploads.</summary>
    public bool MayDelete { get; init; } = other?.MayDelete ?? true;

    public Task<IReadOnlyList<string>> ListAfterAsync(string directory, string after, int limit, CancellationToken cancellationToken) =>
        RunAsync<IReadOnlyList<string>>(() =>
            [
                .. Files
                    .Keys.Where(path => path.StartsWith(directory + "/", StringComparison.Ordinal))
                    .Select(path => path[(directory.Length + 1)..])
                    .Where(name => string.CompareOrdinal(name, after) > 0)
                    .Take(limit),
            ]
        );

    public Task<ObjectInfo?> InspectAsync(string path, CancellationToken cancellationToken) =>
        RunAsync(() => Files.TryGetValue(path, out var content) ? new ObjectInfo(content.Length, VersionOf(path)!, null) : null);

    public Task<PendingUpload> UploadAsync(string path, Stream content, string digest, CancellationToken cancellationToken)
    {
        var (id, bytes) = (StorePaths.UniqueName(), new byte[content.Length]);
        content.ReadExactly(bytes);
        return RunAsync(() =>
        {
            Uploads[id] = bytes;
            return new PendingUpload(id, "part");
        });
    }

    public Task<bool> TryCompleteAsync(string path, PendingUpload upload, string? replacedVersion, CancellationToken cancellationToken) =>
        RunAsync(() =>
        {
            if (VersionOf(path) != replacedVersion || !Uploads.Remove(upload.Id, out var content))
                return false;
            Files[path] = content;
            return true;
        });

    public Task AbortAsync(string path, string uploadId, CancellationToken cancellationToken) => RunAsync(() => MayDelete && Uploads.Remove(uploadId));

    public override Task DeleteAsync(string path, CancellationToken cancellationToken) => RunAsync(() => MayDelete && Files.Remove(path));

    private string? VersionOf(string path) => Files.TryGetValue(path, out var content) ? Convert.ToHexString(SHA256.HashData(content)) : null;
}
