using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Membership;
using Barnabas.Client.Consumer.Positions;
using Barnabas.Client.Groups;
using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Hosting.Lifecycle;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Hosting.Consuming;

/// <summary>
/// Decides where a group starts a topic for which it has no offsets, if the reset policy is <c>latest</c>: at the records that were written after the host
/// started. One request commits that position for all partitions. Any partition that lacks an offset afterwards was therefore added later, and no member can
/// mistake it for part of the first start. One instance serves the successive consumers of a member, which call it one at a time.
/// </summary>
/// <param name="topics">The topics that the policy applies to.</param>
/// <param name="options">The application's consumer options.</param>
/// <param name="startedAt">When the host started.</param>
/// <param name="logger">The logger.</param>
internal sealed partial class StartOffsets(IReadOnlyList<string> topics, ConsumerOptions options, DateTimeOffset startedAt, ILogger logger)
{
    private const long EarliestTimestamp = -2;
    private const long LatestTimestamp = -1;
    private const int AgreementRounds = 3;

    // The commit metadata that distinguishes a start offset from progress.
    private const string StartMetadata = "start";

    private static readonly TimeSpan AgreementInterval = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan EarlyCommitTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TopicCreationTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(1);

    // The start offsets of each topic, by partition. All records of an unlisted partition, or of a topic with another ID, were written after the start.
    private readonly Dictionary<string, (Uuid TopicId, Dictionary<TopicPartition, long> Offsets)> _found = [];
    private bool _hasTriedEarly;

    /// <summary>The policy for added partitions and for offsets that are out of range.</summary>
    public OffsetReset LaterPolicy => ReferenceEquals(options.AutoOffsetReset, OffsetReset.Unset) ? OffsetReset.Earliest : options.AutoOffsetReset;

    public bool Applies => options.AutoOffsetReset == OffsetReset.Latest;

    /// <summary>
    /// Tries once to commit the start offsets before the consumer subscribes, because joining takes seconds, and the application may stop in that time. The
    /// coordinator rejects this if the group has members. <see cref="FetchAsync"/> then commits the same offsets.
    /// </summary>
    public async Task TryCommitEarlyAsync(Consumer<byte[]?, byte[]?> consumer, ShutdownTokens shutdown)
    {
        if (!Applies || Interlocked.Exchange(ref _hasTriedEarly, true))
            return;
        var (metadata, time) = (consumer.Cluster.Metadata, consumer.Cluster.Time);
        using var timeout = new CancellationTokenSource(EarlyCommitTimeout, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, shutdown.Aborting);
        try
        {
            metadata.Pin(topics);
            await metadata.RefreshAsync(deadline.Token);
            var missing = topics.Where(topic => metadata.TopicError(topic) is ErrorCode.UnknownTopicOrPartition or ErrorCode.LeaderNotAvailable).ToList();
            missing.ForEach(MarkStarted);
            var committer = new OffsetCommitter(consumer.Context, static () => Generation.None, static _ => { });
            await CommitIfNewAsync(consumer, committer, topics.Except(missing), deadline.Token);
            if (missing.Count == 0 || !options.AllowAutoCreateTopics)
                return;
            using var creation = new CancellationTokenSource(TopicCreationTimeout, time);
            foreach (var topic in missing)
                await metadata.GetTopicAsync(topic, creation.Token);
            await CommitIfNewAsync(consumer, committer, missing, deadline.Token);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            LogEarlyCommitFailed(logger, options.GroupId!, error.Message);
        }
    }

