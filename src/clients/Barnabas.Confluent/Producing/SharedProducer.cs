#nullable enable
using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Protocol.Records;

namespace Confluent.Kafka;

/// <summary>
/// Sends serialized messages for one or more <see cref="IProducer{TKey, TValue}"/> instances. Enqueueing never waits for the cluster. Handlers run on a
/// dedicated thread, or inside Poll and Flush. Thread-safe.
/// </summary>
internal sealed partial class SharedProducer : IDeliveryHandler, IDisposable
{
    // Events are served in batches, so that a thread in Poll is not woken for each message.
    private const int MaxEventsPerBatch = 1000;

    private static readonly Error NoError = new(ErrorCode.NoError);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FirstTokenWait = TimeSpan.FromSeconds(1);

    private readonly Barnabas.Client.Producer.Producer<byte[]?, byte[]?> _client;
    private readonly PendingMessages _pending;
    private readonly UnobservedFailures _unobserved;
    private readonly long _maxMessages;
    private readonly long _maxBytes;
    private readonly int _maxMessageBytes;
    private readonly bool _reportsOnlyFailures;
    private readonly bool _isManual;
    private readonly Thread? _thread;
    private readonly ManualResetEventSlim _served = new();
    private readonly Lock _waitGate = new();
    private TaskCompletionSource? _emptied;
    private long _messages;
    private long _bytes;
    private long _dropped;
    private long _sentMessages;
    private long _sentBytes;
    private long _servedSincePoll;
    private int _isDisposed;

    /// <exception cref="InvalidOperationException">Properties conflict.</exception>
    public SharedProducer(
        ClientSettings settings,
        ClientEvents events,
        IReadOnlyDictionary<string, PartitionerDelegate> partitioners,
        PartitionerDelegate? partitioner
    )
    {
        Settings = settings;
        Events = events;
        _unobserved = new UnobservedFailures(TimeProvider.System, events);
        _maxMessages = settings.Int("queue.buffering.max.messages") is > 0 and var most ? most : long.MaxValue;
        _maxBytes = settings.Int("queue.buffering.max.kbytes") * 1024L;
        _maxMessageBytes = settings.Int("message.max.bytes");
        _reportsOnlyFailures = settings.Is("delivery.report.only.error");
        _isManual = !settings.Is("dotnet.producer.enable.background.poll");
        var environment = events.CreateEnvironment(retriesLogin: true);
        var options = settings.ProducerOptions() with
        {
            Partitioner = new KeyPartitioner(
                settings["partitioner"]!,
                settings.Time("sticky.partitioning.linger.ms"),
                partitioners,
                partitioner,
                environment.Random
            ),
        };
        try
        {
            _client = Blocking.Start(() =>
                new Barnabas.Client.Producer.Producer<byte[]?, byte[]?>(
                    options,
                    Barnabas.Client.Serialization.Serializers.ByteArray,
                    Barnabas.Client.Serialization.Serializers.ByteArray,
                    environment
                )
            );
        }
        catch (Barnabas.Configuration.ConfigException error)
        {
            throw new InvalidOperationException(error.Message, error);
        }
        events.Brokers.Attach(_client.Cluster);
        _pending = new PendingMessages(
            _client.Cluster,
            events,
            settings.Time("topic.metadata.propagation.max.ms"),
            message => TryEnqueue(message.Record, message.Delivery),
            FailPending
        );
        Library.Opened();
        events.LogWarnings();
        if (_isManual)
            return;
        _thread = new Thread(Serve) { IsBackground = true, Name = settings.Name };
        _thread.Start();
    }

    public ClientSettings Settings { get; }

    public ClientEvents Events { get; }

    /// <summary>Whether delivery reports are enabled.</summary>
    public bool DeliveryReportsEnabled => Settings.Is("dotnet.producer.enable.delivery.reports");

    /// <summary>Enqueues a message. The caller can reuse the record's arrays as soon as this returns.</summary>
    /// <returns>The error if the message was rejected; otherwise null.</returns>
    public Error? Send(in ProducerRecord<byte[]?, byte[]?> record, Delivery delivery)
    {
        ObjectDisposedException.ThrowIf(_isDisposed != 0, this);
        if (record.Topic is null)
            return ErrorCode.Local_InvalidArg;
        if (delivery.SizeInBytes > _maxMessageBytes)
            return ErrorCode.MsgSizeTooLarge;
        if (_pending.IsMissing(record.Topic))
            return ErrorCode.Local_UnknownTopic;
        var messages = Interlocked.Increment(ref _messages);
        if (Interlocked.Add(ref _bytes, delivery.SizeInBytes) > _maxBytes || messages - _countedTwice > _maxMessages)
        {
            ReleaseMessage(delivery);
            return ErrorCode.Local_QueueFull;
        }
        (delivery.Owner, delivery.Topic) = (this, record.Topic);
        try
        {
            if (_pending.Contains(record.Topic) || !TryEnqueue(record, delivery))
            {
                var timestamp = record.Timestamp ?? TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
                _pending.Add(new(Copy(record) with { Timestamp = timestamp }, delivery, new Deadline(_client.Options.DeliveryTimeout)));
            }
            return null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The application's partitioner can throw any exception.
            ReleaseMessage(delivery);
            var rejection = error.ToError();
            Events.ReportIfFatal(rejection);
            return rejection;
        }
    }

