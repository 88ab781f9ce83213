using Barnabas.Protocol.Messages;

namespace Barnabas.Protocol.Records;

// Raft control records, whose values are schema-defined messages.
public static partial class ControlRecords
{
    /// <summary>Returns the control record type for a message.</summary>
    /// <exception cref="ArgumentException">The message is not a control record value.</exception>
    public static ControlRecordType TypeOf(IMessage message) =>
        message switch
        {
            LeaderChangeMessage => ControlRecordType.LeaderChange,
            SnapshotHeaderRecord => ControlRecordType.SnapshotHeader,
            SnapshotFooterRecord => ControlRecordType.SnapshotFooter,
            KRaftVersionRecord => ControlRecordType.KRaftVersion,
            VotersRecord => ControlRecordType.KRaftVoters,
            _ => throw new ArgumentException($"{message.GetType().Name} is not a control record.", nameof(message)),
        };

    /// <summary>Builds a batch with one Raft control record.</summary>
    /// <param name="message">A leader change, snapshot header or footer, kraft.version or voters record.</param>
    /// <param name="version">The version of the message.</param>
    /// <param name="baseOffset">The record's offset.</param>
    /// <param name="timestamp">The timestamp in Unix epoch milliseconds.</param>
    /// <param name="partitionLeaderEpoch">The leader's epoch.</param>
    public static byte[] BuildBatch(IMessage message, short version, long baseOffset, long timestamp, int partitionLeaderEpoch)
    {
        using var writer = new MessageWriter(128);
        message.Write(writer, version);
        return BuildBatch(TypeOf(message), writer.ToArray(), baseOffset, timestamp, partitionLeaderEpoch);
    }

    /// <summary>
    /// Reads the message in a Raft control record. Its slices are valid as long as the record is. Returns null for transaction markers and unknown types.
    /// </summary>
    /// <exception cref="InvalidRecordException">The record's key is malformed, or it has no value.</exception>
    /// <exception cref="MalformedMessageException">The value is malformed.</exception>
    public static IMessage? ReadMessage(in RecordView record)
    {
        var type = ReadType(record.KeyBytes.Span);
        IMessage? message = type switch
        {
            ControlRecordType.LeaderChange => new LeaderChangeMessage(),
            ControlRecordType.SnapshotHeader => new SnapshotHeaderRecord(),
            ControlRecordType.SnapshotFooter => new SnapshotFooterRecord(),
            ControlRecordType.KRaftVersion => new KRaftVersionRecord(),
            ControlRecordType.KRaftVoters => new VotersRecord(),
            _ => null,
        };
        if (message is null)
            return null;
        if (record.ValueSizeInBytes < 2)
            throw new InvalidRecordException($"A control record of type {type} has no value.");
        // Each of these messages begins with the version it was written at.
        var version = System.Buffers.Binary.BinaryPrimitives.ReadInt16BigEndian(record.ValueBytes.Span);
        var reader = new MessageReader(record.ValueBytes);
        message.Read(ref reader, Math.Clamp(version, message.LowestVersion, message.HighestVersion));
        return message;
    }
}
