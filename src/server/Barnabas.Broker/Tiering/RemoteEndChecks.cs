using Barnabas.Broker.Replication;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;

namespace Barnabas.Broker.Tiering;

/// <summary>Runs a <see cref="RemoteEndCheck"/> for each tiered replica that has a <see cref="LogDoubt"/> and follows no leader. Thread-safe.</summary>
internal sealed class RemoteEndChecks(TieringContext context, LeaderRestorer restorer, LogManager logs, IDisk disk, Action<Partition> resumed)
    : IAsyncDisposable
{
    private const int MaxListings = 16;
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stopping = new();
    private readonly AsyncLimiter _listings = new(static () => MaxListings);

    // Guards itself. Taken after the replica manager's lock.
    private readonly Dictionary<Partition, (RemoteEndCheck Check, CancellationTokenSource Stop, Task Task)> _running = [];

    /// <summary>Called when a replica has been opened.</summary>
    public void OnCreated(Partition partition)
    {
        if (partition is { Doubt: LogDoubt.None, IsLeader: true, Log.Config.Tiering: not null } && !IsOfNewTopic(partition))
            partition.RaiseDoubt(LogDoubt.Unclean);
        if (partition is not { Doubt: LogDoubt.Loaded, Log: { Config.Tiering: not null } log })
            return;
        if (log.LogStartOffset == log.LogEndOffset && new BehindMarker(disk, partition).Exists())
            partition.RaiseDoubt(LogDoubt.Behind);
        else if (logs.CheckpointedHighWatermark(partition.TopicPartition) > log.LogEndOffset)
            partition.RaiseDoubt(LogDoubt.Unclean);
    }

    /// <summary>Called when a replica's role may have changed, and when it has been stopped.</summary>
    public void Update(Partition partition)
    {
        var isTiered = partition.Log.Config.Tiering is not null;
        if (!isTiered && partition.Doubt != LogDoubt.None)
            partition.LowerDoubt(partition.LeaderEpoch, partition.Doubt, LogDoubt.None);
        var isNeeded = isTiered && RemoteEndCheck.IsNeeded(partition) && !_stopping.IsCancellationRequested;
        lock (_running)
        {
            if (!_running.TryGetValue(partition, out var entry))
            {
                if (isNeeded)
                    Start(partition);
            }
            else if (isNeeded)
            {
                entry.Check.Wake();
            }
            else
            {
                // Another leader can upload segments, so the findings are outdated.
                _ = entry.Stop.CancelLaterAsync();
            }
        }
    }

    /// <summary>Called when remote log metadata has been loaded.</summary>
    public void WakeAll()
    {
        lock (_running)
        {
            foreach (var (check, _, _) in _running.Values)
                check.Wake();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        Task stopped;
        lock (_running)
            stopped = Task.WhenAll(_running.Values.Select(static entry => entry.Task));
        // A call to a hung network file system cannot be cancelled.
        await stopped.WaitAsync(StopTimeout, context.Time).Ended();
    }

    // A partition that is added to a topic may have existed before older metadata was restored. The cache still has the image before the replica's.
    private bool IsOfNewTopic(Partition partition) =>
        context.Metadata.Image is { Provenance.LastContainedOffset: >= 0 } previous && previous.Topics.Find(partition.TopicId) is null;

    private void Start(Partition partition)
    {
        var stop = new CancellationTokenSource();
        var check = new RemoteEndCheck(partition, context, restorer, _listings, new(disk, partition), resumed);
        _running[partition] = (check, stop, RunAsync());

        async Task RunAsync()
        {
            await Task.Yield();
            using (var either = CancellationTokenSource.CreateLinkedTokenSource(stop.Token, _stopping.Token))
            {
                var name = $"remote end check of {partition.TopicPartition}";
                await BackgroundLoop.RunAsync(name, () => check.RunAsync(either.Token), context.Time, context.Logger, either.Token);
                // Ends a listing that is no longer needed.
                await either.CancelLaterAsync();
            }
            lock (_running)
                _running.Remove(partition);
            Update(partition);
        }
    }
}

/// <summary>A file that keeps a log without records at <see cref="LogDoubt.Behind"/> across restarts, where it would look unused.</summary>
internal sealed class BehindMarker(IDisk disk, Partition partition)
{
    private string FilePath => Path.Combine(partition.Log.Directory, "remote-end-unknown");

    /// <summary>True also if the disk fails.</summary>
    public bool Exists()
    {
        try
        {
            return disk.FileExists(FilePath);
        }
        catch (IOException)
        {
            return true;
        }
    }

    /// <exception cref="IOException">The disk failed.</exception>
    public void Write()
    {
        if (!disk.FileExists(FilePath))
            disk.WriteAtomically(FilePath, "");
    }

    /// <exception cref="IOException">The disk failed.</exception>
    public void Delete() => disk.DeleteFile(FilePath);
}
