using Barnabas.Protocol;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>The result of loading a partition directory with <see cref="LogLoader"/>.</summary>
internal sealed record LoadedLog(
    TopicPartition Partition,
    Uuid TopicId,
    LogSegment[] Segments,
    LeaderEpochFileCache Epochs,
    ProducerStateManager Producers,
    SegmentManifest Manifest,
    long LogStartOffset,
    long LogEndOffset,
    long RecoveryPoint,
    bool HasOffsetGaps,
    bool HadSegments
);
