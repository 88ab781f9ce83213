using Barnabas.Client.Producer;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Mirror.Formats;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>
/// Turns a source task's acknowledgements into index blocks, offset syncs and statistics. The worker writes the blocks. The syncs are released afterwards, so
/// that none refers to an aborted transaction. Thread-safe: the producer's thread, the task's loop and the worker's journal writer call it.
/// </summary>
internal sealed class MirrorJournal(FlowSession session, OffsetSyncWriter? syncWriter, bool isExactlyOnce) : IDeliveryJournal
{
    private readonly Lock _gate = new();
    private readonly long _maxLag = session.Config.Values.GetLong("offset.lag.max");
    private readonly Dictionary<string, Uuid> _targetIds = [];
    private readonly List<LogPass> _changed = [];
    private readonly List<LogPass> _unannounced = [];
    private readonly TargetContinuity _continuity = new(isExactlyOnce);
    private readonly OtherProducers _otherProducers = new(session);
    private readonly bool _isExclusive = ExclusiveTarget.IsRequiredBy(session.Config);
    private List<OffsetSync> _unreleased = [];
    private bool _hasTakenBlocks;

    /// <summary>Whether a remote topic's offsets went backwards, so that its ID must be looked up before its index continues.</summary>
    public bool HasRegressed { get; private set; }

    public bool HasEntries
    {
        get
        {
            lock (_gate)
                return _changed.Count > 0 || _unannounced.Exists(pass => _targetIds.ContainsKey(pass.Partition.Target.Topic));
        }
    }

    /// <summary>Sets the IDs of the remote topics. Only these topics are indexed.</summary>
    public void SetTargetIds(IReadOnlyDictionary<string, Uuid> ids, IEnumerable<LogPass> passes)
    {
        lock (_gate)
        {
            _targetIds.Clear();
            foreach (var (topic, id) in ids)
                _targetIds[topic] = id;
            foreach (var pass in passes.Where(pass => ids.TryGetValue(pass.Partition.Target.Topic, out var id) && id != pass.TargetId))
                MarkChanged(pass);
            HasRegressed = false;
        }
    }

    /// <inheritdoc cref="TargetContinuity.StartAt"/>
    public void StartAt(TopicPartition source, Uuid targetId, long offset)
    {
        lock (_gate)
            _continuity.StartAt(source, targetId, offset);
    }

    /// <summary>Writes an empty block, which shows the checkpoint task and the opposite flow that the partition is replicated.</summary>
    public void Announce(LogPass pass)
    {
        lock (_gate)
        {
            _unannounced.RemoveAll(earlier => earlier.Partition == pass.Partition);
            _unannounced.Add(pass);
        }
    }

    /// <inheritdoc cref="RunRecorder.AddGap"/>
    public void OnGap(LogPass pass, long from, long to)
    {
        lock (_gate)
        {
            pass.Runs.AddGap(from, to);
            MarkChanged(pass);
        }
    }

    public void OnDelivered(IReadOnlyDictionary<string, object?>? sourceOffset, in DeliveryReport report)
    {
        var position = (SourcePosition)sourceOffset!;
        var (pass, partition) = (position.Pass, position.Pass.Partition);
        if (position.SampledTimestamp is >= 0 and var timestamp)
            partition.LatencyMs = session.Time.GetUtcNow().ToUnixTimeMilliseconds() - timestamp;
        var isRegression = false;
        lock (_gate)
        {
            partition.Delivered++;
            partition.DeliveredBytes += Math.Max(0, report.SerializedValueBytes);
            MarkChanged(pass);
            if (report.Offset >= 0 && syncWriter is not null)
                pass.Syncs.Add(position.Offset, report.Offset, _maxLag);
            if (report.Offset < 0 || report.TopicPartition != partition.Target)
            {
                pass.Runs.AddUnknown(position.Offset);
            }
            else if (!pass.Runs.Add(position.Offset, report.Offset))
            {
                isRegression = true;
                if (_targetIds.Remove(partition.Target.Topic))
                    (pass.TargetId, HasRegressed) = (null, true);
            }
        }

        if (isRegression)
        {
            partition.TargetResets++;
            session.Warnings.Set(
                $"regression {partition.Target}",
                $"The remote partition {partition.Target} was re-created or truncated, and lacks records from before offset {position.Offset} of "
                    + $"{partition.Source}. To replicate them again, reset the connector's offsets."
            );
        }
    }

