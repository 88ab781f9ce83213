using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Connect.Records;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>
/// Sets the consumer's positions when a task starts, and after a break in a log. A partition whose position cannot be looked up yet stays paused, so that it
/// does not delay the others. Belongs to the task's loop.
/// </summary>
internal sealed class SourceSeeker(
    FlowSession session,
    Dictionary<TopicPartition, ReplicatedPartition> partitions,
    Consumer<byte[]?, byte[]?> consumer,
    OffsetReset reset,
    PausedPartitions paused,
    MirrorJournal journal
)
{
    private readonly Schedule _lookups = new(TimeSpan.FromSeconds(1), session.Time);
    private readonly DateTimeOffset _startedAt = session.Time.GetUtcNow();

    // The value is null if the partition has no position yet.
    private readonly Dictionary<TopicPartition, InvalidPosition?> _unresolved = [];

    public bool HasUnresolved => _unresolved.Count > 0;

    /// <summary>Seeks to the stored offsets, or as <c>auto.offset.reset</c> says. Returns the start offsets that a restart would not find again.</summary>
    /// <param name="stored">The stored offset of each partition, in order.</param>
    /// <param name="cancellationToken">Cancels the lookups.</param>
    public async Task<IReadOnlyList<SourceRecord>> SeekAsync(IReadOnlyList<IReadOnlyDictionary<string, object?>?> stored, CancellationToken cancellationToken)
    {
        var topics = await session.Source.DescribeAsync(partitions.Keys.Select(partition => partition.Topic), cancellationToken);
        List<ReplicatedPartition> unstarted = [];
        foreach (var (partition, offset) in partitions.Values.Zip(stored))
        {
            var topicId = topics.GetValueOrDefault(partition.Source.Topic)?.TopicId ?? Uuid.Zero;
            if (SourcePosition.Parse(offset) is not var (next, storedId))
            {
                BeginPass(partition, topicId, start: null);
                unstarted.Add(partition);
            }
            else if (LogBreak.IsRecreated(storedId, topicId))
            {
                Apply(partition, LogBreak.Recreated(partition.Source, next), topicId);
            }
            else
            {
                BeginPass(partition, storedId == Uuid.Zero ? topicId : storedId, next, SourcePosition.LeaderEpochOf(offset));
            }
        }

        if (unstarted.Count == 0)
            return [];
        if (reset == OffsetReset.Earliest)
            return await FindLogStartsAsync(unstarted, topics, cancellationToken);
        if (reset == OffsetReset.None)
            throw new ConnectException($"No offset is stored for {unstarted[0].Source}, and consumer.auto.offset.reset is none.");
        foreach (var partition in unstarted.Where(partition => topics.ContainsKey(partition.Source.Topic)))
            Invalidate(partition.Source, null);
        return await ApplyResetPolicyAsync(topics, reset.Duration, cancellationToken);
    }

    /// <summary>Pauses a partition until <see cref="ResolveAsync"/> has found its position.</summary>
    public void Invalidate(TopicPartition partition, InvalidPosition? position)
    {
        _unresolved[partition] = position;
        paused.Add(PauseReason.UnknownPosition, partition);
    }

    /// <summary>Resumes the unresolved partitions that are online, and adds their new offsets to the records. Limits its own rate.</summary>
    public async Task ResolveAsync(List<SourceRecord> records, CancellationToken cancellationToken)
    {
        if (!_lookups.TryBegin())
            return;
        var topics = await session.Source.DescribeAsync(_unresolved.Keys.Select(partition => partition.Topic), cancellationToken);

        // Producers can reach a returning partition first, so its log end would skip records that are newer than the task.
        records.AddRange(await ApplyResetPolicyAsync(topics, reset.Duration ?? TimeSpan.Zero, cancellationToken));
        List<TopicPartition> online = [.. _unresolved.Keys.Where(partition => ClusterAdmin.IsOnline(topics, partition))];
        var starts = await session.Source.ListOffsetsAsync(online, OffsetSpec.Earliest, IsolationLevel.ReadUncommitted, cancellationToken);
        var ends = await session.Source.ListOffsetsAsync(starts.Keys, OffsetSpec.Latest, IsolationLevel.ReadUncommitted, cancellationToken);
        foreach (var (key, end) in ends)
        {
            var (partition, topicId, position) = (partitions[key], topics[key.Topic].TopicId, _unresolved[key]!.Value);
            if (LogBreak.Diagnose(key, position, partition.Pass.TopicId, topicId, starts[key], end) is { } logBreak)
            {
                Apply(partition, logBreak, topicId);
                records.Add(SourceRecords.OffsetOnly(partition.Pass.MarkPolled(leaderEpoch: -1)));
            }
            else
            {
                consumer.SeekInTopic(key, position.Offset, -1, partition.Pass.TopicId);
            }

            Resume(key);
        }
    }

    // Without a stored offset, a restart would not notice that retention has deleted a partition's first records. Offline partitions are left out.
    private async Task<IReadOnlyList<SourceRecord>> FindLogStartsAsync(
        List<ReplicatedPartition> unstarted,
        Dictionary<string, TopicDescription> topics,
        CancellationToken cancellationToken
    )
    {
        var online = unstarted.Select(partition => partition.Source).Where(source => ClusterAdmin.IsOnline(topics, source));
        var starts = await session.Source.ListOffsetsAsync(online, OffsetSpec.Earliest, IsolationLevel.ReadUncommitted, cancellationToken);
        return [.. starts.Select(start => SourceRecords.OffsetOnly(partitions[start.Key].Pass, start.Value))];
    }

    private async Task<IReadOnlyList<SourceRecord>> ApplyResetPolicyAsync(
        Dictionary<string, TopicDescription> topics,
        TimeSpan? maxAge,
        CancellationToken cancellationToken
    )
    {
        List<TopicPartition> online = [.. _unresolved.Keys.Where(key => _unresolved[key] is null && ClusterAdmin.IsOnline(topics, key))];
        if (online.Count == 0)
            return [];
        foreach (var (key, start) in await FindResetOffsetsAsync(online, maxAge, cancellationToken))
        {
            BeginPass(partitions[key], topics[key.Topic].TopicId, start);
            Resume(key);
        }

        return [.. online.Select(key => SourceRecords.OffsetOnly(partitions[key].Pass) with { IsStartOffset = true })];
    }

    // The age is measured at the task's start. Without one, the result is the log end.
    private async Task<Dictionary<TopicPartition, long>> FindResetOffsetsAsync(
        List<TopicPartition> online,
        TimeSpan? maxAge,
        CancellationToken cancellationToken
    )
    {
        var offsets = (await consumer.EndOffsetsAsync(online, cancellationToken: cancellationToken)).ToDictionary();
        if (maxAge is not { } duration)
            return offsets;
        var since = Math.Max(0, (_startedAt - duration).ToUnixTimeMilliseconds());
        var found = await consumer.OffsetsForTimesAsync(online.ToDictionary(partition => partition, _ => since), cancellationToken: cancellationToken);
        return offsets.ToDictionary(pair => pair.Key, pair => found[pair.Key]?.Offset ?? pair.Value);
    }

    private void Resume(TopicPartition partition)
    {
        _unresolved.Remove(partition);
        paused.Remove(PauseReason.UnknownPosition, partition);
    }

    private void Apply(ReplicatedPartition partition, LogBreak logBreak, Uuid topicId)
    {
        session.Warnings.Set($"break {partition.Source}", logBreak.Message);
        if (logBreak.MissedOffsets == 0)
        {
            partition.Resets++;
            partition.ListedEnd = 0;
            BeginPass(partition, topicId, logBreak.ResumeAt);
            return;
        }

        var pass = partition.Pass;
        partition.MissedOffsets += logBreak.MissedOffsets;
        pass.Position = logBreak.ResumeAt!.Value;
        journal.OnGap(pass, pass.PolledEnd, pass.Position);
        consumer.SeekInTopic(partition.Source, pass.Position, -1, pass.TopicId);
    }

    private void BeginPass(ReplicatedPartition partition, Uuid topicId, long? start, int leaderEpoch = -1)
    {
        partition.Pass = new LogPass(partition, topicId, start ?? 0);
        if (start is { } offset)
            consumer.SeekInTopic(partition.Source, offset, leaderEpoch, topicId);
        else
            consumer.SeekToBeginning(partition.Source);
    }
}
