using Barnabas.Coordination.Memory;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups.Offsets;

/// <content>Applies the memory limit to commits. A commit for a new group is rejected as a whole; otherwise, each partition is decided separately.</content>
internal sealed partial class OffsetManager
{
    private const long PendingStoreBytes = HeapSizes.Entry + HeapSizes.Dictionary + 80;

    /// <summary>The length up to which metadata is ordinary. Kafka Streams, for example, stores a timestamp in it.</summary>
    private const int ShortMetadataLength = 64;

    /// <param name="groupId">The group.</param>
    /// <param name="generationId">The generation or member epoch, which is negative if the commit may create the group.</param>
    /// <param name="maxTopicBytes">The size of the commit's topics and offsets if all are new.</param>
    /// <param name="isTransactional">Whether the offsets will be pending.</param>
    /// <returns>Null if the whole commit has room.</returns>
    /// <exception cref="KafkaException">POLICY_VIOLATION: there is no room for a new group with these offsets.</exception>
    private CommitAdmission? CheckRoom(string groupId, int generationId, long maxTopicBytes, bool isTransactional)
    {
        var maxBytes = GroupSizes.OfEmptyGroup(GroupType.Classic, groupId) + PendingStoreBytes + OffsetStore.SizeOfLevel(groupId) + maxTopicBytes;
        if (context.Memory.HasRoom(maxBytes, GrowthKind.New))
            return null;
        if (generationId < 0 && !groups.TryGet(groupId, out _))
            context.Memory.Require(maxBytes, GrowthKind.New);
        return new CommitAdmission(this, context.Memory, groupId, isTransactional);
    }

    private ErrorCode CheckOffset(CommitAdmission? admission, string topic, int partition, string? metadata) =>
        metadata?.Length > config.OffsetMetadataMaxSize ? ErrorCode.OffsetMetadataTooLarge
        : admission?.TryAdmit(topic, partition, metadata) == false ? ErrorCode.PolicyViolation
        : ErrorCode.None;

    /// <summary>Decides which offsets of one commit fit into the remaining memory.</summary>
    private sealed class CommitAdmission(OffsetManager offsets, ShardMemory memory, string groupId, bool isTransactional)
    {
        private long _admittedBytes;
        private string? _admittedTopic;
        private bool _hasRejected;

        public bool TryAdmit(string topic, int partition, string? metadata)
        {
            var stored = offsets.Find(groupId, topic, partition);
            var bytes = OffsetStore.SizeOfOffset(metadata);
            if (stored is not null && !isTransactional)
                bytes -= OffsetStore.SizeOfOffset(stored.Metadata);
            else if (topic != _admittedTopic)
                bytes += OffsetStore.SizeOfLevel(topic) + (_admittedTopic is null ? OffsetStore.SizeOfLevel(groupId) : 0);
            if (bytes <= 0)
                return true;

            if (memory.HasRoom(_admittedBytes + bytes, KindOf(stored, topic, partition, metadata)))
            {
                (_admittedBytes, _admittedTopic) = (_admittedBytes + bytes, topic);
                return true;
            }

            if (!_hasRejected)
                memory.ReportRejection();
            _hasRejected = true;
            return false;
        }

        private GrowthKind KindOf(OffsetAndMetadata? stored, string topic, int partition, string? metadata)
        {
            // A group that has been admitted has no offset for a partition until that partition gets its first record.
            if (stored is null)
                return GrowthKind.Existing;
            var hasLongerMetadata = metadata?.Length > Math.Max(stored.Metadata.Length, ShortMetadataLength);
            return hasLongerMetadata || (isTransactional && offsets.HasPending(groupId, topic, partition)) ? GrowthKind.Existing : GrowthKind.Returning;
        }
    }
}