    public void OnDropped(IReadOnlyDictionary<string, object?>? sourceOffset, Exception? error)
    {
        var position = (SourcePosition)sourceOffset!;
        var partition = position.Pass.Partition;
        long skipped;
        lock (_gate)
        {
            partition.Dropped++;
            if (error is null)
                return;
            skipped = ++partition.Skipped;
        }

        // The first hundred are reported one by one. After that, the log would be flooded.
        if (skipped <= 100 || skipped % 1000 == 0)
        {
            session.Warnings.Set(
                $"skipped {partition.Source}",
                $"Skipped the record at offset {position.Offset} of {partition.Source} because of errors.tolerance=all ({skipped} so far): {error.Message}"
            );
        }
    }

    public IReadOnlyList<ProducerRecord<byte[]?, byte[]?>> TakeEntries()
    {
        List<IndexBlock> blocks = [];
        List<(ReplicatedPartition, TargetGap)> gaps = [];
        lock (_gate)
        {
            _unannounced.RemoveAll(pass =>
            {
                if (LogOf(pass) is not { } log)
                    return false;
                blocks.Add(new IndexBlock(log, -1, -1, []));
                return true;
            });
            foreach (var pass in _changed)
            {
                pass.IsChanged = false;
                _unreleased.AddRange(pass.Syncs.Take());
                if (LogOf(pass) is { } log)
                    blocks.AddRange(TakeBlocks(pass, log, gaps));
                else if (_isExclusive)
                    throw new ConnectException($"The target partition {pass.Partition.Target} was deleted or truncated, or its offset index is not writable.");
                else if (!HasRegressed)
                    pass.Runs.Discard();
            }

            _changed.Clear();
            _continuity.EndWrite();
            _hasTakenBlocks = blocks.Count > 0;
        }

        foreach (var (partition, gap) in gaps)
            _otherProducers.Add(partition, gap);
        var topic = session.Config.OffsetIndexTopic;
        return [.. blocks.Select(block => new ProducerRecord<byte[]?, byte[]?>(topic, block.Key(), block.Value()) { Partition = 0 })];
    }

    public ValueTask BeforeCommitAsync(CancellationToken cancellationToken) => _otherProducers.ReadGapsAsync(cancellationToken);

    public void OnWritten(KafkaException? error)
    {
        List<OffsetSync> syncs;
        lock (_gate)
            (syncs, _unreleased) = (_unreleased, []);
        if (syncs.Count > 0)
            syncWriter!.Add(syncs);
        if (_hasTakenBlocks)
            session.Warnings.Set(
                "index write",
                error is null ? null : $"Failed to write to {session.Config.OffsetIndexTopic}, so offset translation may be inexact: {error.Message}"
            );
    }

    private List<IndexBlock> TakeBlocks(LogPass pass, ReplicatedLog log, List<(ReplicatedPartition, TargetGap)> gaps)
    {
        var blocks = pass.Runs.Take(log);
        gaps.AddRange(blocks.SelectMany(_continuity.Add).Select(gap => (pass.Partition, gap)));
        return blocks;
    }

    private void MarkChanged(LogPass pass)
    {
        if (!pass.IsChanged)
            _changed.Add(pass);
        pass.IsChanged = true;
    }

    // Null if the remote topic is not indexed. Runs that were recorded under another ID may belong to either topic, so they are discarded.
    private ReplicatedLog? LogOf(LogPass pass)
    {
        if (!_targetIds.TryGetValue(pass.Partition.Target.Topic, out var id))
            return null;
        if (pass.TargetId is { } earlier && earlier != id)
            pass.Runs.Discard();
        pass.TargetId = id;
        return new ReplicatedLog(pass.Partition.Source, pass.TopicId, id);
    }
}
