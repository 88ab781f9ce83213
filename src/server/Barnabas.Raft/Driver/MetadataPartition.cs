using Barnabas.Protocol;

namespace Barnabas.Raft.Driver;

/// <summary>Constants of the metadata partition.</summary>
internal static class MetadataPartition
{
    internal const string Topic = "__cluster_metadata";
    internal const int MaxReadBytes = 8 << 20;
    internal static readonly Uuid TopicId = Uuid.One;
}
