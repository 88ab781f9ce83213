using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups;

/// <summary>Deserializes <c>__consumer_offsets</c> records, including those of group protocols that this node does not run.</summary>
public sealed class GroupRecordSerde : ICoordinatorRecordSerde
{
    /// <inheritdoc/>
    public CoordinatorRecord? Deserialize(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value)
    {
        var type = CoordinatorRecordFrame.ReadType(key);
        if (GroupRecordCatalog.NewKey(type) is not { } keyMessage)
            return null;

        CoordinatorRecordFrame.ReadKey(key, keyMessage);

        // The legacy key type has the same fields. Kafka also treats the two types as one.
        if (keyMessage is LegacyOffsetCommitKey legacy)
            keyMessage = new OffsetCommitKey
            {
                Group = legacy.Group,
                Topic = legacy.Topic,
                Partition = legacy.Partition,
            };
        if (value is not { } bytes)
            return CoordinatorRecord.Tombstone(keyMessage);

        var valueMessage = GroupRecordCatalog.NewValue(keyMessage.RecordType)
            ?? throw new MalformedMessageException($"Record type {type} has a value but no value schema.");
        var version = CoordinatorRecordFrame.ReadValue(bytes, valueMessage);
        return new CoordinatorRecord(keyMessage, valueMessage, version);
    }
}
