using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Epochs;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Reading;

namespace Barnabas.Tiering.Restore;

/// <summary>Plans and reads the partitions of a stored topic. Only reads the store. Thread-safe.</summary>
internal sealed class RestoreSource
{
    public const int CacheBytes = 128 * 1024 * 1024;

    private readonly SegmentDownloads _downloads;
    private readonly SegmentReader _segments;

    public RestoreSource(StoredTopic topic, BlockCache cache, CancellationToken stopping)
    {
        Topic = topic;
        _downloads = new(topic.Layout, cache, stopping);
        _segments = new(_downloads);
    }

    public StoredTopic Topic { get; }

    /// <exception cref="RestoreException">The partition has a gap, two histories, or a missing, corrupt or encrypted object.</exception>
    /// <exception cref="IOException">The store failed.</exception>
    public async Task<PartitionPlan> PlanAsync(int partition, OffsetLimits limits, Func<Uuid, bool> isSkipped, CancellationToken cancellation)
    {
        var id = Topic.PartitionOf(partition);
        var stored = await new SegmentDiscovery(Topic.Layout, id).ListAsync(isSkipped, cancellation);
        IReadOnlyList<EpochEntry> epochs = [];
        if (PartitionPlan.FindNewest(stored) is { } newest)
        {
            try
            {
                epochs = await _segments.ReadEpochsAsync(newest);
            }
            catch (Exception error) when (RestoreException.IsDamage(error))
            {
                throw RestoreException.Damaged(newest.Id, error);
            }
        }
        var plan = PartitionPlan.Create(id, stored, epochs, limits);
        foreach (var (range, other) in plan.Overlaps)
        {
            // Histories that have forked do not rejoin, so the last common batch decides.
            var last = range with { StartOffset = range.EndOffset - 1 };
            if (await TryReadCrcAsync(last) is { } crc && await TryReadCrcAsync(last with { Segment = other }) is { } otherCrc && crc != otherCrc)
                throw RestoreException.Forked(range, other);
        }
        return plan;
    }

    /// <summary>Checks that the objects of a plan have the sizes that their manifests state.</summary>
    /// <inheritdoc cref="PlanAsync" path="/exception"/>
    public Task VerifyAsync(PartitionPlan plan, CancellationToken cancellation) =>
        Concurrently.MapAsync(
            plan.Ranges,
            SegmentDiscovery.MaxRequests,
            async (range, token) =>
            {
                try
                {
                    await Topic.Layout.VerifyAsync(range.Segment, token);
                    return true;
                }
                catch (Exception error) when (RestoreException.IsDamage(error))
                {
                    throw RestoreException.Damaged(range.Segment.Id, error);
                }
            },
            cancellation
        );

    public CommittedReader Open(PartitionPlan plan) => new(plan, _downloads, _segments);

    // A damaged segment is reported later, if the restore needs it.
    private async Task<uint?> TryReadCrcAsync(RemoteRange range)
    {
        try
        {
            using var data = (await _segments.ReadAsync(range, maxBytes: 1, following: []))?.Data;
            return data is null ? null : new RecordBatch(data.Records).Crc;
        }
        catch (Exception error) when (RestoreException.IsDamage(error))
        {
            return null;
        }
    }
}
