using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Metadata;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Stores;

/// <summary>
/// The reading side of a topic-backed store. Its loop logs every error and continues; only disposal ends it.
/// <see cref="ReadToEndAsync"/> and <see cref="Problem"/> are thread-safe.
/// </summary>
internal sealed class KafkaLogReader(
    StoreTopic options,
    AdminClient admin,
    Action<byte[]?, byte[]?, long> listener,
    TimeSpan tombstoneRetention,
    ClientEnvironment environment,
    ILogger logger
) : IAsyncDisposable
{
    private static readonly TimeSpan IdlePoll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CloseWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(1);

    // A transaction marker advances the position without ending a poll.
    private static readonly TimeSpan WaitingPoll = TimeSpan.FromMilliseconds(20);

    // Shorter than the request timeout, so that a lookup finds the new leader when a broker stops responding.
    private static readonly TimeSpan FirstLookupTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxLookupTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan MinRescanInterval = TimeSpan.FromSeconds(10);

    private readonly Consumer<byte[]?, byte[]?> _consumer = CreateConsumer(options, environment);
    private readonly LogProgress _progress = new(environment.Time);
    private readonly CancellationTokenSource _stopping = new();
    private readonly TopicChanges _changes = new(options, environment.Time);
    private readonly KeyIndex _keys = new();
    private List<TopicPartition> _partitions = [];
    private Dictionary<TopicPartition, long> _positions = [];
    private volatile CancellationTokenSource _interrupt = new();
    private Task _loop = Task.CompletedTask;
    private Task _probe = Task.CompletedTask;
    private bool _needsRescan;
    private DateTimeOffset _evictedAt;
    private string? _loggedChange;

    public string? Problem => _changes.Problem ?? (_progress.Problem is { } reason ? $"Cannot read the topic {Topic}: {reason}" : null);

    public TopicChanges Changes => _changes;

    /// <summary>Receives each complete record, including its headers, before the listener does.</summary>
    public Action<ConsumeResult<byte[]?, byte[]?>>? Observer { get; init; }

    private string Topic => options.Topic.Name;

    private int PartitionsToRead => options.IsSinglePartition ? 1 : _changes.PartitionCount;

    /// <returns>The number of partitions.</returns>
    public async Task<int> StartAsync(CancellationToken cancellationToken)
    {
        _consumer.Cluster.Metadata.Updated += OnMetadata;
        var partitions = await _consumer.PartitionsForAsync(Topic, cancellationToken: cancellationToken);
        OnMetadata(_consumer.Cluster.Metadata.Current);
        _partitions = ListPartitions();
        _positions = Rewind(_consumer);
        _evictedAt = _progress.CaughtUpAt;
        _loop = RunAsync();
        return partitions.Count;
    }

    /// <inheritdoc cref="Consumer{TKey, TValue}.OffsetsOf"/>
    public PartitionOffsets? OffsetsOf(TopicPartition partition) => _consumer.OffsetsOf(partition);

    /// <summary>Reads up to the high watermarks. Stopping at the last stable offset would miss committed records that follow an open transaction.</summary>
    public Task ReadToEndAsync(CancellationToken cancellationToken) => ReadUpToAsync(IsolationLevel.ReadUncommitted, cancellationToken);

    /// <summary>Like <see cref="ReadToEndAsync"/>, but a <c>read_committed</c> consumer stops at the last stable offsets.</summary>
    public Task ReadAvailableAsync(CancellationToken cancellationToken) => ReadUpToAsync(options.Consumer.IsolationLevel, cancellationToken);

    /// <summary>Waits until the reader has passed an offset of partition 0. Unlike an end offset, an acknowledged write's offset is never stale.</summary>
    public async Task ReadThroughAsync(long offset, CancellationToken cancellationToken)
    {
        var reached = _progress.Add(new Dictionary<TopicPartition, long> { [new(Topic, 0)] = offset + 1 }, _progress.CaughtUpAt);
        try
        {
            await reached.Joined().WaitAsync(cancellationToken);
        }
        finally
        {
            _progress.Remove(reached);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _loop;
        await _probe.Ended();

        // Closing a fetch session on an unresponsive broker can last until the request timeout, so let it finish in the background.
        await _consumer.DisposeAsync().AsTask().WaitAsync(CloseWait, environment.Time).Ended();
    }

    private static Consumer<byte[]?, byte[]?> CreateConsumer(StoreTopic options, ClientEnvironment environment) =>
        new(options.Consumer.Within(environment.Memory.Bytes / 16), Deserializers.ByteArray, Deserializers.ByteArray, environment);

    private async Task ReadUpToAsync(IsolationLevel end, CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
        Task? reached = null;
        try
        {
            var requestedAt = environment.Time.GetUtcNow();
            reached = _progress.Add(await EndOffsetsAsync(end, linked.Token), requestedAt);
            if (!reached.IsCompleted)
                await _interrupt.CancelLaterAsync();
            await reached.Joined().WaitAsync(linked.Token);
        }
        catch (Exception error) when (_stopping.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw options.Failure($"Topic {Topic} could not be read to its end: the log has stopped.", error);
        }
        catch (KafkaException error)
        {
            throw CannotRead(error);
        }
        finally
        {
            if (reached is { IsCompleted: false })
                _progress.Remove(reached);
        }
    }

    private async Task RunAsync()
    {
        OneThread.LeaveCallersContext();
        await Task.Yield();
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                // Only a successful read to the end clears a failure, and there may be no other caller.
                if (_progress.IsFailing && _probe.IsCompleted)
                    _probe = ReadToEndAsync(_stopping.Token);
                ApplyTopicChanges();
                await ReadAsync();
                if (_needsRescan)
                    await RescanAsync();
                if (_changes.Loss is { } loss)
                    _progress.FailWaiters(options.Failure(loss));
                else
                    _progress.Advance(_positions);
                if (_progress.CaughtUpAt > _evictedAt)
                    _keys.EvictTombstones(_evictedAt = _progress.CaughtUpAt);
            }
            catch (Exception error)
            {
                if (_stopping.IsCancellationRequested)
                    return;
                ReportFailure(error);
                if (!IsRetriable(error))
                    _progress.FailWaiters(CannotRead(error));
                await Task.Delay(RetryBackoff, environment.Time, _stopping.Token).Ended();
            }
        }
    }

    private void OnMetadata(ClusterSnapshot cluster)
    {
        if (cluster.Topics.TryGetValue(Topic, out var topic))
        {
            _changes.OnFound(topic);
        }
        else if (_consumer.Cluster.Metadata.TopicError(Topic) == ErrorCode.UnknownTopicOrPartition)
        {
            _changes.OnMissing();
            _consumer.Cluster.Metadata.RequestUpdateFromNextNode();
        }
    }

    private void ApplyTopicChanges()
    {
        var change = _changes.Problem;
        if (change is not null && change != _loggedChange)
            StoreTopicLogMessages.TopicChanged(logger, change);
        _loggedChange = change;
        if (PartitionsToRead <= _partitions.Count)
            return;
        var partitions = ListPartitions();
        var added = partitions[_partitions.Count..];
        _consumer.Assign(_partitions = partitions);
        _consumer.SeekToBeginning(added);
        _positions = partitions.ToDictionary(partition => partition, _positions.GetValueOrDefault);
        StoreTopicLogMessages.PartitionsAdded(logger, Topic, partitions.Count);
    }

    private List<TopicPartition> ListPartitions() => [.. Enumerable.Range(0, PartitionsToRead).Select(partition => new TopicPartition(Topic, partition))];

    private async Task ReadAsync()
    {
        var records = await PollAsync();

        // The records of a re-created topic must not be mixed with those of its predecessor.
        if (_changes.Loss is not null)
            return;
        foreach (var record in records)
        {
            Observer?.Invoke(record);
            Deliver(record.TopicPartition, record.Key, record.Value, record.Offset, record.Timestamp);
        }
        var before = _positions;
        _positions = await PositionsAsync(_consumer, before);

        // Compaction removes a tombstone after delete.retention.ms. A reader that skips offsets after such a long time may have missed one.
        var lag = environment.Time.GetUtcNow() - _progress.CaughtUpAt;
        if (lag > tombstoneRetention && lag > MinRescanInterval && _positions.Values.Sum() - before.Values.Sum() > records.Count)
            _needsRescan = true;
    }

    private async ValueTask<IReadOnlyList<ConsumeResult<byte[]?, byte[]?>>> PollAsync()
    {
        if (_interrupt.IsCancellationRequested)
            _interrupt = new CancellationTokenSource();
        if (_progress.HasWaiters)
            return await _consumer.PollAsync(WaitingPoll, _stopping.Token);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(_interrupt.Token, _stopping.Token);
        try
        {
            return await _consumer.PollAsync(IdlePoll, linked.Token);
        }
        catch (OperationCanceledException) when (linked.IsCancellationRequested)
        {
            return [];
        }
    }

    private void Deliver(TopicPartition partition, byte[]? key, byte[]? value, long offset, long timestamp)
    {
        if (key is not null && !_keys.TryAdd(new ByteKey(key), partition, timestamp, isTombstone: value is null))
            return;
        try
        {
            listener(key, value, offset);
        }
        catch (Exception error)
        {
            StoreTopicLogMessages.RecordFailed(logger, partition, offset, error);
        }
    }

    // Reads the topic again, and delivers a tombstone for each key that it no longer contains.
    private async Task RescanAsync()
    {
        var startedAt = environment.Time.GetUtcNow();
        var missing = _keys.CopyLiveKeys();
        await using var consumer = CreateConsumer(options, environment);
        var positions = Rewind(consumer);

        // The second pass finds keys that were rewritten and compacted during the first.
        for (var pass = 0; pass < 2 && missing.Count > 0; pass++)
        {
            var ends = await EndOffsetsAsync(IsolationLevel.ReadUncommitted, _stopping.Token);
            while (missing.Count > 0 && positions.Any(position => position.Value < ends[position.Key]))
            {
                foreach (var record in await consumer.PollAsync(WaitingPoll, _stopping.Token))
                {
                    if (record.Key is not null)
                        missing.Remove(new ByteKey(record.Key));
                }

                positions = await PositionsAsync(consumer, positions);
            }
        }

        if (missing.Count > 0)
            StoreTopicLogMessages.TombstonesMissed(logger, Topic, missing.Count);
        foreach (var (key, partition) in missing)
            Deliver(partition, key.Bytes, null, _positions[partition] - 1, startedAt.ToUnixTimeMilliseconds());
        _progress.MarkCaughtUp(startedAt);
        _needsRescan = false;
    }

    private Dictionary<TopicPartition, long> Rewind(Consumer<byte[]?, byte[]?> consumer)
    {
        consumer.Assign(_partitions);
        consumer.SeekToBeginning(_partitions);
        return _partitions.ToDictionary(partition => partition, _ => 0L);
    }

    private async Task<Dictionary<TopicPartition, long>> PositionsAsync(Consumer<byte[]?, byte[]?> consumer, Dictionary<TopicPartition, long> before)
    {
        var positions = new Dictionary<TopicPartition, long>(before);
        foreach (var partition in _partitions)
        {
            try
            {
                positions[partition] = await consumer.PositionAsync(partition, TimeSpan.Zero, _stopping.Token);
            }
            catch (KafkaTimeoutException)
            {
                // The position is being reset or validated. An offline partition must not delay the others.
            }
        }

        return positions;
    }

    private async Task<IReadOnlyDictionary<TopicPartition, long>> EndOffsetsAsync(IsolationLevel isolation, CancellationToken cancellationToken)
    {
        for (var timeout = FirstLookupTimeout; ; timeout = timeout < MaxLookupTimeout ? timeout + FirstLookupTimeout : timeout)
        {
            try
            {
                // A producer may already write to partitions that were added since the last metadata update.
                if (options.RefreshesMetadata)
                    await _consumer.Cluster.Metadata.RefreshAsync(cancellationToken).Joined();
                if (_changes.Loss is { } loss)
                    throw options.Failure(loss);
                var latest = ListPartitions().ToDictionary(partition => partition, _ => OffsetSpec.Latest);
                var listed = await admin.ListOffsetsAsync(latest, isolation, timeout, cancellationToken);
                return listed.ToDictionary(entry => entry.Key, entry => entry.Value.Value.Offset);
            }
            catch (KafkaException error) when (!cancellationToken.IsCancellationRequested)
            {
                ReportFailure(error);
                if (!IsRetriable(error))
                    throw;
            }

            await Task.Delay(RetryBackoff, environment.Time, cancellationToken);
        }
    }

    private void ReportFailure(Exception error)
    {
        _progress.MarkFailing(error.Message);
        if (IsRetriable(error))
            StoreTopicLogMessages.ReadDelayed(logger, Topic, error.Message);
        else
            StoreTopicLogMessages.ReadFailed(logger, Topic, error.Message, error);
    }

    private static bool IsRetriable(Exception error) => error is KafkaException kafka && ErrorCodes.IsRetriable(kafka.ErrorCode);

    private Exception CannotRead(Exception cause) => options.Failure($"Topic {Topic} could not be read to its end: {cause.Message}", cause);
}
