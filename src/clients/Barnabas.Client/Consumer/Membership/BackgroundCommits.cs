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
