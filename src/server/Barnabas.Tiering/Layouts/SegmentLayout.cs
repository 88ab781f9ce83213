using System.Globalization;
using Barnabas.Protocol;
using Barnabas.Storage.Tiered;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Stores;

namespace Barnabas.Tiering.Layouts;

/// <summary>A range of an object, with its CRC32C if the layout has recorded one.</summary>
internal readonly record struct ObjectRange(string Key, long Position, int Size, uint? Crc = null);

/// <summary>Where the parts of a remote segment are.</summary>
/// <param name="LogKey">The object with the batches.</param>
/// <param name="Indexes">The location of each index, by <see cref="IndexKind"/>. An absent transaction index has size 0.</param>
/// <param name="Chunks">Null if the object is the unchanged segment.</param>
internal sealed record SegmentObjects(string LogKey, IReadOnlyList<ObjectRange> Indexes, CompressedChunks? Chunks = null);

/// <summary>Describes a segment whose chunks are compressed separately with zstd.</summary>
/// <param name="OriginalBytes">The size of each chunk but the last, before compression.</param>
/// <param name="Positions">The position of each chunk in the object, followed by the object's size.</param>
internal sealed record CompressedChunks(int OriginalBytes, long[] Positions);

/// <summary>Maps segments to objects in the same way as one of Apache Kafka's remote storage managers. Thread-safe.</summary>
internal abstract class SegmentLayout(IRemoteStore store)
{
    /// <summary>The size limit of an index or a chunk, which is read into memory whole.</summary>
    public const int MaxPartBytes = 64 * 1024 * 1024;

    public IRemoteStore Store => store;

    /// <summary>Returns the size limit of an index. The leader epochs are text, which takes many times its size to parse.</summary>
    public static int MaxBytesOf(IndexKind kind) => kind == IndexKind.LeaderEpoch ? 2 * 1024 * 1024 : MaxPartBytes;

    /// <summary>Returns the prefix of a partition's objects, which ends with a slash.</summary>
    public abstract string PrefixOf(TopicIdPartition partition);

    /// <summary>Writes all objects of a segment, and sets its custom metadata.</summary>
    /// <exception cref="IOException">The store failed.</exception>
    public abstract Task WriteAsync(RemoteSegment segment, SegmentUpload upload, int brokerId, long nowMs, CancellationToken cancellation);

    /// <summary>Locates the parts of a segment.</summary>
    /// <exception cref="MissingObjectException">An object does not exist.</exception>
    /// <exception cref="InvalidDataException">The segment is corrupt or has an unsupported format.</exception>
    /// <exception cref="IOException">The store failed.</exception>
    public abstract Task<SegmentObjects> OpenAsync(RemoteSegment segment, CancellationToken cancellation);

    /// <summary>Whether an exception shows that an object is missing, archived or corrupt, as opposed to a failure of the store.</summary>
    public static bool IsDamage(Exception error) =>
        error is MissingObjectException or InvalidDataException or RemoteStoreSetupException { IsArchivedObject: true };

    /// <summary>
    /// Like <see cref="VerifyAsync"/>, but returns the exception for a damaged object, or null. Also reads a byte of the batches, because an archived object
    /// still has its size.
    /// </summary>
    /// <exception cref="IOException">The store failed.</exception>
    public async Task<Exception?> FindDamageAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        try
        {
            var key = (await VerifyAsync(segment, cancellation)).LogKey;
            return await store.ReadAsync(key, 0, new byte[1], cancellation) is null ? new MissingObjectException(store.NameOf(key)) : null;
        }
        catch (Exception error) when (IsDamage(error))
        {
            return error;
        }
    }

    /// <summary>Like <see cref="OpenAsync"/>, but also checks that each object exists and has the expected size.</summary>
    public async Task<SegmentObjects> VerifyAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        var objects = await OpenAsync(segment, cancellation);
        await ExpectSizeAsync(objects.LogKey, objects.Chunks?.Positions[^1] ?? segment.Size);
        foreach (var ranges in objects.Indexes.Where(static range => range.Size > 0).GroupBy(static range => range.Key))
            await ExpectSizeAsync(ranges.Key, ranges.Max(static range => range.Position + range.Size));
        return objects;

        async Task ExpectSizeAsync(string key, long expected)
        {
            var size = await store.SizeAsync(key, cancellation) ?? throw new MissingObjectException(store.NameOf(key));
            if (size != expected)
                throw new InvalidDataException($"The object {store.NameOf(key)} has {size} bytes instead of {expected}");
        }
    }

    /// <summary>Returns the segments of a partition that lack an object, from one listing per key prefix.</summary>
    /// <exception cref="IOException">The store failed.</exception>
    public async Task<List<RemoteSegment>> FindUnlistedAsync(IEnumerable<RemoteSegment> segments, CancellationToken cancellation)
    {
        Dictionary<string, HashSet<string>> listings = [];
        List<RemoteSegment> unlisted = [];
        foreach (var segment in segments)
        {
            foreach (var key in RequiredKeysOf(segment))
            {
                var prefix = key[..(key.LastIndexOf('/') + 1)];
                if (!listings.TryGetValue(prefix, out var names))
                    listings[prefix] = names = [.. await store.ListAsync(prefix, cancellation)];
                if (names.Contains(key[prefix.Length..]))
                    continue;
                unlisted.Add(segment);
                break;
            }
        }
        return unlisted;
    }

    /// <summary>Deletes the objects of a segment that exist.</summary>
    /// <exception cref="IOException">The store failed.</exception>
    public async Task DeleteAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        foreach (var key in KeysOf(segment))
            await store.DeleteAsync(key, cancellation);
    }

    /// <summary>Returns all keys that a segment can have, in the order of deletion.</summary>
    protected abstract IEnumerable<string> KeysOf(RemoteSegment segment);

    protected virtual IEnumerable<string> RequiredKeysOf(RemoteSegment segment) => KeysOf(segment);

    protected static string FileNameOf(RemoteSegment segment) => string.Create(CultureInfo.InvariantCulture, $"{segment.StartOffset:D20}-{segment.Id}");

    protected async Task WriteLogAsync(string key, SegmentUpload upload, CancellationToken cancellation)
    {
        using var log = upload.OpenLog();
        await store.WriteAsync(key, log, cancellation);
    }

    protected Task WriteBytesAsync(string key, byte[] content, CancellationToken cancellation) =>
        store.WriteAsync(key, new MemoryStream(content, writable: false), cancellation);
}
