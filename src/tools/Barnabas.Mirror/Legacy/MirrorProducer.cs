using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Mirror.Legacy;

/// <summary>The producer that all streams share. It records the first failed send, after which no offset may be committed. Thread-safe.</summary>
internal sealed class MirrorProducer(ProducerOptions options, bool isSync, bool abortsOnFailure, ClientEnvironment environment, ILogger logger)
    : IDeliveryHandler,
        IAsyncDisposable
{
    private readonly Producer<byte[]?, byte[]?> _producer = new(options, Serializers.ByteArray, Serializers.ByteArray, environment);
    private readonly CancellationTokenSource _failed = new();
    private string? _failure;
    private long _skipped;
    private volatile bool _isClosing;

    /// <summary>The send failure that stops the mirror, or null.</summary>
    public string? Failure => Volatile.Read(ref _failure);

    /// <summary>Cancelled after <see cref="Failure"/> is set.</summary>
    public CancellationToken Failed => _failed.Token;

    /// <summary>The number of records that failed with <c>--abort.on.send.failure false</c>.</summary>
    public long Skipped => Interlocked.Read(ref _skipped);

    /// <summary>Enqueues a record. As in Apache Kafka, the partitioner chooses its partition.</summary>
    public async ValueTask SendAsync(ConsumeResult<byte[]?, byte[]?> record, CancellationToken cancellationToken)
    {
        var copy = new ProducerRecord<byte[]?, byte[]?>(record.Topic, record.Key, record.Value)
        {
            Timestamp = record.Timestamp < 0 ? null : record.Timestamp,
            Headers = record.Headers,
        };
        var origin = new Origin(record.TopicPartition, record.Offset);
        try
        {
            await _producer.EnqueueAsync(copy, this, origin, cancellationToken);
        }
        catch (KafkaException error)
        {
            OnFailed(origin, error);
        }

        if (isSync)
            await _producer.FlushAsync(cancellationToken);
    }

    /// <summary>Waits for all enqueued records, and returns whether their offsets may be committed.</summary>
    public async Task<bool> FlushAsync(CancellationToken cancellationToken)
    {
        if (Failure is null)
            await _producer.FlushAsync(cancellationToken);
        return Failure is null;
    }

    public void OnDelivery(in DeliveryReport report, KafkaException? error, object? state)
    {
        if (error is not null)
            OnFailed((Origin)state!, error);
    }

    // Each stream has flushed the records whose offsets it has committed, so the remaining ones are dropped.
    public async ValueTask DisposeAsync()
    {
        _isClosing = true;
        await _producer.CloseAsync(TimeSpan.Zero);
        _failed.Dispose();
    }

    private void OnFailed(Origin origin, KafkaException error)
    {
        if (_isClosing)
            return;
        if (!abortsOnFailure)
        {
            Interlocked.Increment(ref _skipped);
            LegacyMirrorLogMessages.RecordSkipped(logger, origin.Offset, origin.Partition, error.Message);
        }
        else if (
            Interlocked.CompareExchange(ref _failure, $"Failed to send the record at offset {origin.Offset} of {origin.Partition}: {error.Message}", null)
            is null
        )
        {
            _ = _failed.CancelAsync();
        }
    }

    private sealed record Origin(TopicPartition Partition, long Offset);
}
