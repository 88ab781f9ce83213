using System.Collections.Concurrent;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Threading;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// Commits a sink task's durable offsets to its consumer group, one commit at a time. A periodic commit that is slow continues in the background, so that
/// an unavailable coordinator does not stop the delivery of records. Each commit first checks that the group still has the previous one, because a restored
/// cluster can accept an offset that is ahead of its log. Used by the task's loop.
/// </summary>
/// <param name="task">The task's id.</param>
/// <param name="setup">The task's consumer and timeouts.</param>
/// <param name="offsets">The offsets to commit.</param>
/// <param name="truncations">Adds its notes to the offsets.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The task's logger.</param>
/// <param name="abandoned">Cancelled when the task is abandoned.</param>
internal sealed class SinkCommitter(
    ConnectorTaskId task,
    SinkTaskSetup setup,
    SinkOffsets offsets,
    TruncationGuard truncations,
    TimeProvider time,
    ILogger logger,
    CancellationToken abandoned
)
{
    // Waiting briefly means that a sink that requests a commit normally has it before its next batch.
    private static readonly TimeSpan ForegroundWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(1);

    // Shorter than any restore. It spares a sink that confirms its assignment in every put a second request.
    private static readonly TimeSpan CheckLifetime = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<TopicPartition, OffsetAndMetadata> _restored = [];
    private long? _checkedAt;
    private Commit? _inFlight;
    private bool _isRequested;
    private long? _failedAt;

    /// <summary>The reason why the last periodic commit failed. Reset to null when a commit succeeds or nothing remains to commit.</summary>
    public string? Problem { get; private set; }

    /// <summary>Makes the next <see cref="AdvanceAsync"/> commit the offsets that have changed.</summary>
    public void Request() => _isRequested = true;

    /// <summary>Processes the result of the commit in flight, and starts a requested commit or a retry.</summary>
    public async ValueTask AdvanceAsync()
    {
        if (_inFlight is { Result.IsCompleted: true })
            await FinishAsync();
        if (!_isRequested || _inFlight is not null || (_failedAt is { } failedAt && time.GetElapsedTime(failedAt) < RetryBackoff))
            return;
        if (Start(setup.FlushTimeout, CancellationToken.None) is not { } commit || _failedAt is not null)
            return;
        if (await commit.Result.CompletesWithinAsync(ForegroundWait, time))
            await FinishAsync();
    }

    /// <summary>Commits before partitions are closed, and waits up to <c>default.api.timeout.ms</c>. A failure is logged.</summary>
    public async Task CommitAsync(CancellationToken cancellationToken)
    {
        await CancelAsync();
        if (Start(timeout: null, cancellationToken) is not null)
            await FinishAsync();
    }

    /// <summary>Commits the durable offsets even if they are unchanged, because the coordinator accepts a commit only from a current member.</summary>
    /// <exception cref="RetriableException">The coordinator has not accepted the commit.</exception>
    public async Task ConfirmAssignmentAsync(CancellationToken cancellationToken)
    {
        await CancelAsync();
        var durable = offsets.Durable(setup.Consumer.IsInMetadata);
        var error = await SendAsync(durable, setup.FlushTimeout, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        if (error is not null || durable.Count == 0)
            throw new RetriableException($"Kafka to confirm that the task still owns its partitions: {error?.Message ?? "Their topics were deleted."}");
        offsets.MarkCommitted(durable);
    }

    /// <summary>Checks the group's offsets now, for <see cref="TakeRestored"/>. If that fails, the next commit repeats the check.</summary>
    public async Task CheckGroupAsync(CancellationToken cancellationToken)
    {
        await CancelAsync();
        await FindRestoredAsync(offsets.MinCommitted(), setup.FlushTimeout, cancellationToken).Ended();
    }

    /// <summary>
    /// Removes and returns the group's offsets that are lower than this task has committed them, or null. The task must continue from those offsets.
    /// </summary>
    public Dictionary<TopicPartition, OffsetAndMetadata>? TakeRestored()
    {
        if (_inFlight is not null || _restored.IsEmpty)
            return null;
        var expected = offsets.MinCommitted();
        var restored = _restored.Where(pair => pair.Value.Offset < expected.GetValueOrDefault(pair.Key)).ToDictionary();
        _restored.Clear();
        return restored.Count == 0 ? null : restored;
    }

    /// <summary>Ends the commit in flight. Otherwise one of its retries could overwrite the offsets of a partition's next owner.</summary>
    public async Task CancelAsync()
    {
        if (_inFlight is null)
            return;
        await _inFlight.Cancellation.CancelLaterAsync();
        await FinishAsync();
    }

    private Commit? Start(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        _isRequested = false;
        var uncommitted = offsets.Uncommitted(setup.Consumer.IsInMetadata);
        if (uncommitted.Count == 0)
        {
            (Problem, _failedAt) = (null, null);
            return null;
        }

        var cancellation = CancellationTokenSource.CreateLinkedTokenSource(abandoned, cancellationToken);
        return _inFlight = new Commit(uncommitted, cancellation, SendAsync(uncommitted, timeout, cancellation.Token));
    }

    private async Task<Exception?> SendAsync(Dictionary<TopicPartition, OffsetAndMetadata> uncommitted, TimeSpan? timeout, CancellationToken token)
    {
        try
        {
            // The offsets of a deleted topic would skip records of a new topic with the same name. They remain due, in case the broker's metadata lags.
            var topicIds = uncommitted.Keys.ToDictionary(partition => partition, offsets.TopicIdOf);
            offsets.OnCommitting(uncommitted);
            if (_checkedAt is not { } checkedAt || time.GetElapsedTime(checkedAt) >= CheckLifetime)
                await FindRestoredAsync(offsets.MinCommitted(), timeout, token);
            foreach (var partition in _restored.Keys)
                uncommitted.Remove(partition);
            foreach (var partition in await setup.Consumer.CommitToTopicsAsync(await truncations.AddNotesAsync(uncommitted, token), topicIds, timeout, token))
                uncommitted.Remove(partition);
            return null;
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            return error;
        }
    }

    private async Task FindRestoredAsync(Dictionary<TopicPartition, long> expected, TimeSpan? timeout, CancellationToken token)
    {
        if (expected.Count == 0)
            return;
        foreach (var (partition, stored) in await setup.Consumer.CommittedAsync(expected.Keys, timeout, token))
        {
            if (stored?.Offset < expected[partition])
                _restored[partition] = stored!;
        }

        _checkedAt = time.GetTimestamp();
    }

    private async Task FinishAsync()
    {
        var commit = _inFlight!;
        _inFlight = null;
        using var cancellation = commit.Cancellation;
        var error = await commit.Result;
        if (error is null)
        {
            offsets.MarkCommitted(commit.Offsets);
            (Problem, _failedAt) = (null, null);
            return;
        }

        _isRequested = true;
        if (cancellation.IsCancellationRequested)
            return;
        if (_failedAt is null)
            SinkLogMessages.SinkCommitFailed(logger, task, error.Message.TrimEnd('.'));
        _failedAt = time.GetTimestamp();

        // The next poll handles a rebalance or a lost membership.
        if (error is CommitFailedException or KafkaException { ErrorCode: ErrorCode.RebalanceInProgress })
            return;
        var reason = error is KafkaException cause ? new Denials(time).OfConsumer(cause, setup.Consumer.Options) : error.Message;
        Problem = $"Kafka to commit the offsets of group {setup.Consumer.Options.GroupId}: {reason}";
    }

    private sealed record Commit(Dictionary<TopicPartition, OffsetAndMetadata> Offsets, CancellationTokenSource Cancellation, Task<Exception?> Result);
}
