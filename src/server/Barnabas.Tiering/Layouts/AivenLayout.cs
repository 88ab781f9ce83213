using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Barnabas.Protocol;
using Barnabas.Storage.Tiered;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Stores;

namespace Barnabas.Tiering.Layouts;

/// <summary>The values of Aiven's <c>custom.metadata.fields.include</c>, with their tags.</summary>
internal enum CustomMetadataField
{
    RemoteSize,
    ObjectPrefix,
    ObjectKey,
}

/// <summary>
/// The layout of Aiven's plugin: the segment, its concatenated indexes, and a manifest that is written last and deleted first. Segments are written
/// uncompressed, and read in both forms.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="keyPrefix">The text that precedes every key.</param>
/// <param name="chunkBytes">The chunk size to declare, in which the plugin downloads a segment.</param>
/// <param name="customFields">The fields to record in the custom metadata.</param>
internal sealed class AivenLayout(IRemoteStore store, string keyPrefix, int chunkBytes, IReadOnlyCollection<CustomMetadataField> customFields)
    : SegmentLayout(store)
{
    public const string LogSuffix = ".log";
    public const string IndexesSuffix = ".indexes";
    public const string ManifestSuffix = ".rsm-manifest";

    private const int UsualManifestBytes = 8 * 1024;
    private const int MaxManifestBytes = 4 * 1024 * 1024;

    // Large manifests are read one at a time, which bounds their memory.
    private readonly Channel<bool> _largeRead = Channel.CreateBounded<bool>(1);

    public override string PrefixOf(TopicIdPartition partition) => keyPrefix + DirectoryOf(partition);

    public override async Task WriteAsync(RemoteSegment segment, SegmentUpload upload, int brokerId, long nowMs, CancellationToken cancellation)
    {
        var stem = PrefixOf(segment.Partition) + FileNameOf(segment);
        byte[] indexes = [.. upload.Indexes.SelectMany(static index => index)];
        var manifest = AivenManifest.Write(segment, upload.Indexes, chunkBytes, brokerId, nowMs);
        await WriteLogAsync(stem + LogSuffix, upload, cancellation);
        await WriteBytesAsync(stem + IndexesSuffix, indexes, cancellation);
        await WriteBytesAsync(stem + ManifestSuffix, manifest, cancellation);
        segment.CustomMetadata = customFields.Count == 0 ? null : EncodeCustomMetadata(segment, (long)segment.Size + indexes.Length + manifest.Length);
    }

    public override async Task<SegmentObjects> OpenAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        var stem = StemOf(segment);
        var key = stem + ManifestSuffix;
        return await ReadManifestAsync(key, manifest => AivenManifest.ReadObjects(manifest, stem, segment.Size, Store.NameOf(key)), cancellation);
    }

    /// <summary>Downloads and interprets a manifest. The callback must not keep the memory.</summary>
    /// <exception cref="IOException">The store failed, or the manifest does not exist.</exception>
    public async Task<T> ReadManifestAsync<T>(string key, Func<ReadOnlyMemory<byte>, T> read, CancellationToken cancellation)
    {
        if (await TryDownloadAsync(UsualManifestBytes) is { } usual)
            return read(usual);
        await _largeRead.Writer.WriteAsync(true, cancellation);
        try
        {
            for (var size = 8 * UsualManifestBytes; size <= MaxManifestBytes; size *= 8)
            {
                if (await TryDownloadAsync(size) is { } large)
                    return read(large);
            }
            throw new InvalidDataException($"The manifest {Store.NameOf(key)} is larger than {MaxManifestBytes} bytes");
        }
        finally
        {
            _largeRead.Reader.TryRead(out _);
        }

        async Task<ReadOnlyMemory<byte>?> TryDownloadAsync(int size)
        {
            var buffer = new byte[size];
            var length = await Store.ReadAsync(key, 0, buffer, cancellation) ?? throw new MissingObjectException(Store.NameOf(key));
            return length < size ? buffer.AsMemory(0, length) : default(ReadOnlyMemory<byte>?);
        }
    }

    protected override IEnumerable<string> KeysOf(RemoteSegment segment) =>
        StemOf(segment) is var stem ? [stem + ManifestSuffix, stem + IndexesSuffix, stem + LogSuffix] : [];

    private static string DirectoryOf(TopicIdPartition partition) =>
        string.Create(CultureInfo.InvariantCulture, $"{partition.Topic}-{partition.TopicId}/{partition.Partition}/");

    // The recorded object key is always the one that is derived here. It is not used, so that a forged record cannot address other objects.
    private string StemOf(RemoteSegment segment) => (RecordedPrefix(segment) ?? keyPrefix) + DirectoryOf(segment.Partition) + FileNameOf(segment);

    private static string? RecordedPrefix(RemoteSegment segment)
    {
        if (segment.CustomMetadata is not { Length: > 0 } bytes)
            return null;
        try
        {
            var reader = new MessageReader(bytes);
            for (var count = reader.ReadUnsignedVarint(); count > 0; count--)
            {
                var (tag, size) = (reader.ReadUnsignedVarint(), reader.ReadUnsignedVarint());
                var length = tag == (uint)CustomMetadataField.ObjectPrefix ? reader.ReadUnsignedVarint() - 1 : size;
                if (length > reader.Remaining)
                    throw new MalformedMessageException("A field is truncated");
                var rest = bytes.AsMemory(bytes.Length - reader.Remaining);
                if (tag == (uint)CustomMetadataField.ObjectPrefix)
                    return Encoding.UTF8.GetString(rest.Span[..(int)length]);
                reader = new(rest[(int)length..]);
            }
            return null;
        }
        catch (MalformedMessageException error)
        {
            throw new InvalidDataException($"The custom metadata of the remote segment {segment} is not in the format of Aiven's plugin", error);
        }
    }

    // A section of tagged fields, with a varlong and two compact strings.
    private byte[] EncodeCustomMetadata(RemoteSegment segment, long totalBytes)
    {
        using var writer = new MessageWriter();
        writer.WriteUnsignedVarint((uint)customFields.Count);
        foreach (var field in customFields.Order())
        {
            using var value = new MessageWriter();
            if (field == CustomMetadataField.RemoteSize)
            {
                value.WriteVarlong(totalBytes);
            }
            else
            {
                var text = Encoding.UTF8.GetBytes(field == CustomMetadataField.ObjectPrefix ? keyPrefix : DirectoryOf(segment.Partition) + FileNameOf(segment));
                value.WriteUnsignedVarint((uint)text.Length + 1);
                value.WriteRaw(text);
            }
            var bytes = value.ToArray();
            writer.WriteUnsignedVarint((uint)field);
            writer.WriteUnsignedVarint((uint)bytes.Length);
            writer.WriteRaw(bytes);
        }
        return writer.ToArray();
    }
}
