using System.Buffers.Binary;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Epochs;

namespace Barnabas.Metadata.Controller;

/// <summary>The end offset and the last leader epoch of a log, as read from one incarnation of its broker.</summary>
internal readonly record struct ReportedLog(int BrokerId, long BrokerEpoch, OffsetAndEpoch End);

/// <summary>
/// One broker's facts about the logs of an offline partition. It is sent in a tagged field of an AlterPartition request, which Apache Kafka ignores.
/// </summary>
/// <param name="BrokerId">The reporting broker.</param>
/// <param name="BrokerEpoch">Its epoch.</param>
/// <param name="LeaderEpoch">The partition's leader epoch. Its logs do not change during an epoch without a leader.</param>
/// <param name="Logs">The logs that the broker could read, including its own. Other brokers may be unable to report theirs.</param>
internal sealed record LogReport(int BrokerId, long BrokerEpoch, int LeaderEpoch, IReadOnlyList<ReportedLog> Logs)
{
    // The field has the origin, the flags, and then each log's broker ID, broker epoch, end offset and leader epoch.
    private const int Tag = 16_000;
    private const int HeaderSize = 2;
    private const int LogSize = 24;
    private const byte HealthyFlag = 1;
    private const byte WaitedFlag = 2;

    /// <summary>The origin of the broker's own log.</summary>
    public LogOrigin Origin { get; init; }

    /// <summary>Whether the broker's own replica could lead if no other log were more complete.</summary>
    public bool IsHealthy { get; init; }

    /// <summary>Whether the broker has waited barnabas.election.replica.wait.ms for the other replicas.</summary>
    public bool HasWaited { get; init; }

    /// <summary>Returns the report in a partition of a request, or null if it has none.</summary>
    /// <exception cref="KafkaException">The report is malformed (INVALID_REQUEST).</exception>
    public static LogReport? Read(int brokerId, long brokerEpoch, AlterPartitionRequest.PartitionData partition)
    {
        if (partition.UnknownTaggedFields?.Find(static field => field.Tag == Tag) is not { Tag: Tag } field)
            return null;
        var data = field.Data.Span;
        if (data.Length % LogSize != HeaderSize || data[0] > (byte)LogOrigin.Replacement)
            throw new KafkaException(ErrorCode.InvalidRequest, $"The log report of partition {partition.PartitionIndex} is malformed.");
        List<ReportedLog> logs = [];
        for (var log = data[HeaderSize..]; !log.IsEmpty; log = log[LogSize..])
        {
            var end = new OffsetAndEpoch(BinaryPrimitives.ReadInt64BigEndian(log[12..]), BinaryPrimitives.ReadInt32BigEndian(log[20..]));
            logs.Add(new(BinaryPrimitives.ReadInt32BigEndian(log), BinaryPrimitives.ReadInt64BigEndian(log[4..]), end));
        }
        return new(brokerId, brokerEpoch, partition.LeaderEpoch, logs)
        {
            Origin = (LogOrigin)data[0],
            IsHealthy = (data[1] & HealthyFlag) != 0,
            HasWaited = (data[1] & WaitedFlag) != 0,
        };
    }

    public RawTaggedField ToTaggedField()
    {
        var data = new byte[HeaderSize + Logs.Count * LogSize];
        data[0] = (byte)Origin;
        data[1] = (byte)((IsHealthy ? HealthyFlag : 0) | (HasWaited ? WaitedFlag : 0));
        for (var i = 0; i < Logs.Count; i++)
        {
            var log = data.AsSpan(HeaderSize + i * LogSize);
            BinaryPrimitives.WriteInt32BigEndian(log, Logs[i].BrokerId);
            BinaryPrimitives.WriteInt64BigEndian(log[4..], Logs[i].BrokerEpoch);
            BinaryPrimitives.WriteInt64BigEndian(log[12..], Logs[i].End.Offset);
            BinaryPrimitives.WriteInt32BigEndian(log[20..], Logs[i].End.Epoch);
        }
        return new(Tag, data);
    }
}
