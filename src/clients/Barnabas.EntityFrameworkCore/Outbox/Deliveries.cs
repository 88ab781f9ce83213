using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.EntityFrameworkCore.Outbox;

/// <summary>The outcome of one row. The producer's sender loop writes it, and the relay reads it after a flush or close.</summary>
internal sealed class Delivery(OutboxMessage row) : IDeliveryHandler
{
    public OutboxMessage Row => row;

    public bool IsEnqueued { get; set; }

    public bool IsAcknowledged { get; private set; }

    public TopicPartition Partition { get; private set; }

    public KafkaException? Error { get; private set; }

    public void OnDelivery(in DeliveryReport report, KafkaException? error, object? state) =>
        (Partition, Error, IsAcknowledged) = (report.TopicPartition, error, error is null);
}

/// <summary>Collects the outcomes of one batch, and decides which rows caused its failures. Not thread-safe.</summary>
internal sealed class Deliveries(List<OutboxMessage> rows)
{
    private readonly Dictionary<string, RowFailure> _topics = [];
    private readonly Dictionary<long, RowFailure> _keys = [];

    public List<Delivery> All { get; } = rows.ConvertAll(static row => new Delivery(row));

    /// <summary>The partitions that the producer has suspended. Set by <see cref="Collect"/>.</summary>
    public HashSet<TopicPartition> FailedPartitions { get; } = [];

    /// <summary>Whether the producer has reported an error that is not caused by a record.</summary>
    public bool HasProducerError { get; set; }

    public bool IsBlocked(OutboxMessage row) => _keys.ContainsKey(row.KeyHash) || _topics.ContainsKey(row.Topic);

    public void RejectTopic(OutboxMessage row, string reason) => _topics.TryAdd(row.Topic, new(row.Id, row.Topic, null, reason));

    public void RejectKey(OutboxMessage row, string reason) => _keys.TryAdd(row.KeyHash, new(row.Id, row.Topic, row.KeyHash, reason));

    /// <param name="timeoutReason">The reason for the topics with unacknowledged records, if the deadline has passed.</param>
    public SendResult Collect(string? timeoutReason)
    {
        List<OutboxMessage> acknowledged = new(All.Count);
        List<OutboxMessage> unsent = [];
        foreach (var delivery in All)
        {
            (delivery.IsAcknowledged ? acknowledged : unsent).Add(delivery.Row);
            if (delivery.IsAcknowledged || !delivery.IsEnqueued)
                continue;
            // A partition's later records fail with the error of its first failed record, and are not at fault.
            if (!FailedPartitions.Add(delivery.Partition))
                continue;
            if (delivery.Error is { } error && IsCausedByRecord(error.ErrorCode))
            {
                RejectKey(delivery.Row, LogMessages.ReasonOf(error));
                continue;
            }
            HasProducerError = true;
            RejectTopic(delivery.Row, timeoutReason ?? LogMessages.ReasonOf(delivery.Error!));
        }
        return new(acknowledged, unsent, [.. _topics.Values, .. _keys.Values]);
    }

    private static bool IsCausedByRecord(ErrorCode code) =>
        code is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp;
}
