using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Positions;

/// <summary>
/// Initializes missing positions from committed offsets or the reset policy, and validates positions after leader changes. Runs in the background, one pass at
/// a time. An incomplete pass is repeated after a backoff.
/// </summary>
internal sealed class PositionUpdater(ConsumerContext context, OffsetLookup lookup, FetchCommitted? fetchCommitted)
{
    private readonly SkippedRecords _skipped = new(context, fetchCommitted);

    // Lookups that failed in a background pass with a non-retriable error. Used by the running pass, or by the caller if none runs.
    private readonly HashSet<(PartitionState State, PositionPhase Phase, int PositionVersion)> _failed = [];
    private Task _pass = Task.CompletedTask;

    /// <summary>Starts a pass if one is needed and none is running. Returns the running pass.</summary>
    public Task Start()
    {
        if (!_pass.IsCompleted)
            return _pass;
        return FindUnresolved() is { } open ? _pass = RunAsync(open, isBackground: false) : Task.CompletedTask;
    }

    /// <summary>
    /// Starts a position lookup pass that does not report errors, because a seek before the next poll may make them irrelevant. If a lookup fails with a
    /// non-retriable error, only the next poll repeats it.
    /// </summary>
    /// <returns>False if there is nothing left to look up in the background.</returns>
    public bool StartInBackground()
    {
        if (!_pass.IsCompleted)
            return true;
        var open = FindUnresolved() ?? [];
        _failed.IntersectWith(open);
        open.RemoveAll(one => one.Phase == PositionPhase.NeedsValidation || _failed.Contains(one));
        if (open.Count == 0)
            return false;
        _pass = RunAsync(open, isBackground: true);
        return true;
    }

    public Task StopAsync() => _pass;

    private List<(PartitionState State, PositionPhase Phase, int PositionVersion)>? FindUnresolved()
    {
        // Called on every poll, usually with nothing to do.
        List<(PartitionState State, PositionPhase Phase, int PositionVersion)>? open = null;
        lock (context.Subscription.Gate)
        {
            foreach (var state in context.Subscription.Assigned)
            {
                if (state.Phase != PositionPhase.Known && !state.IsSuspended)
                    (open ??= []).Add((state, state.Phase, state.PositionVersion));
            }
        }

        return open;
    }

    // Never faults. Errors are reported through the consumer context.
    private async Task RunAsync(List<(PartitionState State, PositionPhase Phase, int PositionVersion)> open, bool isBackground)
    {
        var stopping = context.Stopping.Token;
        try
        {
            var needCommitted = open.FindAll(one => one.Phase == PositionPhase.NeedsCommitted);
            try
            {
                await ToCommittedAsync([.. needCommitted.Select(one => (one.State, one.PositionVersion))], stopping);
            }
            catch (KafkaException error) when (!ErrorClassification.IsRetriable(error))
            {
                // The other partitions do not depend on committed offsets.
                Fail(error, needCommitted, isBackground);
            }

            await ResetAsync(stopping);
            await ValidateAsync([.. open.Where(one => one.Phase == PositionPhase.NeedsValidation).Select(one => (one.State, one.PositionVersion))], stopping);
            var done = false;
            lock (context.Subscription.Gate)
                done = context.Subscription.Assigned.All(state => state.Phase == PositionPhase.Known || state.IsSuspended);
            if (!done)
                await Task.Delay(context.Cluster.RetryBackoff.After(1), context.Time, stopping);
        }
        catch (KafkaException error) when (ErrorClassification.IsRetriable(error))
        {
            ConsumerLogMessages.PositionsFailed(context.Logger, error.Message);
            if (!await PauseAsync(stopping))
                return;
        }
        catch (KafkaException error)
        {
            Fail(error, open, isBackground);
            if (!await PauseAsync(stopping))
                return;
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException)
        {
            return;
        }

        context.Signal.Set();
    }

