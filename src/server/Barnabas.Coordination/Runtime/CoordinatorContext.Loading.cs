using Barnabas.Coordination.Memory;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Runtime;

internal sealed partial class CoordinatorContext<TShard>
{
    private const long FirstLoadBackoffMs = 1_000;
    private static readonly TimeSpan MaxLoadBackoff = TimeSpan.FromMinutes(1);

    private void BeginLoad(int leaderEpoch)
    {
        if (leaderEpoch <= _epoch)
            return;

        Close(CoordinatorContextState.Loading);
        _epoch = leaderEpoch;
        _loadBackoffMs = 0;
        OpenAndLoad();
    }

    /// <summary>Reloads the log in the same epoch, because the in-memory state may be inconsistent.</summary>
    private void Reload()
    {
        if (_state is CoordinatorContextState.Closed)
            return;

        Close(CoordinatorContextState.Loading);
        OpenAndLoad();
    }

    private void OpenAndLoad()
    {
        ICoordinatorPartition? partition = null;
        try
        {
            partition = _environment.Logs.Open(_topicPartition, highWatermark => PostHighWatermark(partition, highWatermark));
            FailurePoint.Reach("coordinator.load.open");
            var rollback = new RollbackLog { IsRecording = false };
            var timers = new TimerQueue(() => TickMs);
            var context = new CoordinatorShardContext(_topicPartition, timers, rollback, NewRandom(), _environment.Logger)
            {
                NowMs = NowMs,
                LeaderEpoch = _epoch,
                Memory = new ShardMemory(_environment.Budget, _topicPartition, _environment.RequestLogger),
            };
            var parts = new LoadedShard(partition, context, timers, rollback, _createShard(context));
            var load = new CoordinatorLoad(partition.LogStartOffset, TickMs);
            _parts = parts;
            _environment.Logger.LoadBegins(_topicPartition, _epoch, load.NextOffset, partition.LogEndOffset);
            LoadStep(parts, load);
        }
        catch (Exception e)
        {
            if (_parts is null)
                partition?.Dispose();
            Fail(e);
        }
    }

    /// <summary>Replays one buffer and then yields, so that requests fail immediately with COORDINATOR_LOAD_IN_PROGRESS.</summary>
    private void LoadStep(LoadedShard parts, CoordinatorLoad load)
    {
        if (!ReferenceEquals(_parts, parts))
            return;

        if (load.NextOffset >= parts.Partition.LogEndOffset)
        {
            FinishLoad(parts, load);
            return;
        }

        using (AbandonOnTimeout(parts))
            load.ReplayNext(parts.Partition, _environment, _topicPartition, parts.Shard);
        FailurePoint.Reach("coordinator.load.replay");
        _mailbox.Post(() => Guard(self => self.LoadStep(parts, load)));
    }

    private void FinishLoad(LoadedShard parts, CoordinatorLoad load)
    {
        parts.WrittenOffset = load.NextOffset;
        parts.CommittedOffset = parts.Partition.HighWatermark;
        parts.Rollback.IsRecording = true;
        parts.Context.NowMs = NowMs;
        parts.Shard.OnLoaded();
        FailurePoint.Reach("coordinator.load.finish");
        parts.Context.Memory.Publish();
        _environment.Budget.Node.NoteLoad();
        _state = CoordinatorContextState.Active;
        _loadBackoffMs = 0;
        if (load.UnknownRecordCount > 0)
            _environment.Logger.UnknownRecords(_topicPartition, load.UnknownRecordCount, load.FirstUnknownOffset);
        _environment.Logger.LoadEnds(_topicPartition, _epoch, load.RecordCount, load.ByteCount, TickMs - load.StartedMs);
    }

    /// <summary>Schedules another load. Skipping an unreadable record instead would silently restore older offsets or transaction states.</summary>
    private void Fail(Exception exception)
    {
        _loadBackoffMs = Math.Max(
            FirstLoadBackoffMs,
            (long)ExponentialBackoff.Next(TimeSpan.FromMilliseconds(_loadBackoffMs), MaxLoadBackoff).TotalMilliseconds
        );
        _retryLoadAtMs = TickMs + _loadBackoffMs;
        Interlocked.Increment(ref _loadFailures);
        // If the leadership has already moved, the resignation follows and cancels the retry.
        var level = exception is KafkaException { ErrorCode: ErrorCode.NotLeaderOrFollower } ? LogLevel.Warning : LogLevel.Error;
        Close(CoordinatorContextState.Failed);
        _environment.Logger.LoadFailed(level, exception, _topicPartition, _epoch, _loadBackoffMs);
    }

    /// <summary>Creates a per-shard random generator seeded from the shared one, because shards run in parallel.</summary>
    private Random NewRandom()
    {
        lock (_environment.Random)
            return new Random(_environment.Random.Next());
    }
}
