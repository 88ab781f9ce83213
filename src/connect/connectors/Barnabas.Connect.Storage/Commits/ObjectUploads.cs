using System.Security.Cryptography;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>
/// Stages a file in an object store as an incomplete upload to its final path, which needs neither a copy nor a delete. As with <see cref="FileTargets"/>,
/// an existing object is replaced only if its content is a prefix of the new content.
/// </summary>
internal static class ObjectUploads
{
    private const int ReadChunkBytes = 4 << 20;

    /// <summary>Uploads the content to the first of the file's names that is free or may be replaced.</summary>
    public static async Task<StagedFile> StageAsync(IObjectStore store, StagedFile file, Stream content, CancellationToken cancellationToken)
    {
        var digest = await HashAsync(content, content.Length, cancellationToken);
        for (; ; file = file.WithNextName())
        {
            var existing = await store.InspectAsync(file.Target, cancellationToken);
            if (existing is not null && !await IsPrefixAsync(existing))
                continue;
            content.Position = 0;
            var pending = existing?.Size == content.Length ? null : await store.UploadAsync(file.Target, content, digest, cancellationToken);
            return file with { Upload = new(pending, content.Length, digest, existing?.Version) };
        }

        async Task<bool> IsPrefixAsync(ObjectInfo existing) =>
            existing.Size <= content.Length
            && await HashAsync(content, existing.Size, cancellationToken) == await HashAsync(store, file.Target, existing, existing.Size, cancellationToken);
    }

    /// <summary>Makes a staged upload visible. Can be repeated, also concurrently.</summary>
    /// <returns>False if the target does not have the content: another writer has taken it, or the upload or the object has been removed.</returns>
    public static async Task<bool> TryPublishAsync(IObjectStore store, StagedFile file, CancellationToken cancellationToken)
    {
        var upload = file.Upload!;
        if (upload.Pending is { } pending && await store.TryCompleteAsync(file.Target, pending, upload.ReplacedVersion, cancellationToken))
            return true;
        var isPublished =
            await store.InspectAsync(file.Target, cancellationToken) is { } existing
            && existing.Size >= upload.Size
            && await HashAsync(store, file.Target, existing, upload.Size, cancellationToken) == upload.Digest;
        await AbortAsync(store, file, cancellationToken);
        return isPublished;
    }

    public static Task AbortAsync(IObjectStore store, StagedFile file, CancellationToken cancellationToken) =>
        file.Upload?.Pending is { } pending ? store.AbortAsync(file.Target, pending.Id, cancellationToken) : Task.CompletedTask;

    private static Task<string?> HashAsync(IObjectStore store, string path, ObjectInfo info, long length, CancellationToken cancellationToken) =>
        info.Size == length && info.Digest is { } known
            ? Task.FromResult<string?>(known)
            : HashAsync(length, (offset, count) => store.ReadRangeAsync(path, offset, count, cancellationToken));

    private static async Task<string> HashAsync(Stream content, long length, CancellationToken cancellationToken)
    {
        content.Position = 0;
        if (length == content.Length)
            return Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellationToken));
        var digest = await HashAsync(length, async (_, count) =>
        {
            var chunk = new byte[count];
            await content.ReadExactlyAsync(chunk, cancellationToken);
            return chunk;
        });
        return digest!;
    }

    // Null if the object is deleted meanwhile.
    private static async Task<string?> HashAsync(long length, Func<long, int, Task<byte[]?>> read)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (long offset = 0; offset < length; offset += ReadChunkBytes)
        {
            if (await read(offset, (int)Math.Min(ReadChunkBytes, length - offset)) is not { } chunk)
                return null;
            hash.AppendData(chunk);
        }
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }
}