    private void Fail(KafkaException error, List<(PartitionState State, PositionPhase Phase, int PositionVersion)> lookups, bool isBackground)
    {
        if (isBackground)
        {
            _failed.UnionWith(lookups);
            ConsumerLogMessages.PositionsFailed(context.Logger, error.Message);
        }
        else
        {
            context.Report(error);
        }
    }

    private async Task<bool> PauseAsync(CancellationToken stopping)
    {
        try
        {
            await Task.Delay(context.Cluster.RetryBackoff.After(1), context.Time, stopping);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private async Task ToCommittedAsync(List<(PartitionState State, int PositionVersion)> states, CancellationToken cancellationToken)
    {
        if (states.Count == 0)
            return;
        var committed = fetchCommitted is null ? [] : await fetchCommitted([.. states.Select(one => one.State.Partition)], cancellationToken);
        var undefined = new List<TopicPartition>();
        lock (context.Subscription.Gate)
        {
            foreach (var (state, positionVersion) in states)
            {
                if (state.PositionVersion != positionVersion)
                    continue;
                if (committed.GetValueOrDefault(state.Partition) is { } offset)
                    state.SeekTo(offset.Offset, offset.LeaderEpoch);
                else if (context.ResetPolicyFor(state) == OffsetReset.None)
                    undefined.Add(state.Partition);
                else
                    state.RequestReset(context.ResetPolicyFor(state), ResetCause.NoCommittedOffset);
            }
        }

        if (undefined.Count > 0)
            throw new NoOffsetForPartitionException(undefined);
    }

    private async Task ResetAsync(CancellationToken cancellationToken)
    {
        var requested = new Dictionary<TopicPartition, (PartitionState State, int PositionVersion, OffsetReset Reset)>();
        lock (context.Subscription.Gate)
        {
            foreach (var state in context.Subscription.Assigned)
            {
                if (state is { Phase: PositionPhase.NeedsReset, Reset: { } reset })
                    requested[state.Partition] = (state, state.PositionVersion, reset);
            }
        }

        if (requested.Count == 0)
            return;
        var now = context.Time.GetUtcNow();
        var found = await lookup.TryFindAsync(requested.ToDictionary(entry => entry.Key, entry => entry.Value.Reset.Timestamp(now)), cancellationToken);

        // No record is recent enough for the by_duration policy, so start at the log end.
        var tooYoung = found.Where(entry => entry.Value.Offset < 0).Select(entry => entry.Key).ToList();
        if (tooYoung.Count > 0)
        {
            foreach (var partition in tooYoung)
                found.Remove(partition);
            foreach (var (partition, offset) in await lookup.TryFindAsync(tooYoung.ToDictionary(partition => partition, _ => -1L), cancellationToken))
                found[partition] = offset;
        }

        Dictionary<TopicPartition, long> started = [];
        lock (context.Subscription.Gate)
        {
            foreach (var (partition, offset) in found)
            {
                var (state, positionVersion, reset) = requested[partition];
                if (state.PositionVersion != positionVersion)
                    continue;
                state.SeekTo(offset.Offset, offset.LeaderEpoch);
                ConsumerLogMessages.OffsetReset(context.Logger, partition, offset.Offset, reset.Name);
                if (state.BeforeReset is (ResetCause.OutOfRange, var position))
                    _skipped.OnOutOfRange(partition, position, offset.Offset, reset);
                else if (state.BeforeReset.Cause == ResetCause.NoCommittedOffset && reset != OffsetReset.Earliest && context.Subscription.IsSubscribed)
                    started[partition] = offset.Offset;
            }
        }

        // The check must not delay the first fetch.
        if (started.Count > 0)
            context.Signal.Set();
        await _skipped.OnStartedAsync(started, cancellationToken);
    }

    private async Task ValidateAsync(List<(PartitionState State, int PositionVersion)> states, CancellationToken cancellationToken)
    {
        var snapshot = context.Cluster.Metadata.Current;
        foreach (var group in states.GroupBy(one => snapshot.LeaderOf(one.State.Partition)))
        {
            if (group.Key is null)
            {
                context.Cluster.Metadata.RequestUpdate();
                continue;
            }

            var connection = await context.Cluster.ConnectAsync(group.Key, ConnectionRole.Regular, cancellationToken);
            var byPartition = group.ToDictionary(one => one.State.Partition);
            if (!connection.Versions.Supports(ApiKey.OffsetForLeaderEpoch, 3))
            {
                // Brokers older than 2.3 do not support validation, so skip it.
                lock (context.Subscription.Gate)
                {
                    foreach (var (state, positionVersion) in group)
                    {
                        if (state.PositionVersion == positionVersion)
                            state.CompleteValidation(snapshot.Find(state.Partition)!.LeaderEpoch);
                    }
                }

                continue;
            }

            var request = new OffsetForLeaderEpochRequest { ReplicaId = -1 };
            foreach (var topic in group.GroupBy(one => one.State.Partition.Topic))
            {
                request.Topics.Add(
                    new OffsetForLeaderEpochRequest.OffsetForLeaderTopic
                    {
                        Topic = topic.Key,
                        Partitions =
                        [
                            .. topic.Select(one => new OffsetForLeaderEpochRequest.OffsetForLeaderPartition
                            {
                                Partition = one.State.Partition.Partition,
                                CurrentLeaderEpoch = snapshot.Find(one.State.Partition)!.LeaderEpoch,
                                LeaderEpoch = one.State.PositionEpoch,
                            }),
                        ],
                    }
                );
            }

            var response = await connection.SendAsync(request, cancellationToken);
            foreach (var topic in response.Topics)
            {
                foreach (var result in topic.Partitions)
                {
                    if (byPartition.TryGetValue(new TopicPartition(topic.Topic, result.Partition), out var one))
                        Validated(
                            one.State,
                            one.PositionVersion,
                            result,
                            snapshot.Topics[topic.Topic].TopicId,
                            snapshot.Find(one.State.Partition)!.LeaderEpoch
                        );
                }
            }
        }
    }

    private void Validated(PartitionState state, int positionVersion, OffsetForLeaderEpochResponse.EpochEndOffset result, Uuid topicId, int leaderEpoch)
    {
        if (result.ErrorCode != ErrorCode.None)
        {
            context.Cluster.Metadata.RequestUpdate();

            // Throwing would leave the remaining partitions without validation, so they would never be fetched.
            if (!ErrorCodes.IsRetriable(result.ErrorCode))
                context.Report(ErrorClassification.PartitionFailed(result.ErrorCode, state.Partition));
            return;
        }

        lock (context.Subscription.Gate)
        {
            if (state.PositionVersion != positionVersion)
                return;
            if (state.IsPositionOfAnotherTopic(topicId))
            {
                // The epochs of a re-created topic are unrelated to the position's. The next fetch resets the position.
                state.CompleteValidation(leaderEpoch);
            }
            else if (result.EndOffset < 0 || result.LeaderEpoch < 0)
            {
                context.ResetOrReport(state, () => new LogTruncationException(state.Partition, state.Position, state.LogStartOffset));
            }
            else if (result.EndOffset < state.Position)
            {
                ConsumerLogMessages.LogTruncated(context.Logger, state.Partition, state.Position, result.EndOffset);
                if (context.ResetPolicyFor(state) == OffsetReset.None)
                {
                    context.Report(new LogTruncationException(state.Partition, state.Position, result.EndOffset));
                    return;
                }

                context.Options.OnPositionLost?.Invoke(state.Partition, state.Position, result.EndOffset);
                state.SeekTo(result.EndOffset, result.LeaderEpoch);
            }
            else
            {
                state.CompleteValidation(leaderEpoch);
            }
        }
    }
}
