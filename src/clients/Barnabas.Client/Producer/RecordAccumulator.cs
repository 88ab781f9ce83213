using System.Collections.Concurrent;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producer;

/// <summary>Holds a producer's batches from the first append until their results are reported. Thread-safe.</summary>
internal sealed class RecordAccumulator(ProducerOptions options, TimeProvider time, Random random, ILogger logger)
{
    // Each partition's open batch takes its full size, so a small share needs small batches.
    private const int BatchesPerShare = 256;
    private const int BacklogGrowth = 4;
    private const int MinScaledBatchBytes = 4 * 1024;

    private readonly ConcurrentDictionary<string, TopicQueues> _topics = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<PartitionQueue> _activated = new();
    private readonly ConcurrentDictionary<CompressionType, ICompressionCodec> _codecs = new();
    private readonly Lock _gate = new();
    private readonly HashSet<ProducerBatch> _incomplete = [];
    private int _flushes;
    private volatile bool _isClosed;

    public BufferMemory Memory { get; } = new(options.BufferMemoryBytes, options.Share);

    public DeliveryCallbacks Callbacks => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Memory, logger));

    /// <summary>The target batch size. With <c>batch.size=0</c>, each batch holds one record.</summary>
    public int BatchBytes
    {
        get =>
            options is { Share: { } share, ScalesBatchSize: true } ? (int)Math.Min(field, Math.Max(MinScaledBatchBytes, share.Bytes / BatchesPerShare)) : field;
    } = (int)Math.Max(1, Math.Min(options.BatchSizeBytes, options.BufferMemoryBytes));

    /// <summary>The size to which the batches of a partition with a backlog may grow; 0 if they keep their size.</summary>
    public int BacklogBatchBytes => options.ScalesBatchSize ? (int)Math.Min((long)BacklogGrowth * BatchBytes, options.MaxRequestSizeBytes) : 0;

    public RecordBatchOptions BatchOptions { get; } =
        new()
        {
            Codec = CompressionCodecs.Create(options.Compression, options.CompressionLevel ?? CompressionTypes.DefaultLevel(options.Compression)),
            IsTransactional = options.TransactionalId is not null,
        };

    /// <summary>Wakes the sender loop.</summary>
    public Signal Signal { get; } = new(time);

    /// <summary>Whether a flush is in progress.</summary>
    public bool IsFlushing => Volatile.Read(ref _flushes) > 0;

    /// <summary>Whether a failed batch sets <see cref="PartitionQueue.Failure"/>, so that no later record of its partition is written.</summary>
    public bool SuspendsFailedPartitions { get; set; }

    /// <summary>The encoding of batches with a codec. The producer's compression level applies only to its own codec.</summary>
    public RecordBatchOptions BatchOptionsFor(CompressionType codec) =>
        codec == options.Compression
            ? BatchOptions
            : BatchOptions with
            {
                Codec = _codecs.GetOrAdd(codec, static type => CompressionCodecs.Create(type, CompressionTypes.DefaultLevel(type))),
            };

    public TopicQueues Topic(string topic) =>
        _topics.TryGetValue(topic, out var queues)
            ? queues
            : _topics.GetOrAdd(topic, new TopicQueues(topic, this, new StickyPartition(random, BatchBytes, options.AdaptivePartitioning)));

    public AppendResult? TryAppend(PartitionQueue queue, in SerializedRecord record, long nowMs, ref int reservedBytes, out int neededBytes)
    {
        var result = queue.TryAppend(record, nowMs, ref reservedBytes, out neededBytes);
        if (result is { } appended && (appended.IsNewBatch || appended.CompletedBatch))
            Activate(queue);
        else if (result is null)
            Signal.Set();
        return result;
    }

    /// <summary>Notifies the sender loop that a queue has a new or completed batch.</summary>
    public void Activate(PartitionQueue queue)
    {
        if (queue.TryActivate())
            _activated.Enqueue(queue);
        Signal.Set();
    }

    /// <summary>Whether new records are rejected.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>Stops accepting records and waits for appends in progress.</summary>
    public void Close()
    {
        _isClosed = true;
        foreach (var topic in _topics.Values)
            topic.WaitForAppends();
    }

    /// <summary>Whether a send is waiting for metadata or memory.</summary>
    public bool HasWaitingSends => _topics.Values.Any(static topic => !topic.SendLock.IsEmpty || !topic.MissingPartitions.IsEmpty);

    /// <summary>Moves newly active queues to the sender loop's list.</summary>
    public void CollectActivated(List<PartitionQueue> active)
    {
        while (_activated.TryDequeue(out var queue))
            active.Add(queue);
    }

    public void Add(ProducerBatch batch)
    {
        lock (_gate)
            _incomplete.Add(batch);
    }

    /// <summary>Removes a completed batch and releases its memory.</summary>
    public void Remove(ProducerBatch batch)
    {
        lock (_gate)
            _incomplete.Remove(batch);
        var bytes = batch.Release();
        if (bytes > 0)
            Memory.Release(bytes);
    }

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _incomplete.Count == 0;
        }
    }

    public List<ProducerBatch> Incomplete()
    {
        lock (_gate)
            return [.. _incomplete];
    }

    /// <summary>Sends all currently buffered records and waits for the results and their callbacks.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _flushes);
        try
        {
            Signal.Set();
            foreach (var topic in _topics.Values)
            {
                await topic.SendLock.WhenDrained().WaitAsync(cancellationToken);
                await topic.MissingPartitions.WhenDrained().WaitAsync(cancellationToken);
            }
            Signal.Set();
            foreach (var batch in Incomplete())
                await batch.WhenDone().WaitAsync(cancellationToken);
        }
        finally
        {
            Interlocked.Decrement(ref _flushes);
        }
        await Callbacks.WhenDrained().WaitAsync(cancellationToken);
    }
}
