using Barnabas.Client.Metadata;
using Barnabas.Client.Serialization;
using Barnabas.Client.Telemetry;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Producer;

// The send path: serialize, choose a partition and append to a batch. Completes synchronously if metadata and memory are available; otherwise the slow path
// waits for them and retries.
public sealed partial class Producer<TKey, TValue>
{
    /// <summary>Sends a record and waits for its delivery.</summary>
    /// <param name="record">The record.</param>
    /// <param name="cancellationToken">Cancels the wait. A record that is already in a batch may still be delivered.</param>
    /// <exception cref="ProduceException">Delivery failed.</exception>
    /// <exception cref="KafkaException">
    /// The record was not enqueued: too large, no such partition, or no metadata or memory within <c>max.block.ms</c> (<see cref="KafkaTimeoutException"/>).
    /// </exception>
    /// <exception cref="Serialization.SerializationException">Serialization failed.</exception>
    /// <exception cref="ObjectDisposedException">The producer is closed.</exception>
    public Task<DeliveryReport> ProduceAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default)
    {
        var completion = new TaskCompletionSource<DeliveryReport>(TaskCreationOptions.RunContinuationsAsynchronously);
        var taken = EnqueueAsync(record, TaskDelivery.Instance, completion, cancellationToken);
        return taken.IsCompletedSuccessfully && !cancellationToken.CanBeCanceled ? completion.Task.Joined() : AfterAsync(taken, completion, cancellationToken);

        static async Task<DeliveryReport> AfterAsync(ValueTask taken, TaskCompletionSource<DeliveryReport> delivery, CancellationToken cancellationToken)
        {
            OneThread.LeaveCallersContext();
            await taken;

            // Unlike WaitAsync, this leaves no task whose later failure would be reported as unobserved.
            using var registration = cancellationToken.UnsafeRegister(
                static (state, token) => ((TaskCompletionSource<DeliveryReport>)state!).TrySetCanceled(token),
                delivery
            );
            return await delivery.Task;
        }
    }

    /// <summary>Enqueues a record. <see cref="FlushAsync"/> waits for its delivery, and throws if that fails.</summary>
    /// <returns>Completes when the record is in a batch, which is immediate if metadata and memory are available.</returns>
    /// <inheritdoc cref="EnqueueAsync(ProducerRecord{TKey, TValue}, IDeliveryHandler?, object?, CancellationToken)"/>
    public ValueTask EnqueueAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default) =>
        EnqueueAsync(record, handler: null, state: null, cancellationToken);

    /// <summary>
    /// Enqueues a record. The callback runs when delivery succeeds or fails. Callbacks run on the thread pool, one at a time and in order, and may block.
    /// </summary>
    /// <returns>Completes when the record is in a batch, which is immediate if metadata and memory are available.</returns>
    /// <inheritdoc cref="EnqueueAsync(ProducerRecord{TKey, TValue}, IDeliveryHandler?, object?, CancellationToken)"/>
    public ValueTask EnqueueAsync(
        ProducerRecord<TKey, TValue> record,
        Action<DeliveryReport, KafkaException?> onDelivery,
        CancellationToken cancellationToken = default
    ) => EnqueueAsync(record, _accumulator.Callbacks, onDelivery, cancellationToken);

    /// <summary>Enqueues a record without allocating. The handler is called when delivery succeeds or fails.</summary>
    /// <param name="record">The record.</param>
    /// <param name="handler">The delivery handler, or null to let the next flush report a failure.</param>
    /// <param name="state">An object to pass to the handler.</param>
    /// <param name="cancellationToken">Cancels the wait for serializers, metadata and memory.</param>
    /// <returns>Completes when the record is in a batch, which is immediate if metadata and memory are available.</returns>
    /// <exception cref="KafkaException">
    /// It was not taken: too large, no such partition, or no metadata or memory within <c>max.block.ms</c> (<see cref="KafkaTimeoutException"/>).
    /// </exception>
    /// <exception cref="Serialization.SerializationException">Serialization failed.</exception>
    /// <exception cref="ObjectDisposedException">The producer is closed.</exception>
    public ValueTask EnqueueAsync(
        ProducerRecord<TKey, TValue> record,
        IDeliveryHandler? handler,
        object? state = null,
        CancellationToken cancellationToken = default
    )
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled(cancellationToken);
        OnEnqueuing(handler);
        var traced = ClientTelemetry.Source.HasListeners() ? TracedDelivery.Start(ref record, handler, state, _options.ClientId) : null;
        if (traced is not null)
            handler = traced;
        try
        {
            _transactions?.OnProduce();
            if (!IsAsynchronous && TryEnqueueNow(record, handler, state))
                return default;
            var taken = SerializeAndEnqueueAsync(record, handler, state, cancellationToken);
            if (taken.IsCompletedSuccessfully)
                return default;
            return new ValueTask(traced is null ? taken : AfterAsync(taken, traced));
        }
        catch (Exception e)
        {
            OnRecordRejected(e);
            traced?.End(e);
            return ValueTask.FromException(e);
        }

        static async Task AfterAsync(Task taken, TracedDelivery traced)
        {
            OneThread.LeaveCallersContext();
            try
            {
                await taken;
            }
            catch (Exception e)
            {
                traced.End(e);
                throw;
            }
        }
    }

    /// <summary>
    /// Enqueues a record without waiting. Returns false if metadata or memory is unavailable. If an asynchronous serializer has to wait, the record is
    /// accepted, and a later failure is reported to the handler.
    /// </summary>
    /// <inheritdoc cref="EnqueueAsync(ProducerRecord{TKey, TValue}, IDeliveryHandler?, object?, CancellationToken)"/>
    public bool TryEnqueue(in ProducerRecord<TKey, TValue> record, IDeliveryHandler? handler, object? state = null)
    {
        OnEnqueuing(handler);
        var taken = record;
        var traced = ClientTelemetry.Source.HasListeners() ? TracedDelivery.Start(ref taken, handler, state, _options.ClientId) : null;
        try
        {
            _transactions?.OnProduce();
            if (IsAsynchronous ? TrySerializeAndEnqueue(taken, traced ?? handler, state) : TryEnqueueNow(taken, traced ?? handler, state))
                return true;
            traced?.Discard();
            return false;
        }
        catch (KafkaException e)
        {
            OnRecordRejected(e);
            traced?.End(e);
            throw;
        }
    }

    /// <summary>Tries to enqueue a serialized record that has passed <see cref="RequireSize"/>, without waiting or creating a trace span.</summary>
    /// <exception cref="KafkaException">The producer or its transaction has failed.</exception>
    internal bool TryEnqueueBytes(string name, int? partition, in SerializedRecord record)
    {
        _transactions?.OnProduce();
        var (queues, now, reserved) = (_accumulator.Topic(name), _sender.NowMs, 0);
        return FindTopicIfNoneWaits(name, partition, queues, now) is { } topic
            && Append(record, partition, topic, queues, now, ref reserved, out _) == EnqueueStatus.Taken;
    }

    // As in the Java producer, a KafkaException fails the transaction, but an API usage error does not.
    private void OnRecordRejected(Exception error)
    {
        if (error is KafkaException refusal)
            _transactions?.OnRecordRejected(refusal);
    }

    private bool TryEnqueueNow(in ProducerRecord<TKey, TValue> record, IDeliveryHandler? handler, object? state)
    {
        ArgumentNullException.ThrowIfNull(record.Topic, nameof(record));
        var (queues, now, reserved) = (_accumulator.Topic(record.Topic), _sender.NowMs, 0);
        if (FindTopicIfNoneWaits(record.Topic, record.Partition, queues, now) is not { } topic)
            return false;
        var scratch = SerializationScratch.Take();
        try
        {
            var headers = scratch.Headers;
            if (record.Headers is not null && HasCustomSerializer)
                headers.AddRange(record.Headers);
            var hasKey = Serialize(_keySerializer, record.Key, scratch.Key, new(record.Topic, IsKey: true) { Headers = headers }, out var key);
            var hasValue = Serialize(_valueSerializer, record.Value, scratch.Value, new(record.Topic, IsKey: false) { Headers = headers }, out var value);
            var sentHeaders = HasCustomSerializer ? headers : record.Headers;
            var serialized = new SerializedRecord
            {
                Timestamp = record.Timestamp ?? _cluster.Time.GetUtcNow().ToUnixTimeMilliseconds(),
                HasKey = hasKey,
                Key = key,
                HasValue = hasValue,
                Value = value,
                Headers = sentHeaders,
                Handler = handler,
                State = state,
                UpperBoundBytes = RecordSizes.RecordSizeUpperBound(hasKey ? key.Length : -1, hasValue ? value.Length : -1, sentHeaders),
            };
            RequireSize(serialized.UpperBoundBytes);
            return Append(serialized, record.Partition, topic, queues, now, ref reserved, out _) == EnqueueStatus.Taken;
        }
        finally
        {
            scratch.Return();
        }
    }

    private EnqueueStatus TryEnqueueCopy(
        in ProducerRecord<byte[]?, byte[]?> record,
        TopicQueues queues,
        IDeliveryHandler? handler,
        object? state,
        ref int reservedBytes,
        out int neededBytes
    )
    {
        neededBytes = 0;
        var now = _sender.NowMs;
        if (FindTopic(record.Topic, record.Partition, queues, now) is not { } topic)
            return EnqueueStatus.NeedsMetadata;
        if (record.Partition is null && queues.MissingPartitions.HasWaiters(null, topic.Partitions.Count))
            return EnqueueStatus.NeedsTurn;
        var serialized = new SerializedRecord
        {
            Timestamp = record.Timestamp ?? _cluster.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            HasKey = record.Key is not null,
            Key = record.Key,
            HasValue = record.Value is not null,
            Value = record.Value,
            Headers = record.Headers,
            Handler = handler,
            State = state,
            UpperBoundBytes = RecordSizes.RecordSizeUpperBound(record.Key?.Length ?? -1, record.Value?.Length ?? -1, record.Headers),
        };
        RequireSize(serialized.UpperBoundBytes);
        return Append(serialized, record.Partition, topic, queues, now, ref reservedBytes, out neededBytes);
    }

    private TopicMetadata? FindTopicIfNoneWaits(string name, int? partition, TopicQueues queues, long now) =>
        queues.SendLock.IsEmpty
        && FindTopic(name, partition, queues, now) is { } topic
        && !queues.MissingPartitions.HasWaiters(partition, topic.Partitions.Count)
            ? topic
            : null;

    // Returns null if the topic or the requested partition is not in the metadata yet.
    private TopicMetadata? FindTopic(string name, int? partition, TopicQueues queues, long now)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _closed) != 0, this);
        if (_sender.Fatal is { } fatal)
            throw fatal;
        if (queues.ShouldTouch(now))
            Touch(name);
        if (!_cluster.Metadata.Current.Topics.TryGetValue(name, out var topic))
            return null;
        ArgumentOutOfRangeException.ThrowIfNegative(partition ?? 0, "record");
        return (partition ?? 0) < topic.Partitions.Count ? topic : null;
    }

    private static bool Serialize<T>(ISerializer<T> serializer, T data, PooledBuffer scratch, SerializationContext context, out ReadOnlySpan<byte> bytes)
    {
        // Byte arrays skip the scratch buffer and are copied directly into the batch.
        if (serializer is ByteArraySerializer && data is byte[] array)
        {
            bytes = array;
            return true;
        }
        var hasData = serializer.Serialize(data, scratch, context);
        bytes = scratch.WrittenSpan;
        return hasData;
    }

    private EnqueueStatus Append(
        in SerializedRecord record,
        int? wanted,
        TopicMetadata topic,
        TopicQueues queues,
        long now,
        ref int reservedBytes,
        out int neededBytes
    )
    {
        var isSticky = false;
        var partition = wanted ?? ChoosePartition(record, topic, queues, out isSticky);
        var appended = _accumulator.TryAppend(queues.Get(partition), record, now, ref reservedBytes, out neededBytes);
        if (appended is not { } result)
            return EnqueueStatus.NeedsMemory;
        _transactions?.OnRecordAppended();
        if (isSticky)
            queues.Sticky.Count(partition, record.UpperBoundBytes, result.CompletedBatch, topic, queues);
        return EnqueueStatus.Taken;
    }

    private int ChoosePartition(in SerializedRecord record, TopicMetadata topic, TopicQueues queues, out bool isSticky)
    {
        isSticky = false;
        if (_options.Partitioner is { } partitioner)
        {
            var chosen = partitioner.Partition(topic, record.HasKey, record.Key, record.Value);
            return chosen >= 0 && chosen < topic.Partitions.Count
                ? chosen
                : throw new ArgumentException(
                    $"The partitioner chose partition {chosen} of topic {topic.Name}, which has {topic.Partitions.Count} partitions."
                );
        }
        if (record.HasKey && !_options.IgnoreKeys)
            return Murmur2.PartitionForKey(record.Key, topic.Partitions.Count);
        isSticky = true;
        return queues.Sticky.Current(topic, queues);
    }

    /// <summary>Rejects a record that cannot fit in a request.</summary>
    /// <exception cref="KafkaException">The record is too large.</exception>
    internal void RequireSize(int recordBytes)
    {
        if (_options.AcceptsAnyRecordSize)
            return;
        var bytes = recordBytes + RecordBatchLayout.HeaderBytes;
        if (bytes > _options.MaxRequestSizeBytes)
        {
            throw new KafkaException(
                ErrorCode.MessageTooLarge,
                $"The message is {bytes} bytes when serialized which is larger than {_options.MaxRequestSizeBytes}, which is the value of the "
                    + $"max.request.size configuration."
            ).Because(FailureCause.RequestTooLarge);
        }
        if (bytes > _options.BufferMemoryBytes)
        {
            throw new KafkaException(
                ErrorCode.MessageTooLarge,
                $"The message is {bytes} bytes when serialized which is larger than the total memory buffer you have configured with the "
                    + $"buffer.memory configuration."
            );
        }
    }

    private Task EnqueueSlowlyAsync(string name, int? wanted, AppendAttempt tryAppend, CancellationToken cancellationToken) =>
        EnqueueSlowlyAsync(name, wanted, _ => new(tryAppend), cancellationToken);

    // The send takes its place in the topic's queue before it waits for serializers, so that flushes wait for it and later sends stay behind it.
    private async Task EnqueueSlowlyAsync(
        string name,
        int? wanted,
        Func<MaxBlockDeadline, ValueTask<AppendAttempt>> serialize,
        CancellationToken cancellationToken
    )
    {
        OneThread.LeaveCallersContext();
        if (_accumulator.Callbacks.IsCaller)
            _accumulator.Callbacks.ReleaseMemory();
        var aborted = _transactions?.Aborted ?? default;
        using var block = new MaxBlockDeadline(_options.MaxBlock, _cluster.Time, cancellationToken, _closing.Token, aborted);
        var queues = _accumulator.Topic(name);
        using var place = queues.SendLock.Enter();
        AsyncFifoLock.Place? partitionPlace = null;
        var reserved = 0;
        try
        {
            var tryAppend = await serialize(block);
            await WaitForTurnAsync(place.Turn, name, wanted, block);
            if (wanted is { } partition && await MustWaitForPartitionAsync(name, partition, queues, block))
            {
                partitionPlace = queues.MissingPartitions.Enter(partition);
                place.Dispose();
                await WaitForTurnAsync(partitionPlace.Turn, name, wanted, block);
            }
            while (true)
            {
                _transactions?.OnProduceAfterWait();
                switch (tryAppend(queues, ref reserved, out var needed))
                {
                    case EnqueueStatus.Taken:
                        return;
                    case EnqueueStatus.NeedsMetadata:
                        await WaitForPartitionAsync(name, wanted, block);
                        break;
                    case EnqueueStatus.NeedsTurn:
                        var count = _cluster.Metadata.Current.Topics.GetValueOrDefault(name)?.Partitions.Count ?? 0;
                        await WaitForTurnAsync(queues.MissingPartitions.WhenDrained(count), name, wanted, block);
                        break;
                    default:
                        await ReserveAsync(needed - reserved, block);
                        reserved = needed;
                        break;
                }
            }
        }
        catch (OperationCanceledException e) when (_closing.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new ObjectDisposedException("Producer closed while send in progress", e);
        }
        catch (OperationCanceledException e) when (aborted.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new KafkaException(ErrorCode.TransactionAbortable, "Failing record since transaction was aborted", e);
        }
        catch (KafkaException e)
        {
            OnRecordRejected(e);
            throw;
        }
        finally
        {
            partitionPlace?.Dispose();
            if (reserved > 0)
                _accumulator.Memory.Release(reserved);
        }
    }

    private async ValueTask<bool> MustWaitForPartitionAsync(string name, int partition, TopicQueues queues, MaxBlockDeadline block)
    {
        var topic = FindTopic(name, null, queues, _sender.NowMs) ?? await WaitForTopicAsync(name, block);
        return partition >= topic.Partitions.Count || queues.MissingPartitions.HasWaiters(partition, topic.Partitions.Count);
    }

    private async Task WaitForTurnAsync(Task turn, string name, int? wanted, MaxBlockDeadline block)
    {
        try
        {
            await turn.WaitAsync(block.Token);
        }
        catch (OperationCanceledException) when (block.IsExpired)
        {
            // The sends ahead of this one are waiting for the same thing.
            var topic = _cluster.Metadata.Current.Topics.GetValueOrDefault(name);
            if (wanted >= topic?.Partitions.Count)
                throw PartitionTimedOut(wanted, topic);
            throw new KafkaTimeoutException(
                topic is not null
                    ? $"Failed to allocate memory within the configured max blocking time {_options.MaxBlock.TotalMilliseconds:0} ms."
                    : $"Topic {name} not present in metadata after {_options.MaxBlock.TotalMilliseconds:0} ms.{_cluster.Metadata.DescribeOutage()}"
            ).Because(topic is null ? _cluster.Metadata.OutageCause ?? FailureCause.TopicNotInMetadata : null);
        }
    }

    private async Task WaitForPartitionAsync(string name, int? wanted, MaxBlockDeadline block)
    {
        var topic = await WaitForTopicAsync(name, block);
        try
        {
            while (topic.Partitions.Count <= (wanted ?? 0))
            {
                var snapshot = await _cluster.Metadata.RefreshAsync(block.Token);
                if (snapshot.Topics.TryGetValue(name, out var renewed))
                    topic = renewed;
                if (topic.Partitions.Count <= (wanted ?? 0))
                    await Task.Delay(_options.RetryBackoff, _cluster.Time, block.Token);
            }
        }
        catch (OperationCanceledException) when (block.IsExpired)
        {
            throw PartitionTimedOut(wanted, topic);
        }
    }

    private KafkaTimeoutException PartitionTimedOut(int? partition, TopicMetadata topic) =>
        new(
            $"Partition {partition} of topic {topic.Name} with partition count {topic.Partitions.Count} is not present in metadata after "
                + $"{_options.MaxBlock.TotalMilliseconds:0} ms."
        );

    private async Task ReserveAsync(int bytes, MaxBlockDeadline block)
    {
        try
        {
            if (_accumulator.Memory.TryReserve(bytes))
                return;
            var reservation = _accumulator.Memory.ReserveAsync(bytes, block.Token);

            // The sender ends the linger time once it sees a waiter.
            _accumulator.Signal.Set();
            await reservation;
        }
        catch (OperationCanceledException) when (block.IsExpired)
        {
            throw new KafkaTimeoutException(
                $"Failed to allocate {bytes} bytes within the configured max blocking time {_options.MaxBlock.TotalMilliseconds:0} ms. "
                    + $"Total memory: {_accumulator.Memory.TotalBytes} bytes. Available memory: {_accumulator.Memory.AvailableBytes} bytes."
            );
        }
    }

    // Keeps the topic's metadata up to date. Errors surface when a send waits for the topic.
    private void Touch(string topic)
    {
        if (_cluster.Metadata.Current.Topics.ContainsKey(topic))
            _ = _cluster.Metadata.GetTopicAsync(topic, CancellationToken.None).AsTask();
    }

    private delegate EnqueueStatus AppendAttempt(TopicQueues queues, ref int reservedBytes, out int neededBytes);

    private enum EnqueueStatus
    {
        Taken,
        NeedsMetadata,
        NeedsTurn,
        NeedsMemory,
    }
}
