using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.EntityFrameworkCore.Outbox;

/// <summary>The result of sending a batch. Rows are in order. A row is unsent if it failed or follows a failed row; only the former has a failure.</summary>
internal sealed record SendResult(List<OutboxMessage> Acknowledged, List<OutboxMessage> Unsent, List<RowFailure> Failures);

/// <summary>
/// Sends batches so that no record is written unless all earlier records of its key were. Each partition has one record batch in flight, and a failure fails
/// the partition's later records. Not thread-safe.
/// </summary>
internal sealed class BatchSender(ProducerOptions application, ClientEnvironment environment) : IAsyncDisposable
{
    private const int MinBatchBytes = 128 * 1024;

    // The time that the other topics of a batch wait for the automatic creation of a missing topic.
    private static readonly TimeSpan TopicCreationTimeout = TimeSpan.FromSeconds(1);

    private readonly ProducerOptions _options = application with
    {
        TransactionalId = null,
        Acks = Acks.All,
        EnableIdempotence = true,
        Retries = int.MaxValue,
        MaxInFlightRequests = 5,
        BatchSizeBytes = Math.Max(application.BatchSizeBytes, Math.Min(MinBatchBytes, application.MaxRequestSizeBytes)),
        // A record batch that expired in flight would not stop its successor, so SendAsync has its own deadline and closes the producer.
        DeliveryTimeout = TimeSpan.FromDays(1) + application.Linger + application.RequestTimeout,
        MaxBlock = TimeSpan.FromDays(1),
        CloseTimeout = TimeSpan.Zero,
        SendsOneBatchPerPartition = true,
        IsolatesInvalidRecords = true,
        // The size was checked when the row was added, possibly with other settings.
        AcceptsAnyRecordSize = true,
    };

    private Producer<byte[]?, byte[]?>? _producer;

    /// <summary>Sends the rows and waits for their results, for at most <c>request.timeout.ms</c>.</summary>
    /// <exception cref="KafkaException">No broker is reachable. Nothing was sent.</exception>
    /// <exception cref="OperationCanceledException">The rows may or may not have been written, and sending has stopped.</exception>
    public async Task<SendResult> SendAsync(List<OutboxMessage> rows, CancellationToken cancellationToken)
    {
        if (_producer is null)
        {
            _producer = new(_options, environment: environment);
            _producer.SuspendFailedPartitions();
        }
        var deliveries = new Deliveries(rows);
        using var timeout = new CancellationTokenSource(_options.RequestTimeout, environment.Time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var hasMetadata = false;
        try
        {
            await FindTopicsAsync(_producer, rows, deliveries, deadline.Token);
            hasMetadata = true;
            await EnqueueAsync(_producer, deliveries, deadline.Token);
            await _producer.FlushAsync(deadline.Token);
        }
        catch (Exception error)
        {
            await DisposeAsync();
            if (error is not OperationCanceledException || cancellationToken.IsCancellationRequested)
                throw;
            var reason = $"No response within {_options.RequestTimeout.TotalMilliseconds:0} ms.";
            return hasMetadata ? deliveries.Collect(reason) : throw new KafkaTimeoutException($"Failed to fetch metadata. {reason}");
        }

        var result = deliveries.Collect(timeoutReason: null);
        foreach (var partition in deliveries.FailedPartitions)
            _producer.SetFailure(partition, null);
        // An error that is not caused by a record may have left the producer in a fatal state.
        if (deliveries.HasProducerError)
            await DisposeAsync();
        return result;
    }

    /// <summary>Closes the producer and abandons its unsent records. The next batch creates a new producer.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _producer, null) is { } producer)
            await producer.DisposeAsync();
    }

    private async Task FindTopicsAsync(Producer<byte[]?, byte[]?> producer, List<OutboxMessage> rows, Deliveries deliveries, CancellationToken deadline)
    {
        var metadata = producer.Cluster.Metadata;
        var unknown = rows.DistinctBy(static row => row.Topic).Where(row => !metadata.Current.Topics.ContainsKey(row.Topic)).ToList();
        if (unknown.Count == 0)
            return;
        // A response from any broker distinguishes an outage from a missing topic.
        foreach (var row in unknown)
            metadata.RequestUpdate(row.Topic);
        await metadata.RefreshAsync(deadline);
        using var creation = new CancellationTokenSource(TopicCreationTimeout, environment.Time);
        var lookups = unknown.ConvertAll(row => metadata.GetTopicAsync(row.Topic, creation.Token).AsTask());
        foreach (var (row, lookup) in unknown.Zip(lookups))
        {
            await lookup.Ended();
            if (!lookup.IsCompletedSuccessfully)
                deliveries.RejectTopic(row, lookup.Exception is { InnerException: { } error } ? LogMessages.ReasonOf(error) : "The topic does not exist.");
        }
    }

    private static async Task EnqueueAsync(Producer<byte[]?, byte[]?> producer, Deliveries deliveries, CancellationToken deadline)
    {
        foreach (var delivery in deliveries.All)
        {
            var row = delivery.Row;
            if (deliveries.IsBlocked(row))
                continue;
            try
            {
                if (row.Partition >= producer.Cluster.Metadata.Current.Topics.GetValueOrDefault(row.Topic)?.Partitions.Count)
                {
                    producer.Cluster.Metadata.RequestUpdate(row.Topic);
                    deliveries.RejectKey(row, $"The topic has no partition {row.Partition}.");
                    continue;
                }
                var record = new ProducerRecord<byte[]?, byte[]?>(row.Topic, row.Key, row.Value)
                {
                    Partition = row.Partition,
                    Timestamp = row.Timestamp,
                    Headers = MessageHeaders.Decode(row.Headers),
                };
                await producer.EnqueueAsync(record, delivery, state: null, deadline);
                delivery.IsEnqueued = true;
            }
            catch (KafkaException error)
            {
                deliveries.HasProducerError = true;
                deliveries.RejectTopic(row, LogMessages.ReasonOf(error));
            }
            catch (Exception error) when (error is not OutOfMemoryException && !deadline.IsCancellationRequested)
            {
                // The row is corrupt, or a custom partitioner has rejected it.
                deliveries.RejectKey(row, LogMessages.ReasonOf(error));
            }
        }
    }
}
