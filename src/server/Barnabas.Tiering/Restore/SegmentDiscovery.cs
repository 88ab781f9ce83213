using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Barnabas.Protocol;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Indexes;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiered;
using Barnabas.Tiering.Layouts;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Stores;

namespace Barnabas.Tiering.Restore;

/// <summary>The objects that have the same segment ID.</summary>
/// <param name="Id">The segment ID.</param>
/// <param name="StartOffset">The offset in the objects' names.</param>
/// <param name="Segment">Null if the upload or the deletion of the objects did not finish.</param>
/// <param name="MissingObject">The name of an object that a complete segment has and this one lacks, or null.</param>
internal sealed record StoredSegment(Uuid Id, long StartOffset, RemoteSegment? Segment, string? MissingObject)
{
    /// <summary>Whether no checksum covers the end offset in the manifest.</summary>
    public bool HasUnverifiedEnd { get; init; }

    /// <summary>Whether the remaining objects suggest that the upload had finished. An interrupted one usually has only its log.</summary>
    public bool WasUploaded { get; init; } = true;
}

/// <summary>Reconstructs the metadata of a partition's segments from their objects, without <c>__remote_log_metadata</c>. Only reads the store.</summary>
internal sealed class SegmentDiscovery(SegmentLayout layout, TopicIdPartition partition)
{
    public const int MaxRequests = 16;

    private const int OffsetLength = 20;
    private const int StemLength = OffsetLength + 1 + StoredTopic.IdLength;

    private readonly string _prefix = layout.PrefixOf(partition);

    /// <summary>The start offsets of the segments that <see cref="ListAsync"/> has skipped.</summary>
    public List<long> SkippedOffsets { get; } = [];

