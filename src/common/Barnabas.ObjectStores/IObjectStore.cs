namespace Barnabas.ObjectStores;

/// <summary>A store without renames. Objects are staged as incomplete uploads, and the caller may lack the permission to delete.</summary>
internal interface IObjectStore : IFileStore
{
    /// <summary>Lists up to <paramref name="limit"/> files of a directory whose names sort after a name, in order.</summary>
    Task<IReadOnlyList<string>> ListAfterAsync(string directory, string after, int limit, CancellationToken cancellationToken);

    /// <summary>Describes an object; null if it does not exist.</summary>
    Task<ObjectInfo?> InspectAsync(string path, CancellationToken cancellationToken);

    /// <summary>Uploads an object from a seekable stream without making it visible.</summary>
    /// <param name="path">The path at which it will appear.</param>
    /// <param name="content">The content.</param>
    /// <param name="digest">A text that <see cref="ObjectInfo.Digest"/> returns.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task<PendingUpload> UploadAsync(string path, Stream content, string digest, CancellationToken cancellationToken);

    /// <summary>Makes an upload visible, provided that the path is free or has the expected version.</summary>
    /// <param name="path">The upload's path.</param>
    /// <param name="upload">The upload.</param>
    /// <param name="replacedVersion">The <see cref="ObjectInfo.Version"/> of the object to replace; null to replace none.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>False if the condition does not hold, if a concurrent write conflicts, or if the upload has already been completed or aborted.</returns>
    Task<bool> TryCompleteAsync(string path, PendingUpload upload, string? replacedVersion, CancellationToken cancellationToken);

    /// <summary>Discards an upload, if it exists and the caller has the permission.</summary>
    Task AbortAsync(string path, string uploadId, CancellationToken cancellationToken);
}

/// <summary>An object's metadata.</summary>
/// <param name="Size">Its size in bytes.</param>
/// <param name="Version">Its entity tag.</param>
/// <param name="Digest">The digest that it was uploaded with, or null.</param>
internal sealed record ObjectInfo(long Size, string Version, string? Digest);

/// <summary>An incomplete multipart upload with one part.</summary>
internal sealed record PendingUpload(string Id, string PartTag);
