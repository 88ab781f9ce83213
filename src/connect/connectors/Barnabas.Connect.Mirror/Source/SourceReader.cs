using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>
/// Reads a task's source partitions as source records. The consumer never resets a position itself, so that every break in a log is reported. Belongs to the
/// task's loop, except for <see cref="Lag"/>.
/// </summary>
internal sealed class SourceReader : IAsyncDisposable
{
    private static readonly TimeSpan BusyTimeout = TimeSpan.FromMilliseconds(20);

    private readonly FlowSession _session;
    private readonly MirrorJournal _journal;
    private readonly BatchForwarding? _forwarding;
    private readonly Dictionary<TopicPartition, ReplicatedPartition> _partitions;
    private readonly ConsumerOptions _options;
    private readonly Consumer<byte[]?, byte[]?> _consumer;
    private readonly List<SourceRecord> _records = [];
    private readonly DeniedTopics _denied;
    private readonly HandoverWatch _watch;

    public SourceReader(
        FlowSession session,
        Dictionary<TopicPartition, ReplicatedPartition> partitions,
        MirrorJournal journal,
        HandoverWatch watch,
        BatchForwarding? forwarding,
        TaskMemory memory
    )
    {
        (_session, _journal, _forwarding) = (session, journal, forwarding);
        (_partitions, _watch) = (partitions, watch);
        _options = memory.Limit(session.Config.Source.Consumer(), ClusterSettings.FetchBytes);
        var options = _options with { AutoOffsetReset = OffsetReset.None };
        _consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, session.Environment);
        _consumer.Assign(_partitions.Keys);
        _consumer.SeekToBeginning();
        Paused = new PausedPartitions(_consumer);
        Paused.Add(PauseReason.NotAdmitted, _partitions.Keys);
        Seeker = new SourceSeeker(session, _partitions, _consumer, Paused, journal);
        Lag = new SourceLag(session, _partitions, _consumer, _options.IsolationLevel);
        _denied = new DeniedTopics(session, _partitions.Keys.ToLookup(partition => partition.Topic), Paused);
    }

    public PausedPartitions Paused { get; }

    public SourceSeeker Seeker { get; }

    public SourceLag Lag { get; }

    /// <summary>Returns the next records. The list is valid until the next call.</summary>
    /// <param name="isBusy">Whether the caller has other work soon.</param>
    /// <param name="cancellationToken">Cancels the poll.</param>
    /// <exception cref="RetriableException">The source cluster is unavailable, or denies an offset lookup.</exception>
    public async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(bool isBusy, CancellationToken cancellationToken)
    {
        _records.Clear();
        _denied.RetryIfDue();
        try
        {
            if (Seeker.HasUnresolved)
                await Seeker.ResolveAsync(_records, cancellationToken);
            await FetchAsync(isBusy && BusyTimeout < _session.Config.PollTimeout ? BusyTimeout : _session.Config.PollTimeout, cancellationToken);
        }
        catch (KafkaException error) when (error.ErrorCode is ErrorCode.RequestTimedOut or ErrorCode.TopicAuthorizationFailed)
        {
            // The consumer reports a lasting error again, and the records that were read must not be lost.
            if (_records.Count == 0)
                throw new RetriableException($"Failed to read from cluster {_session.Source.Alias}: {error.Message}", error);
        }

        if (_records is not [.., { IsIsolated: true }])
            AddOffsetsWithNewProblems();
        return _records;
    }

    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    private async ValueTask FetchAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var (count, bytes) = (0, 0L);
        while (Math.Max(count, _records.Count) < _options.MaxPollRecords && bytes < _options.MaxPollBytes)
        {
            try
            {
                using var fetched = await _consumer.PollInPlaceAsync(timeout, cancellationToken);
                if (fetched is null)
                    return;
                // The lease is read before the handover, which the watch sets before it renews the lease.
                var partition = _partitions[fetched.TopicPartition];
                if (!_watch.HasLease || partition.HandoverOffset >= partition.AdmittedAt)
                {
                    await Task.Delay(BusyTimeout, _session.Time, cancellationToken);
                    return;
                }
                if (partition.Search.ProbeRecords is { } limit)
                {
                    if (_records.Count == 0)
                        Probe(fetched, partition, limit);
                    return;
                }
                bytes += Read(fetched, partition, _options.MaxPollRecords - count, _forwarding);
                count += fetched.Count;
            }
            catch (OffsetOutOfRangeException error)
            {
                // An error can still be queued when the position has already been corrected.
                if (_consumer.OffsetsOf(error.Partition)?.Position == error.Offset)
                    Seeker.Invalidate(error.Partition, new InvalidPosition(error.Offset, null));
            }
            catch (LogTruncationException error)
            {
                Seeker.Invalidate(error.Partition, new InvalidPosition(_partitions[error.Partition].Pass.Position, error.DivergentOffset));
            }
            catch (KafkaException error) when (ErrorClassification.UnauthorizedTopicsOf(error) is { Count: > 0 } topics)
            {
                // The consumer throws queued errors before it returns records, so fetching a denied topic would starve the others.
                foreach (var topic in topics)
                    _denied.Add(topic);
            }

            timeout = TimeSpan.Zero;
        }
    }

    private void Probe(FetchedRecords fetched, ReplicatedPartition partition, int maxRecords)
    {
        var polled = partition.Polled;
        _ = Read(fetched, partition, maxRecords, forwarding: null);
        if (partition.Polled == polled)
            return;
        _records[^1] = _records[^1] with { IsIsolated = true };
        Paused.Add(PauseReason.Probing, partition.Source);
    }

    // A forwarded batch is not divided, so the last one can exceed the record limit.
    private long Read(FetchedRecords fetched, ReplicatedPartition partition, int maxRecords, BatchForwarding? forwarding)
    {
        // The consumer accepts another topic ID only while it has no position in the old topic, or knows no ID for it.
        var pass = partition.Pass;
        if (_consumer.FetchedTopicId(partition.Source) is var topicId && topicId != Uuid.Zero && topicId != pass.TopicId)
        {
            partition.MustInspect = true;
            Paused.Add(PauseReason.NotAdmitted, partition.Source);
            return 0;
        }

        var bytes = 0L;
        SourcePosition? last = null;
        while (fetched.Count < maxRecords && fetched.MoveNext())
        {
            if (forwarding is not null && fetched.TryReadBatch(forwarding, partition.Target.Topic) is { } batch)
            {
                last = new SourcePosition(pass, fetched.NextOffset - 1, fetched.LeaderEpoch);
                _records.Add(SourceRecords.Convert(batch, last, fetched.LeaderEpoch));
                bytes += batch.SizeInBytes;
                continue;
            }

            ref readonly var record = ref fetched.Current;
            _records.Add(SourceRecords.Convert(record, fetched.Compression, last = new SourcePosition(pass, record.Offset, fetched.LeaderEpoch)));
            bytes += record.SizeInBytes;
        }

        if (last is not null)
        {
            partition.LastPolled = last;
            partition.Polled += fetched.Count;
            pass.Position = pass.PolledEnd = last.Offset + 1;
            if (_records[^1].Timestamp is { } timestamp)
                (last.SampledTimestamp, partition.RecordAgeMs) = (timestamp, _session.Time.GetUtcNow().ToUnixTimeMilliseconds() - timestamp);
        }

        // Without this offset, a restart after retention has deleted the trailing markers would report them as lost records.
        if (fetched.NextOffset > pass.Position)
        {
            pass.Position = fetched.NextOffset;
            _journal.OnGap(pass, pass.PolledEnd, pass.Position);
            _records.Add(SourceRecords.OffsetOnly(pass.MarkPolled(fetched.LeaderEpoch)));
        }

        return bytes;
    }

    // The journal can find a problem after the offset of its records was stored, and an idle partition has no later offset for the counter.
    private void AddOffsetsWithNewProblems()
    {
        foreach (var partition in _partitions.Values)
        {
            var problems = partition.TargetResets + partition.ForeignOffsets;
            if (problems == partition.PolledTargetProblems || partition.Phase != PartitionPhase.Copying || partition.LastPolled is not { } last)
                continue;
            partition.PolledTargetProblems = problems;
            _records.Add(SourceRecords.OffsetOnly(last));
        }
    }
}
