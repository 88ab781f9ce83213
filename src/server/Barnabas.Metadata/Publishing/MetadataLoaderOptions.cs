using Barnabas.Metadata.Image;

namespace Barnabas.Metadata.Publishing;

/// <summary>The snapshot and threading options of the metadata loader.</summary>
public sealed record MetadataLoaderOptions
{
    /// <summary>metadata.log.max.record.bytes.between.snapshots.</summary>
    public long MaxBytesBetweenSnapshots { get; init; } = 20 * 1024 * 1024;

    /// <summary>metadata.log.max.snapshot.interval.ms; zero for no limit.</summary>
    public TimeSpan MaxSnapshotInterval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Whether the event loop runs on a dedicated thread. False if the owner drains it, as simulations do.</summary>
    public bool OwnThread { get; init; } = true;

    /// <summary>
    /// The feature levels that this node supports. If set, the loader fails when the cluster has finalized a higher level. Brokers do not need this check,
    /// because the controller rejects the registration of a broker that does not support the level.
    /// </summary>
    internal IReadOnlyDictionary<string, FeatureRange>? SupportedFeatures { get; init; }
}