    /// <inheritdoc/>
    void IDeliveryHandler.OnDelivery(in DeliveryReport report, BarnabasException? error, object? state) =>
        Settle((Delivery)state!, report.TopicPartition.Partition, report.Offset, report.Timestamp, error is null ? null : OfDelivery(error));

    /// <summary>The number of delivery handlers that are running on the current thread. Their messages count as outstanding until they return.</summary>
    public ThreadLocal<int> RunningHandlers { get; } = new();

    /// <summary>Releases a message after its delivery report.</summary>
    public void OnReported(Delivery delivery) => ReleaseMessage(delivery);

    /// <summary>Logs the failure of a message without a delivery handler, unless the application has aborted its transaction.</summary>
    public void OnUnobservedFailure(string topic, Error error)
    {
        if (error.Code != ErrorCode.Local_PurgeQueue)
            _unobserved.Add(topic, 1, error.Code.ToString(), error.Reason);
    }

    /// <summary>Calls handlers, or waits until the background thread has served events.</summary>
    /// <returns>The number of events served since the last call.</returns>
    public int Poll(TimeSpan timeout)
    {
        ObjectDisposedException.ThrowIf(_isDisposed != 0, this);
        if (_isManual)
            return Events.Callbacks.Run(timeout);
        var deadline = new Deadline(timeout);
        while (true)
        {
            _served.Reset();
            var served = Interlocked.Exchange(ref _servedSincePoll, 0);
            if (served > 0 || deadline.HasExpired || _isDisposed != 0)
                return (int)Math.Min(served, int.MaxValue);
            _served.Wait(deadline.Remaining(CheckInterval));
        }
    }

    /// <summary>Sends all messages without lingering, and waits for their delivery reports.</summary>
    /// <returns>The number of messages that are still outstanding.</returns>
    public int Flush(TimeSpan timeout)
    {
        ObjectDisposedException.ThrowIf(_isDisposed != 0, this);
        TryFlush(new Deadline(timeout));
        return (int)Interlocked.Read(ref _messages);
    }

    /// <inheritdoc cref="Flush(TimeSpan)"/>
    public void Flush(CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_isDisposed != 0, this);
        while (!TryFlush(new Deadline(CheckInterval)))
            cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>The statistics in librdkafka's JSON format.</summary>
    public string Statistics() => Kafka.Statistics.Write(Settings, Events, json =>
        {
            json.WriteNumber("msg_cnt", Interlocked.Read(ref _messages));
            json.WriteNumber("msg_size", Interlocked.Read(ref _bytes));
            json.WriteNumber("msg_max", _maxMessages);
            json.WriteNumber("msg_size_max", _maxBytes);
            json.WriteNumber("txmsgs", Interlocked.Read(ref _sentMessages));
            json.WriteNumber("txmsg_bytes", Interlocked.Read(ref _sentBytes));
            json.WriteStartObject("topics");
            json.WriteEndObject();
        });

