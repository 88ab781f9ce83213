using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Operations.Probing;

/// <summary>Receives a record, whose bytes are valid during the call.</summary>
internal delegate void RecordViewVisitor(TopicPartition partition, in RecordView record);

/// <summary>Reads offset ranges of several partitions, and detects when they stop making progress. Not thread-safe.</summary>
public sealed class RangeReader(ConsumerOptions options, ClientEnvironment environment) : IAsyncDisposable
{
    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(200);

    private readonly Consumer<byte[]?, byte[]?> _consumer = new(options, Deserializers.ByteArray, Deserializers.ByteArray, environment);
    private Dictionary<TopicPartition, (long From, long To)> _remaining = [];
    private TimeSpan _idle;

    /// <summary>The unread part of each unfinished range.</summary>
    public IReadOnlyDictionary<TopicPartition, (long From, long To)> Remaining => _remaining;

    /// <summary>Whether none of the remaining partitions advanced within the request timeout.</summary>
    public bool IsStalled => _idle > options.RequestTimeout;

    /// <summary>Returns options for a reader that joins no group, creates no topic, and continues after records that retention has deleted.</summary>
    public static ConsumerOptions WithoutGroup(ConsumerOptions options) =>
        options with
        {
            GroupId = null,
            GroupInstanceId = null,
            EnableAutoCommit = false,
            AllowAutoCreateTopics = false,
            AutoOffsetReset = OffsetReset.Earliest,
        };

    /// <summary>Replaces the ranges. Their ends are exclusive.</summary>
    public void Assign(IReadOnlyDictionary<TopicPartition, (long From, long To)> ranges)
    {
        (_remaining, _idle) = (ranges.Where(range => range.Value.From < range.Value.To).ToDictionary(), TimeSpan.Zero);
        _consumer.Assign([.. _remaining.Keys]);
        foreach (var (partition, (from, _)) in _remaining)
            _consumer.Seek(partition, from);
        // A partition that was assigned before is still paused.
        _consumer.Resume([.. _remaining.Keys]);
    }

    /// <summary>Returns the next records of the ranges, or none after a short time.</summary>
    public async Task<List<ConsumeResult<byte[]?, byte[]?>>> PollAsync(CancellationToken stop)
    {
        var began = environment.Time.GetTimestamp();
        var records = (await _consumer.PollAsync(PollTime, stop))
            .Where(record => _remaining.TryGetValue(record.TopicPartition, out var range) && record.Offset >= range.From && record.Offset < range.To)
            .ToList();
        await AdvanceAsync(environment.Time.GetElapsedTime(began), stop);
        return records;
    }

    /// <summary>
    /// Passes the next batches of one partition and the end of its range to a callback, without copying them, unless none arrive within a short time. The
    /// callback must skip the records outside the range.
    /// </summary>
    public async Task PollBatchesAsync(Action<FetchedBatches, long> read, CancellationToken stop)
    {
        var began = environment.Time.GetTimestamp();
        TimeSpan waited;
        using (var batches = await _consumer.PollBatchesAsync(PollTime, stop))
        {
            waited = environment.Time.GetElapsedTime(began);
            if (batches is not null)
                read(batches, _remaining[batches.TopicPartition].To);
        }
        await AdvanceAsync(waited, stop);
    }

    /// <summary>Visits as many records of one partition's range as <see cref="PollAsync"/> would return, without copying them.</summary>
    internal async Task PollInPlaceAsync(RecordViewVisitor visit, CancellationToken stop)
    {
        var began = environment.Time.GetTimestamp();
        TopicPartition? read = null;
        TimeSpan waited;
        using (var records = await _consumer.PollInPlaceAsync(PollTime, stop))
        {
            waited = environment.Time.GetElapsedTime(began);
            if (records is not null && _remaining.TryGetValue(records.TopicPartition, out var range))
            {
                var partition = records.TopicPartition;
                while (records.MoveNext() && records.Current.Offset < range.To)
                    visit(partition, in records.Current);
                read = partition;
            }
        }
        await AdvanceAsync(waited, stop, read);
    }

    /// <summary>Fails if <see cref="IsStalled"/>.</summary>
    public void ThrowIfStalled()
    {
        if (IsStalled)
            throw new TimeoutException($"Failed to read {string.Join(", ", _remaining.Keys)}: no records arrived for {options.RequestTimeout.TotalSeconds} s.");
    }

    /// <summary>Stops reading a partition.</summary>
    public void Finish(TopicPartition partition)
    {
        _consumer.Pause(partition);
        _remaining.Remove(partition);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    private async Task AdvanceAsync(TimeSpan waited, CancellationToken stop, TopicPartition? only = null)
    {
        _idle += waited;
        foreach (var (partition, (from, to)) in only is { } one ? [new(one, _remaining[one])] : _remaining.ToList())
        {
            // Use the consumer position, because the last offsets may not be returned as records.
            var position = await _consumer.PositionAsync(partition, options.RequestTimeout, stop);
            if (position > from)
                (_remaining[partition], _idle) = ((position, to), TimeSpan.Zero);
            if (position >= to)
                Finish(partition);
        }
    }
}
