using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer.Membership;

/// <summary>
/// Sends background commits one request at a time, so that a retry cannot overwrite a later commit. Commits that arrive during a request are merged into
/// the next one. Thread-safe.
/// </summary>
internal sealed class BackgroundCommits(ConsumerContext context, OffsetCommitter committer)
{
    private static readonly TimeSpan MaxDrainTime = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private CommitOffsets? _next;
    private Task _lastCallback = Task.CompletedTask;
    private volatile Task<List<TopicPartition>> _last = Task.FromResult<List<TopicPartition>>([]);

    /// <summary>The task of the latest commit request. All earlier requests complete before this task does.</summary>
    public Task Last => _last;

    /// <summary>
    /// Queues offsets for the next commit request. A later call may replace them with newer offsets for the same partitions. A commit for an unknown partition
    /// fails immediately, so that it does not delay later commits.
    /// </summary>
    public async Task AddAsync(CommitOffsets commit)
    {
        OneThread.LeaveCallersContext();
        Task<List<TopicPartition>> request;
        lock (_gate)
        {
            var isScheduled = _next is not null;
            _next ??= new();
            foreach (var (partition, offset) in commit.Offsets)
                _next.Set(partition, offset, commit.TopicIds[partition]);
            request = isScheduled ? _last : _last = SendAfterAsync(_last);
        }
        if ((await request).FindAll(commit.Offsets.ContainsKey) is [var unknown, ..])
            throw OffsetCommitter.UnknownPartition(unknown);
    }

    /// <summary>Waits for the pending commits, and returns what remains of the timeout.</summary>
    /// <exception cref="KafkaTimeoutException">They did not complete in time.</exception>
    public async ValueTask<TimeSpan> WaitAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (_last is not { IsCompleted: false } earlier)
            return timeout;
        var start = context.Time.GetTimestamp();
        await earlier.WaitAsync(timeout, context.Time, cancellationToken).Ended();
        cancellationToken.ThrowIfCancellationRequested();
        var remaining = timeout - context.Time.GetElapsedTime(start);
        return earlier.IsCompleted && remaining > TimeSpan.Zero
            ? remaining
            : throw new KafkaTimeoutException($"An earlier background commit did not complete within {timeout.TotalMilliseconds:0} ms.");
    }

    /// <summary>Like <see cref="AddAsync"/>, but logs a failure and reports the result to a callback. Callbacks run in the order of their commits.</summary>
    public async Task AddWithCallbackAsync(CommitOffsets commit, Action<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>, Exception?>? completed)
    {
        var callback = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var previous = completed is null ? Task.CompletedTask : Interlocked.Exchange(ref _lastCallback, callback.Task);
        Exception? failure = null;
        try
        {
            await AddAsync(commit);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            failure = error;
            ConsumerLogMessages.CommitFailed(context.Logger, context.Options.GroupId!, error.Message);
        }

        try
        {
            await previous;
            completed?.Invoke(commit.Offsets, failure);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The callback runs on a background thread, so the exception can only be logged.
            ConsumerLogMessages.CommitCallbackFailed(context.Logger, error);
        }
        finally
        {
            callback.SetResult();
        }
    }

    /// <summary>Waits briefly for the pending commits, because the coordinator would reject them after the member rejoins or leaves. Never throws.</summary>
    public async ValueTask DrainAsync(CancellationToken cancellationToken)
    {
        if (_last is { IsCompleted: false } last)
            await last.WaitAsync(MaxDrainTime, context.Time, cancellationToken).Ended();
    }

    private async Task<List<TopicPartition>> SendAfterAsync(Task previous)
    {
        OneThread.LeaveCallersContext();
        await previous.Ended();
        CommitOffsets offsets;
        lock (_gate)
            (offsets, _next) = (_next!, null);
        return await committer.CommitAsync(offsets, CommitKind.Background, context.Options.ApiTimeout, context.Stopping.Token);
    }
}