    /// <summary>Fails outstanding messages. As with librdkafka, the application has to flush first.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        PurgeSerializing();
        _pending.Purge();
        Blocking.Run(() => _client.CloseAsync(TimeSpan.Zero));
        _unobserved.Dispose();
        if (Interlocked.Read(ref _dropped) is > 0 and var undelivered)
            Events.Log(SyslogLevel.Warning, "TERMINATE", $"The producer was disposed with {undelivered} undelivered messages. Call Flush before Dispose.");
        Events.Dispose();
        Events.Callbacks.Wake();
        Library.Closed();
    }

    private bool TryFlush(Deadline deadline)
    {
        // A handler that flushes has to run the handlers that are queued behind it.
        var serves = _isManual || Thread.CurrentThread == _thread;
        // librdkafka serves queued events even with a zero timeout, and applications use that to acquire the first token.
        if (serves)
            Events.Callbacks.Run(TimeSpan.Zero);
        else
            Events.FirstTokenRequest.Wait(FirstTokenWait);
        using var done = new CancellationTokenSource();
        var sending = Task.CompletedTask;
        try
        {
            while (Interlocked.Read(ref _messages) > RunningHandlers.Value)
            {
                // Messages that waited for metadata, or that were produced since, must not linger either.
                if (sending.IsCompleted)
                    sending = Blocking.Start(() => SendNowAsync(done.Token));
                if (deadline.HasExpired || _isDisposed != 0)
                    return _isDisposed != 0;
                if (serves)
                    Events.Callbacks.Run(deadline.Remaining(CheckInterval));
                else
                    Emptied().Wait(deadline.Remaining(CheckInterval));
            }
            return true;
        }
        finally
        {
            done.Cancel();
        }
    }

    private static ProducerRecord<byte[]?, byte[]?> Copy(in ProducerRecord<byte[]?, byte[]?> record) =>
        record with
        {
            Key = (byte[]?)record.Key?.Clone(),
            Value = (byte[]?)record.Value?.Clone(),
            Headers = record.Headers?.Select(header => header.Value is { } value ? new RecordHeader(header.Key, value.ToArray()) : header).ToArray(),
        };

    private bool TryEnqueue(in ProducerRecord<byte[]?, byte[]?> record, Delivery delivery)
    {
        var metadata = _client.Cluster.Metadata;
        if (
            record.Partition is not { } partition
            || !metadata.Current.Topics.TryGetValue(record.Topic, out var topic)
            || (partition >= 0 && partition < topic.Partitions.Count)
        )
            return _client.TryEnqueue(record, this, delivery);
        // The partition may have been added since the last update.
        metadata.RequestUpdate();
        throw new KafkaException(ErrorCode.Local_UnknownPartition);
    }

    private void FailPending(PendingMessage message, Error error)
    {
        // The underlying client has not seen this message, and would commit the transaction without it.
        _transactionError ??= error;
        Settle(message.Delivery, message.Record.Partition ?? Partition.Any.Value, -1, -1, error, wasSent: false);
    }

    private void Serve()
    {
        while (true)
        {
            var served = 0;
            while (served < MaxEventsPerBatch && Events.RunNextCallback())
                served++;
            if (served > 0)
            {
                Interlocked.Add(ref _servedSincePoll, served);
                _served.Set();
            }
            else if (_isDisposed != 0)
            {
                return;
            }
            else
            {
                Events.Callbacks.Arrival.Wait();
            }
        }
    }

    private async Task SendNowAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _client.FlushAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // The caller reports the number of outstanding messages.
        }
    }

    private void Settle(Delivery delivery, int partition, long offset, long timestamp, Error? error, bool wasSent = true)
    {
        var status = error is null
            ? offset < 0 && _client.Options.Acks == Barnabas.Client.Producer.Acks.None
                ? PersistenceStatus.PossiblyPersisted
                : PersistenceStatus.Persisted
            : wasSent && error.Code is ErrorCode.Local_MsgTimedOut or ErrorCode.Local_Transport or ErrorCode.RequestTimedOut
                ? PersistenceStatus.PossiblyPersisted
                : PersistenceStatus.NotPersisted;
        delivery.Outcome = new DeliveryOutcome(partition, offset < 0 ? Offset.Unset : offset, timestamp, status, error ?? NoError);
        if (error is null)
        {
            Interlocked.Increment(ref _sentMessages);
            Interlocked.Add(ref _sentBytes, delivery.SizeInBytes);
        }
        else if (_isDisposed != 0)
        {
            Interlocked.Increment(ref _dropped);
            delivery.IsDropped = true;
        }
        if (delivery.CanRunInline && !_isManual)
        {
            // Counted before the application can see the result; a waiting Poll is woken after the queue has capacity again.
            Interlocked.Increment(ref _servedSincePoll);
            delivery.Run();
            if (!_served.IsSet)
                _served.Set();
        }
        else if (error is null && _reportsOnlyFailures && !delivery.CanRunInline)
        {
            ReleaseMessage(delivery);
        }
        else
        {
            Events.Callbacks.Post(delivery);
        }
    }

    private static Error OfDelivery(BarnabasException error) =>
        error switch
        {
            KafkaTimeoutException => new Error(ErrorCode.Local_MsgTimedOut, error.Message),
            { ErrorCode: BarnabasErrorCode.TransactionAbortable } => new Error(ErrorCode.Local_PurgeQueue),
            _ => error.ToError(),
        };

    private void ReleaseMessage(Delivery delivery)
    {
        Interlocked.Add(ref _bytes, -delivery.SizeInBytes);
        if (Interlocked.Decrement(ref _messages) > 0 || Volatile.Read(ref _emptied) is null)
            return;
        lock (_waitGate)
        {
            _emptied?.TrySetResult();
            _emptied = null;
        }
    }

    private Task Emptied()
    {
        lock (_waitGate)
        {
            _emptied ??= new TaskCompletionSource();
            var emptied = _emptied.Task;
            // The last message may have completed before the waiter was registered. Any later completion sees the waiter.
            Interlocked.MemoryBarrier();
            if (Interlocked.Read(ref _messages) == 0)
            {
                _emptied.TrySetResult();
                _emptied = null;
            }
            return emptied;
        }
    }
}
