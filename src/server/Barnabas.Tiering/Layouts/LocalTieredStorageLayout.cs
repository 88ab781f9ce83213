using System.Globalization;
using Barnabas.Protocol;
using Barnabas.Storage.Tiered;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Stores;

namespace Barnabas.Tiering.Layouts;

/// <summary>The layout of Apache Kafka's <c>LocalTieredStorage</c>: a copy of each of the segment's files.</summary>
internal sealed class LocalTieredStorageLayout(IRemoteStore store) : SegmentLayout(store)
{
    public const string LogSuffix = ".log";

    // By IndexKind.
    public static readonly string[] IndexSuffixes = [".index", ".timeindex", ".snapshot", ".leader_epoch_checkpoint", ".txnindex"];

    public override string PrefixOf(TopicIdPartition partition) =>
        string.Create(CultureInfo.InvariantCulture, $"kafka-tiered-storage/{partition.Topic}-{partition.Partition}-{partition.TopicId}/");

    public override async Task WriteAsync(RemoteSegment segment, SegmentUpload upload, int brokerId, long nowMs, CancellationToken cancellation)
    {
        await WriteLogAsync(KeyOf(segment, LogSuffix), upload, cancellation);
        for (var kind = 0; kind < IndexSuffixes.Length; kind++)
        {
            if (kind != (int)IndexKind.Transaction || upload.Indexes[kind].Length > 0)
                await WriteBytesAsync(KeyOf(segment, IndexSuffixes[kind]), upload.Indexes[kind], cancellation);
        }
    }

    public override async Task<SegmentObjects> OpenAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        var indexes = new ObjectRange[IndexSuffixes.Length];
        for (var kind = 0; kind < indexes.Length; kind++)
        {
            var key = KeyOf(segment, IndexSuffixes[kind]);
            indexes[kind] = await Store.SizeAsync(key, cancellation) switch
            {
                null when kind == (int)IndexKind.Transaction && !segment.HasAbortedTransactions => new(key, 0, 0),
                null => throw new MissingObjectException(Store.NameOf(key)),
                { } size when size > MaxBytesOf((IndexKind)kind) => throw new InvalidDataException($"The index {Store.NameOf(key)} is too large: {size} bytes"),
                { } size => new(key, 0, (int)size),
            };
        }
        return new(KeyOf(segment, LogSuffix), indexes);
    }

    protected override IEnumerable<string> KeysOf(RemoteSegment segment) => IndexSuffixes.Append(LogSuffix).Select(suffix => KeyOf(segment, suffix));

    protected override IEnumerable<string> RequiredKeysOf(RemoteSegment segment) =>
        KeysOf(segment).Where(key => segment.HasAbortedTransactions || !key.EndsWith(IndexSuffixes[(int)IndexKind.Transaction], StringComparison.Ordinal));

    private string KeyOf(RemoteSegment segment, string suffix) => PrefixOf(segment.Partition) + FileNameOf(segment) + suffix;
}