    /// <summary>Returns the committed offsets of assigned partitions, after it has committed the start offsets of the topics that have none.</summary>
    public async Task<Dictionary<TopicPartition, OffsetAndMetadata?>> FetchAsync(
        Consumer<byte[]?, byte[]?> consumer,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellationToken
    )
    {
        var committed = await consumer.Committer.FetchAsync(partitions, options.ApiTimeout, cancellationToken);
        var (known, open) = (TopicsOf(hasOffset: true), TopicsOf(hasOffset: false));
        known.ForEach(MarkStarted);
        if (!Applies || open.Intersect(topics).Except(known).ToList() is not { Count: > 0 } unknown)
            return committed;
        try
        {
            // The cached metadata may lack the partitions that were assigned, or those of other members.
            await consumer.Cluster.Metadata.RefreshAsync(cancellationToken);
            if (unknown.Exists(topic => !consumer.Cluster.Metadata.Current.Topics.ContainsKey(topic)))
                throw ErrorCode.UnknownTopicOrPartition.ToException();
            await CommitIfNewAsync(consumer, consumer.Committer, unknown, cancellationToken);
        }
        catch (KafkaException error) when (error is CommitFailedException or KafkaTimeoutException || error.ErrorCode == ErrorCode.RebalanceInProgress)
        {
            // A retriable error makes the consumer repeat the lookup.
            throw new KafkaException(ErrorCode.CoordinatorLoadInProgress, error.Message, error);
        }

        return await consumer.Committer.FetchAsync(partitions, options.ApiTimeout, cancellationToken);

        List<string> TopicsOf(bool hasOffset) =>
            [.. partitions.Where(partition => committed.GetValueOrDefault(partition) is not null == hasOffset).Select(static one => one.Topic).Distinct()];
    }

    // If the topic has no offsets later, they were deleted or the topic was re-created. That is not a first start.
    private void MarkStarted(string topic) => _found[topic] = (Uuid.Zero, []);

    private async Task CommitIfNewAsync(
        Consumer<byte[]?, byte[]?> consumer,
        OffsetCommitter committer,
        IEnumerable<string> names,
        CancellationToken cancellationToken
    )
    {
        var existing = names.Select(consumer.Cluster.Metadata.Current.Topics.GetValueOrDefault).OfType<TopicMetadata>().ToList();
        if (existing.Count == 0)
            return;
        // The end offsets are looked up at the same time, because finding the coordinator can be slow.
        var lookup = new OffsetLookup(consumer.Context);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var finding = FindAsync(lookup, existing.FindAll(topic => !_found.ContainsKey(topic.Name)), consumer.Cluster.Time, cancellation.Token);
        var fetching = committer.FetchAsync(PartitionsOf(existing), options.ApiTimeout, cancellationToken);
        await fetching.Ended();
        var committed = fetching.IsCompletedSuccessfully ? await fetching : [];
        var established = committed.Where(static entry => entry.Value is not null).Select(static entry => entry.Key.Topic).Distinct().ToList();
        var first = existing.FindAll(topic => !established.Contains(topic.Name));
        // An offline partition must not delay a group that has started before.
        if (first.Count == 0)
            await cancellation.CancelLaterAsync();
        await finding.Ended();
        established.ForEach(MarkStarted);
        if (first.Count == 0)
            return;
        await fetching;
        await finding;

        List<(TopicPartition Partition, Uuid TopicId, long Offset)> starts = [];
        var skipped = first.ToDictionary(static topic => topic.Name, static _ => 0L);
        var earliest = await ListAsync(lookup, PartitionsOf(first), EarliestTimestamp, cancellationToken);
        foreach (var topic in first)
        {
            var (topicId, offsets) = _found[topic.Name];
            foreach (var partition in PartitionsOf([topic]))
            {
                var offset = topicId == topic.TopicId && offsets.TryGetValue(partition, out var start) ? start : earliest[partition].Offset;
                starts.Add((partition, topic.TopicId, offset));
                skipped[topic.Name] += Math.Max(0, offset - earliest[partition].Offset);
            }
        }

        if (committer == consumer.Committer)
            await AgreeAsync(committer, starts, consumer.Cluster.Time, cancellationToken);
        else
            await CommitAsync(committer, starts, cancellationToken);
        foreach (var topic in first)
        {
            MarkStarted(topic.Name);
            // The cluster cannot distinguish a new group from one that was renamed, or whose offsets have expired.
            if (skipped[topic.Name] > 0)
                LogBacklogSkipped(logger, skipped[topic.Name], topic.Name, options.GroupId!);
            else
                LogStarted(logger, options.GroupId!, topic.Name);
        }
    }

