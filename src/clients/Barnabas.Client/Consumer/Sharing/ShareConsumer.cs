using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>
/// Consumes records as a member of a share group (KIP-932). Each record is delivered to one member at a time and acknowledged individually: implicitly by the
/// next poll or <see cref="CommitAsync"/>, or, with <c>share.acknowledgement.mode=explicit</c>, by
/// <see cref="Acknowledge(in ShareConsumeResult{TKey, TValue}, AcknowledgeType)"/>. Heartbeats run in the background. Not thread-safe: a concurrent call throws
/// <see cref="InvalidOperationException"/>.
/// </summary>
/// <example>
/// <code>
/// await using var consumer = new ShareConsumer&lt;string, string&gt;(new ConsumerOptions { BootstrapServers = ["localhost:9092"], GroupId = "workers" });
/// consumer.Subscribe("jobs");
/// foreach (var job in await consumer.PollAsync(TimeSpan.FromSeconds(5)))
///     Console.WriteLine(job.Record.Value);
/// await consumer.CommitAsync();
/// </code>
/// </example>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed partial class ShareConsumer<TKey, TValue> : IShareConsumer<TKey, TValue>
{
    private readonly ConsumerOptions _options;
    private readonly IDeserializer<TKey> _keyDeserializer;
    private readonly IDeserializer<TValue> _valueDeserializer;
    private readonly ShareFetcher _fetcher;

    // The records that the caller has received, and whose acknowledgement it can still change.
    private readonly Dictionary<(TopicPartition Partition, long Offset), ShareDelivery> _delivered = [];

    // The records that are returned next: renewed ones, and those of a call that was cancelled during deserialization.
    private readonly Queue<ShareDelivery> _undelivered = new();

    // The record that the body of a ReadAllAsync loop is processing.
    private ShareDelivery? _current;
    private PolledRecords<ShareConsumeResult<TKey, TValue>>? _polled;
    private int _loops;
    private bool _isRenewing;
    private bool _isSubscribed;
    private int _inUse;
    private int _disposed;

    /// <summary>
    /// Creates a share consumer. It joins the group when it subscribes. Before that, it stores <see cref="ConsumerOptions.AutoOffsetReset"/> and
    /// <see cref="ConsumerOptions.IsolationLevel"/> as settings of the group, unless the group has them already, or they are Kafka's defaults.
    /// </summary>
    /// <exception cref="ArgumentException"><c>group.id</c> is not set.</exception>
    public ShareConsumer(
        ConsumerOptions options,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null,
        ClientEnvironment? environment = null
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        environment ??= ClientEnvironment.ForProgram();
        if (options.GroupId is null)
            throw new ArgumentException("A share consumer needs a group.id.", nameof(options));
        _options = options;
        _keyDeserializer = keyDeserializer ?? SerializersByType.DeserializerOf<TKey>();
        _valueDeserializer = valueDeserializer ?? SerializersByType.DeserializerOf<TValue>();
        _fetcher = new ShareFetcher(options, environment);
    }

    /// <summary>The consumer's options.</summary>
    public ConsumerOptions Options => _options;

    /// <summary>The member's id.</summary>
    public string MemberId => _fetcher.Membership.MemberId;

    /// <summary>A callback that receives the acknowledged offsets of a partition and the error, if any. Invoked during polls, commits and disposal.</summary>
    public Action<TopicPartition, IReadOnlyList<long>, KafkaException?>? AcknowledgementsCommitted { get; set; }

    /// <summary>Subscribes to a topic, replacing the current subscription.</summary>
    public void Subscribe(string topic)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        Subscribe([topic]);
    }

    /// <summary>Subscribes to topics, replacing the current subscription. An empty list leaves the group.</summary>
    public void Subscribe(IReadOnlyCollection<string> topics)
    {
        ArgumentNullException.ThrowIfNull(topics);
        using var entry = Enter();
        _isSubscribed = topics.Count > 0;
        _fetcher.Subscribe(topics);
    }

    /// <summary>
    /// Returns up to <c>max.poll.records</c> records, or none if the timeout expires. In implicit mode, accepts the records of the previous poll, but
    /// returns those again that a <c>foreach</c> over them did not reach. After a renewal, returns only the renewed records.
    /// </summary>
    /// <param name="timeout">How long to wait for the first record. The time of an asynchronous deserializer is additional.</param>
    /// <param name="cancellationToken">Cancels the poll without losing records.</param>
    /// <exception cref="InvalidOperationException">Not subscribed; or, in the explicit mode, a record of the last poll is not acknowledged.</exception>
    /// <exception cref="KafkaException">A non-retriable error occurred.</exception>
    public async ValueTask<IReadOnlyList<ShareConsumeResult<TKey, TValue>>> PollAsync(TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        OneThread.LeaveCallersContext();
        using var entry = Enter();
        // A cancellation may have interrupted the handling of the previous records, so they must not be accepted.
        cancellationToken.ThrowIfCancellationRequested();
        if (!IsImplicit && _delivered.Values.Any(delivery => delivery.Type is null && delivery != _current))
            throw new InvalidOperationException(UnacknowledgedRecords);
        await AcknowledgeDeliveredAsync(cancellationToken);
        await FillAsync(_options.MaxPollRecords, acquisitionLimit: null, timeout, cancellationToken);
        var results = new List<ShareConsumeResult<TKey, TValue>>(_undelivered.Count);
        var keptLocks = _fetcher.KeepsLocks;
        try
        {
            foreach (var delivery in _undelivered)
            {
                // A lock that expires while a deserializer waits would use up a delivery.
                var reading = DeserializeAsync(delivery, cancellationToken);
                if (!reading.IsCompleted)
                    _fetcher.KeepLocks(isEnabled: true);
                results.Add(await reading);
            }
        }
        finally
        {
            if (_fetcher.KeepsLocks != keptLocks && _disposed == 0)
                _fetcher.KeepLocks(keptLocks);
        }

        foreach (var result in results)
            Deliver(result);
        return _polled = new(results);
    }

    /// <summary>Acknowledges a record from the last poll in explicit mode. The acknowledgement can be changed until the next poll or commit sends it.</summary>
    /// <exception cref="InvalidOperationException">The consumer is in implicit mode, or the record is not from the last poll.</exception>
    public void Acknowledge(in ShareConsumeResult<TKey, TValue> result, AcknowledgeType type = AcknowledgeType.Accept) =>
        Acknowledge(result.Record.TopicPartition, result.Record.Offset, type);

    /// <inheritdoc cref="Acknowledge(in ShareConsumeResult{TKey, TValue}, AcknowledgeType)"/>
    public void Acknowledge(TopicPartition partition, long offset, AcknowledgeType type)
    {
        using var entry = Enter();
        if (IsImplicit)
            throw new InvalidOperationException("Implicit acknowledgement of delivery is being used.");
        if (!_delivered.TryGetValue((partition, offset), out var delivery))
            throw new InvalidOperationException("The record cannot be acknowledged.");
        delivery.Type = type;
    }

    /// <summary>Sends the acknowledgements and waits for the result. Each partition maps to its error, or to null on success.</summary>
    public async ValueTask<IReadOnlyDictionary<TopicPartition, KafkaException?>> CommitAsync(CancellationToken cancellationToken = default)
    {
        OneThread.LeaveCallersContext();
        using var entry = Enter();
        AcceptIfImplicit(except: null);
        // The results of earlier requests go only to the callback.
        await _fetcher.WaitForRequestsAsync(cancellationToken);
        ReportOutcomes(results: null);
        TakeAcknowledgements();
        _fetcher.Flush();
        await _fetcher.WaitForRequestsAsync(cancellationToken);
        var results = new Dictionary<TopicPartition, KafkaException?>();
        ReportOutcomes(results);
        return results;
    }

    /// <summary>
    /// Sends the acknowledgements without waiting, like Java's <c>commitAsync</c>. <see cref="AcknowledgementsCommitted"/> receives the result during a later
    /// poll, commit or disposal.
    /// </summary>
    public void CommitInBackground()
    {
        using var entry = Enter();
        AcceptIfImplicit(except: null);
        TakeAcknowledgements();
        _fetcher.Flush();
        ReportOutcomes(results: null);
    }

    /// <summary>
    /// Sends pending acknowledgements, releases unacknowledged records and leaves the group. Takes at most 30 s and does not throw on broker errors.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        OneThread.LeaveCallersContext();
        TakeAcknowledgements();
        await _fetcher.DisposeAsync();
        ReportOutcomes(results: null);
    }

    /// <summary>Synchronous version of <see cref="DisposeAsync"/>. Blocks the calling thread.</summary>
    public void Dispose() => Blocking.Wait(DisposeAsync());

    private Entry Enter()
    {
        ObjectDisposedException.ThrowIf(_disposed != 0, this);
        if (Interlocked.Exchange(ref _inUse, 1) != 0)
            throw new InvalidOperationException("The share consumer is not safe for multi-threaded access: another call is in progress.");
        return new Entry(this);
    }

    private readonly struct Entry(ShareConsumer<TKey, TValue> owner) : IDisposable
    {
        public void Dispose() => Volatile.Write(ref owner._inUse, 0);
    }
}