    /// <param name="isSkipped">Whether to ignore a segment ID.</param>
    /// <param name="cancellation">Cancels the requests.</param>
    /// <exception cref="RestoreException">A segment is corrupt or encrypted.</exception>
    /// <exception cref="IOException">The store failed.</exception>
    public async Task<StoredSegment[]> ListAsync(Func<Uuid, bool> isSkipped, CancellationToken cancellation)
    {
        List<Upload> uploads = [];
        var names = await layout.Store.ListAsync(_prefix, cancellation);
        foreach (
            var files in names.Where(static name => name.Length > StemLength).GroupBy(static name => name[..StemLength], static name => name[StemLength..])
        )
        {
            if (
                !long.TryParse(files.Key.AsSpan(0, OffsetLength), NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
                || !Uuid.TryParse(files.Key[(OffsetLength + 1)..], out var id)
            )
                continue;
            if (isSkipped(id))
                SkippedOffsets.Add(offset);
            else
                uploads.Add(new(id, offset, _prefix + files.Key, [.. files]));
        }
        return await Concurrently.MapAsync(uploads, MaxRequests, DescribeAsync, cancellation);
    }

    private async Task<StoredSegment> DescribeAsync(Upload upload, CancellationToken cancellation)
    {
        try
        {
            return layout is AivenLayout aiven ? await ReadManifestAsync(aiven, upload, cancellation) : await ReadFilesAsync(upload, cancellation);
        }
        catch (Exception error) when (RestoreException.IsDamage(error))
        {
            throw RestoreException.Damaged(upload.Id, error);
        }
    }

    private async Task<StoredSegment> ReadManifestAsync(AivenLayout aiven, Upload upload, CancellationToken cancellation)
    {
        var key = upload.Stem + AivenLayout.ManifestSuffix;
        var name = layout.Store.NameOf(key);
        var unfinished = new StoredSegment(upload.Id, upload.StartOffset, null, name) { WasUploaded = upload.Suffixes.Contains(AivenLayout.IndexesSuffix) };
        return upload.Suffixes.Contains(AivenLayout.ManifestSuffix) ? await aiven.ReadManifestAsync(key, Describe, cancellation) : unfinished;

        StoredSegment Describe(ReadOnlyMemory<byte> manifest)
        {
            // In a directory, a crash can leave a manifest that was created but not written.
            if (manifest.IsEmpty)
                return unfinished;
            var (segment, isVerified) = AivenManifest.ReadSegment(manifest, name);
            if (segment.Partition != partition || segment.Id != upload.Id || segment.StartOffset != upload.StartOffset)
                throw new InvalidDataException($"The manifest {name} describes another segment: {segment}");
            AivenManifest.ReadObjects(manifest, upload.Stem, segment.Size, name);
            var missing = FindMissing(upload, [AivenLayout.LogSuffix, AivenLayout.IndexesSuffix]);
            return new(upload.Id, upload.StartOffset, segment, missing) { HasUnverifiedEnd = !isVerified };
        }
    }

    // LocalTieredStorage has no manifest. The end offset is in the last batch, which follows the last entry of the offset index.
    private async Task<StoredSegment> ReadFilesAsync(Upload upload, CancellationToken cancellation)
    {
        var suffixes = LocalTieredStorageLayout.IndexSuffixes;
        string[] required = [LocalTieredStorageLayout.LogSuffix, .. suffixes.Take((int)IndexKind.Transaction)];
        if (FindMissing(upload, required) is { } missing)
        {
            var absent = required.Except(upload.Suffixes).ToList();
            return new(upload.Id, upload.StartOffset, null, missing) { WasUploaded = absent is [_] or [LocalTieredStorageLayout.LogSuffix, ..] };
        }
        var (logKey, epochsKey) = (upload.Stem + LocalTieredStorageLayout.LogSuffix, upload.Stem + suffixes[(int)IndexKind.LeaderEpoch]);
        var size = await SizeAsync(logKey, int.MaxValue, cancellation);
        var entry = await ReadTailAsync(upload.Stem + suffixes[(int)IndexKind.Offset], OffsetIndex.EntrySize, cancellation);
        var position = entry.Length == OffsetIndex.EntrySize ? BinaryPrimitives.ReadInt32BigEndian(entry.AsSpan(4)) : 0;
        var timeEntry = await ReadTailAsync(upload.Stem + suffixes[(int)IndexKind.Timestamp], TimeIndex.EntrySize, cancellation);
        var maxTimestamp = timeEntry.Length == TimeIndex.EntrySize ? BinaryPrimitives.ReadInt64BigEndian(timeEntry) : -1;
        var (nextOffset, bytes) = (upload.StartOffset, new byte[BatchHeader.Size]);
        do
        {
            var count = position < 0 ? 0 : await layout.Store.ReadAsync(logKey, position, bytes, cancellation);
            var header = new BatchHeader(bytes);
            if (count != bytes.Length || !header.IsWellFormed(size - position) || header.BaseOffset < nextOffset)
                throw new InvalidDataException($"The object {layout.Store.NameOf(logKey)} has no valid batch at position {position}");
            (nextOffset, maxTimestamp) = (header.NextOffset, Math.Max(maxTimestamp, header.MaxTimestamp));
            position += header.SizeInBytes;
        } while (position < size);

        var epochsBytes = await SizeAsync(epochsKey, SegmentLayout.MaxBytesOf(IndexKind.LeaderEpoch), cancellation);
        var text = Encoding.UTF8.GetString(await ReadTailAsync(epochsKey, epochsBytes, cancellation));
        var epochs = new Lineage(LeaderEpochCheckpointFile.Parse(text, layout.Store.NameOf(epochsKey)), nextOffset).Slice(upload.StartOffset, nextOffset);
        var segment = new RemoteSegment
        {
            Partition = partition,
            Id = upload.Id,
            StartOffset = upload.StartOffset,
            NextOffset = nextOffset,
            MaxTimestamp = maxTimestamp,
            Size = size,
            Epochs = epochs.Length > 0 ? epochs : throw NoEpochs(epochsKey),
            HasAbortedTransactions = upload.Suffixes.Contains(suffixes[(int)IndexKind.Transaction]),
        };
        return new(upload.Id, upload.StartOffset, segment, null);
    }

    private InvalidDataException NoEpochs(string key) => new($"The object {layout.Store.NameOf(key)} has no leader epoch for its segment");

    private string? FindMissing(Upload upload, IEnumerable<string> suffixes) =>
        suffixes.Except(upload.Suffixes).FirstOrDefault() is { } suffix ? layout.Store.NameOf(upload.Stem + suffix) : null;

    private async Task<int> SizeAsync(string key, int maxBytes, CancellationToken cancellation) =>
        await layout.Store.SizeAsync(key, cancellation) switch
        {
            null => throw new MissingObjectException(layout.Store.NameOf(key)),
            { } size when size > maxBytes => throw new InvalidDataException($"The object {layout.Store.NameOf(key)} is larger than {maxBytes} bytes"),
            { } size => (int)size,
        };

    private async Task<byte[]> ReadTailAsync(string key, int maxBytes, CancellationToken cancellation)
    {
        var size = await SizeAsync(key, SegmentLayout.MaxPartBytes, cancellation);
        var bytes = new byte[Math.Min(size, maxBytes)];
        return bytes.Length == 0 || await layout.Store.ReadAsync(key, size - bytes.Length, bytes, cancellation) == bytes.Length
            ? bytes
            : throw new InvalidDataException($"The object {layout.Store.NameOf(key)} changed while it was read");
    }

    private sealed record Upload(Uuid Id, long StartOffset, string Stem, string[] Suffixes);
}