    // Members that are assigned their partitions together race each other, and the last commit wins. So that the earliest start prevails, each waits until
    // all have found no offsets, and then lowers any later start.
    private async Task AgreeAsync(
        OffsetCommitter committer,
        List<(TopicPartition Partition, Uuid TopicId, long Offset)> starts,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        await Task.Delay(AgreementInterval, time, cancellationToken);
        for (var round = 0; round < AgreementRounds; round++)
        {
            var committed = await committer.FetchAsync(starts.ConvertAll(static start => start.Partition), options.ApiTimeout, cancellationToken);
            var earlier = starts.FindAll(start =>
                committed.GetValueOrDefault(start.Partition) is not { } other || (other.Metadata == StartMetadata && other.Offset > start.Offset)
            );
            if (earlier.Count > 0)
                await CommitAsync(committer, earlier, cancellationToken);
            await Task.Delay(AgreementInterval, time, cancellationToken);
        }
    }

    private async Task CommitAsync(
        OffsetCommitter committer,
        List<(TopicPartition Partition, Uuid TopicId, long Offset)> starts,
        CancellationToken cancellationToken
    )
    {
        var commit = new CommitOffsets();
        foreach (var (partition, topicId, offset) in starts)
            commit.Set(partition, new(offset) { Metadata = StartMetadata }, topicId);
        await committer.CommitAsync(commit, CommitKind.Verified, options.ApiTimeout, cancellationToken);
    }

    // The end offset misses the records that were written since the start. The search by time misses those with an older timestamp.
    private async Task FindAsync(OffsetLookup lookup, List<TopicMetadata> unknown, TimeProvider time, CancellationToken cancellationToken)
    {
        var ends = await ListAsync(lookup, PartitionsOf(unknown), LatestTimestamp, cancellationToken);
        var recent = await ListAsync(lookup, PartitionsOf(unknown), startedAt.ToUnixTimeMilliseconds(), cancellationToken);
        var future = (time.GetUtcNow() + MaxClockSkew).ToUnixTimeMilliseconds();
        foreach (var topic in unknown)
            _found[topic.Name] = (topic.TopicId, PartitionsOf([topic]).ToDictionary(static partition => partition, StartOf));

        // An old record with a timestamp in the future must not make the group read everything after it.
        long StartOf(TopicPartition partition) =>
            recent[partition] is { Offset: >= 0 } found && found.Timestamp <= future ? Math.Min(found.Offset, ends[partition].Offset) : ends[partition].Offset;
    }

    private Task<Dictionary<TopicPartition, ListedOffset>> ListAsync(
        OffsetLookup lookup,
        List<TopicPartition> partitions,
        long timestamp,
        CancellationToken cancellationToken
    ) => lookup.FindAsync(partitions.ToDictionary(static partition => partition, _ => timestamp), options.ApiTimeout, cancellationToken);

    private static List<TopicPartition> PartitionsOf(List<TopicMetadata> topics) =>
        [.. topics.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Partition)))];

    [LoggerMessage(60, LogLevel.Information, "Group {Group} had no offsets for {Topic}, which has no older records. It starts at the first record.")]
    private static partial void LogStarted(ILogger logger, string group, string topic);

    [LoggerMessage(
        63,
        LogLevel.Warning,
        "Skipped up to {Count} records of {Topic} that were written before the application started, because group {Group} had no offsets for it: the "
            + "group is new, or its offsets have expired. To read them, stop the group, and preview a reset with kafka-consumer-groups --reset-offsets "
            + "--group GROUP --topic TOPIC --to-earliest --dry-run. With --execute, it also repeats the topic's records that were handled since. "
            + "With AutoOffsetReset=Earliest, a group without offsets starts at the first record."
    )]
    private static partial void LogBacklogSkipped(ILogger logger, long count, string topic, string group);

    [LoggerMessage(61, LogLevel.Debug, "Failed to commit the start offsets of group {Group} before joining: {Reason} Retrying as a member.")]
    private static partial void LogEarlyCommitFailed(ILogger logger, string group, string reason);
}
