#nullable enable
using System.Collections.Concurrent;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;

namespace Confluent.Kafka;

// Messages that wait for an asynchronous serializer of Barnabas.Client. They count as outstanding, so flushes and commits wait for them.
internal sealed partial class SharedProducer
{
    private readonly ConcurrentDictionary<string, AsyncFifoLock> _serializing = new(StringComparer.Ordinal);
    private readonly Lock _purgeGate = new();
    private CancellationTokenSource _purged = new();
    private int _commitCalls;

    // 1 while a waiting message is passed to Send, which counts it a second time.
    private volatile int _countedTwice;

    public bool IsSerializing(string topic) => _serializing.TryGetValue(topic, out var queue) && !queue.IsEmpty;

    /// <summary>Sends a message after its serializers and the topic's earlier messages, waiting up to <c>message.timeout.ms</c>.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="call">The running serializers.</param>
    /// <param name="send">Enqueues the serialized record.</param>
    /// <param name="fail">Creates the exception for an error, with the serializer's exception if there is one.</param>
    public async Task<Delivery> SendInOrderAsync(
        string topic,
        SerializationCall call,
        Func<ProducerRecord<byte[]?, byte[]?>, Delivery> send,
        Func<ErrorCode, Exception?, KafkaException> fail
    )
    {
        var (commitCalls, purged) = (Volatile.Read(ref _commitCalls), Volatile.Read(ref _purged).Token);
        using var place = _serializing.GetOrAdd(topic, static _ => new()).Enter();
        using var deadline = new MaxBlockDeadline(_client.Options.DeliveryTimeout, TimeProvider.System, default, purged);
        try
        {
            if (Interlocked.Increment(ref _messages) > _maxMessages || _isDisposed != 0)
            {
                call.Abandon();
                ObjectDisposedException.ThrowIf(_isDisposed != 0, this);
                throw fail(ErrorCode.Local_QueueFull, null);
            }
            var record = await WaitAsync();
            lock (_purgeGate)
            {
                if (purged.IsCancellationRequested)
                    throw fail(ErrorCode.Local_PurgeQueue, null);
                _countedTwice = 1;
                try
                {
                    return send(record);
                }
                finally
                {
                    _countedTwice = 0;
                }
            }
        }
        catch (KafkaException error) when (commitCalls != Volatile.Read(ref _commitCalls) && !purged.IsCancellationRequested)
        {
            // The application has requested a commit without seeing this failure.
            _transactionError ??= error.Error;
            throw;
        }
        finally
        {
            ReleaseMessage(new SilentDelivery(0));
        }

        async Task<ProducerRecord<byte[]?, byte[]?>> WaitAsync()
        {
            try
            {
                var record = await call.WaitAsync(deadline.Token);
                await place.Turn.WaitAsync(deadline.Token);
                return record;
            }
            catch (OperationCanceledException) when (deadline.Token.IsCancellationRequested)
            {
                throw fail(deadline.IsExpired ? ErrorCode.Local_MsgTimedOut : ErrorCode.Local_PurgeQueue, null);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                throw fail(call.IsKeyFailure ? ErrorCode.Local_KeySerialization : ErrorCode.Local_ValueSerialization, error);
            }
        }
    }

    private void PurgeSerializing()
    {
        lock (_purgeGate)
            _ = Interlocked.Exchange(ref _purged, new()).CancelAsync();
    }
}
