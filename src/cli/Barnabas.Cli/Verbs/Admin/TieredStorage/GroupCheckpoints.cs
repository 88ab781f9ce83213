using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Tiering.Restore;

namespace Barnabas.Cli.Verbs.Admin.TieredStorage;

/// <summary>
/// Keeps the checkpoints of a restore as the offsets of a consumer group, which the cluster deletes with the topic. They only save time, so a failure is a
/// warning. Disposal commits the latest ones. Thread-safe.
/// </summary>
internal sealed class GroupCheckpoints : IAsyncDisposable
{
    private static readonly TimeSpan CommitInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<int, Checkpoint> _pending = [];
    private readonly AdminClient _admin;
    private readonly string _topic;
    private readonly Action<string> _warn;
    private readonly TimeProvider _time;
    private readonly PeriodicTimer _timer;
    private readonly Task _commits;
    private volatile bool _mayExist;
    private long? _failedAt;

    public GroupCheckpoints(AdminClient admin, string topic, TimeProvider time, Action<string> warn)
    {
        (_admin, _topic, _warn, _time, _timer) = (admin, topic, warn, time, new(CommitInterval, time));
        _commits = CommitPeriodicallyAsync();
    }

    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    private string Group => $"barnabas-restore-{_topic}";

    public async Task<Dictionary<int, Checkpoint>> LoadAsync(CancellationToken cancellation)
    {
        var request = new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [Group] = null };
        var offsets = (await _admin.ListGroupOffsetsAsync(request, timeout: RequestTimeout, cancellationToken: cancellation))[Group];
        Dictionary<int, Checkpoint> checkpoints = [];
        if (HasFailed(offsets.Error))
            return checkpoints;
        foreach (var (partition, offset) in offsets.Value)
        {
            if (partition.Topic == _topic && offset is not null && Checkpoint.Parse(offset.Metadata) is { } checkpoint)
                (checkpoints[partition.Partition], _mayExist) = (checkpoint, true);
        }
        return checkpoints;
    }

    public void Save(int partition, Checkpoint checkpoint) => _pending[partition] = checkpoint;

    /// <summary>Stops committing, and deletes the group.</summary>
    public async Task DeleteAsync(CancellationToken cancellation)
    {
        _timer.Dispose();
        await _commits;
        _pending.Clear();
        if (!_mayExist)
            return;
        var error = (await _admin.DeleteGroupsAsync([Group], RequestTimeout, cancellation))[Group].Error;
        if (error is { ErrorCode: not ErrorCode.GroupIdNotFound })
            _warn($"Failed to delete the group {Group}, which is no longer needed: {error.Message}");
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _commits;
        await CommitAsync();
    }

    private async Task CommitPeriodicallyAsync()
    {
        while (await _timer.WaitForNextTickAsync())
            await CommitAsync();
    }

    private async Task CommitAsync()
    {
        var checkpoints = _pending.ToArray();
        if (checkpoints.Length == 0 || (_failedAt is { } failedAt && _time.GetElapsedTime(failedAt) < RetryBackoff))
            return;
        var offsets = checkpoints.ToDictionary(
            entry => new TopicPartition(_topic, entry.Key),
            static entry => new OffsetAndMetadata(entry.Value.Records, Metadata: entry.Value.ToString())
        );
        try
        {
            var results = await _admin.AlterGroupOffsetsAsync(Group, offsets, RequestTimeout);
            foreach (var entry in checkpoints.Where(entry => !HasFailed(results[new(_topic, entry.Key)].Error)))
            {
                _pending.TryRemove(entry);
                _mayExist = true;
            }
        }
        catch (KafkaException error)
        {
            HasFailed(error);
        }
    }

    private bool HasFailed(KafkaException? error)
    {
        if (error is null)
            return false;
        if (_failedAt is null)
            _warn($"Failed to keep the progress in the group {Group}: {error.Message.TrimEnd('.')}. Without it, resuming compares all restored records first.");
        _failedAt = _time.GetTimestamp();
        return true;
    }
}
