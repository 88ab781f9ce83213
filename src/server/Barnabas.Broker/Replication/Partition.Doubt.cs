using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <content>Keeps a leader from reusing uploaded offsets or earlier leader epochs after its log or the metadata was lost or restored.</content>
internal sealed partial class Partition
{
    public LogDoubt Doubt => _doubt;

    /// <summary>Whether this leader rejects all requests until its log has been compared with remote storage.</summary>
    public bool AwaitsRemoteEnd => _doubt >= LogDoubt.Unclean && IsLeader && _log.Config.Tiering is not null;

    /// <summary>The epoch that this leader needs before it appends, because its log has already used the current one; or null.</summary>
    public int? AwaitedEpoch => _awaitedEpoch is > 0 and var epoch && IsLeader ? epoch : null;

    /// <summary>Continues in the current epoch, which replaces the log's later ones.</summary>
    public void AcceptOutdatedEpoch(int leaderEpoch)
    {
        lock (_roleLock)
        {
            if (IsLeader && leaderEpoch == LeaderEpoch)
                BeginEpoch(leaderEpoch, leads: true, isFirstUse: false);
        }
    }

    public void RaiseDoubt(LogDoubt doubt)
    {
        lock (_roleLock)
            _doubt = _doubt.AtLeast(doubt);
    }

    /// <summary>
    /// Records the result of comparing this leader's log with remote storage, and resumes the requests that waited for it. Does nothing if the leader epoch or
    /// <see cref="Doubt"/> has changed during the comparison, because its result is then outdated.
    /// </summary>
    public void LowerDoubt(int leaderEpoch, LogDoubt from, LogDoubt to)
    {
        lock (_roleLock)
        {
            if (!IsLeader || leaderEpoch != LeaderEpoch || _doubt != from)
                return;
            _doubt = to;
        }
        if (from >= LogDoubt.Unclean)
            CompleteWaiting();
    }

    /// <summary>Changes the log of a leader that does not serve, and restarts its epoch at the new log end offset.</summary>
    /// <exception cref="KafkaException">The epoch is over, the log no longer ends at the given offset, or the change failed.</exception>
    public void RewriteAsLeader(int leaderEpoch, long logEndOffset, Action<UnifiedLog> change)
    {
        lock (_roleLock)
        {
            var log = _log;
            if (!AwaitsRemoteEnd || leaderEpoch != LeaderEpoch)
                throw new KafkaException(ErrorCode.FencedLeaderEpoch, $"Leader epoch {leaderEpoch} of {TopicPartition} is stale");
            // An append may have started before the doubt was raised.
            log.FenceBefore(leaderEpoch + 1);
            try
            {
                if (log.LogEndOffset != logEndOffset)
                    throw new KafkaException(ErrorCode.OffsetOutOfRange, $"The log of {TopicPartition} no longer ends at offset {logEndOffset}");
                change(log);
            }
            finally
            {
                BeginEpoch(leaderEpoch, leads: true, isFirstUse: false);
                if (_followers is not null)
                    _followers = new(_registration, _context.LocalId, _epochStartOffset, _context.NowMs);
            }
        }
        _commits.FailAll();
    }

    /// <summary>Appends a transaction marker whose original was lost, even if this leader does not serve yet.</summary>
    /// <exception cref="KafkaException">The epoch is over, or the append failed.</exception>
    public async Task AppendLostMarkerAsync(Memory<byte> marker, int leaderEpoch, StorageWorkers workers)
    {
        if (AwaitedEpoch is not null)
            throw new KafkaException(ErrorCode.FencedLeaderEpoch, $"Leader epoch {leaderEpoch} of {TopicPartition} is outdated");
        var info = await workers.RunAsync(() => AppendToLog(marker, leaderEpoch, AppendOrigin.Coordinator, default));
        await Log.FlushAsync(info.LogEndOffset);
        AdvanceHighWatermark();
    }
}
