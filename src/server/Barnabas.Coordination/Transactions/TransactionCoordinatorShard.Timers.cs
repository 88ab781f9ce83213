using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Transactions;

internal sealed partial class TransactionCoordinatorShard
{
    private const string AbortTimerKey = "abort-timed-out-transactions";
    private const string ExpirationTimerKey = "expire-transactional-ids";
    private readonly Dictionary<string, (long StartMs, long OpenMs)> _ahead = new(StringComparer.Ordinal);

    /// <summary>Aborts a timed-out transaction whose epoch is exhausted, using a new producer id.</summary>
    public CoordinatorResult<bool> AbortTimedOut(string transactionalId, long freshProducerId)
    {
        if (Find(transactionalId) is not { } metadata || !IsTimedOut(metadata) || !TryFence(metadata, freshProducerId, out var fenced))
            return new CoordinatorResult<bool>([], false);
        _context.Logger.TimedOut(metadata.TransactionalId, metadata.ProducerId, metadata.StartMs, metadata.TimeoutMs);
        return Prepare(fenced, true);
    }

    /// <summary>
    /// Estimates the age of a transaction whose start time is in the future, by counting the periodic timeout checks. A start time can be in the future if the
    /// previous coordinator's clock was ahead or this broker's clock was set back.
    /// </summary>
    private void TrackFutureStartTime(TransactionMetadata metadata)
    {
        if (metadata.State != TransactionState.Ongoing || metadata.StartMs <= _context.NowMs)
            _ahead.Remove(metadata.TransactionalId);
        else if (_ahead.TryGetValue(metadata.TransactionalId, out var seen) && seen.StartMs == metadata.StartMs)
            _ahead[metadata.TransactionalId] = (seen.StartMs, seen.OpenMs + _config.AbortTimedOutIntervalMs);
        else
            _ahead[metadata.TransactionalId] = (metadata.StartMs, 0);
    }

    private bool IsTimedOut(TransactionMetadata metadata) =>
        metadata.IsTimedOut(
            _ahead.TryGetValue(metadata.TransactionalId, out var seen) && seen.StartMs == metadata.StartMs ? metadata.StartMs + seen.OpenMs : _context.NowMs
        );

    private void ScheduleAborts() => _context.Timer.Schedule(AbortTimerKey, _config.AbortTimedOutIntervalMs, AbortAllTimedOut);

    private void ScheduleExpiration() => _context.Timer.Schedule(ExpirationTimerKey, _config.RemoveExpiredIntervalMs, RemoveExpired);

    private CoordinatorResult AbortAllTimedOut()
    {
        ScheduleAborts();
        var records = new List<CoordinatorRecord>();
        var aborted = new List<PreparedTransaction>();
        foreach (var metadata in _transactions.Values)
        {
            TrackFutureStartTime(metadata);
            if (!IsTimedOut(metadata))
                continue;
            if (!TryFence(metadata, null, out var fenced))
            {
                _effects.AbortWithNewProducerId(_context.TopicPartition, metadata.TransactionalId);
                continue;
            }

            _context.Logger.TimedOut(metadata.TransactionalId, metadata.ProducerId, metadata.StartMs, metadata.TimeoutMs);
            records.Add(CreateTransitionRecord(fenced));
            aborted.Add(Prepared(fenced));
        }

        return new CoordinatorResult(records)
        {
            IsAtomic = false,
            OnCommitted = failure =>
            {
                foreach (var transaction in aborted)
                    SendMarkersOf(transaction, failure);
            },
        };
    }

    private CoordinatorResult RemoveExpired()
    {
        ScheduleExpiration();
        var records = new List<CoordinatorRecord>();
        foreach (var metadata in _transactions.Values)
        {
            if (metadata.State.MayExpire() && metadata.LastUpdateMs <= _context.NowMs - _config.TransactionalIdExpirationMs)
                records.Add(TransactionRecords.Tombstone(metadata.TransactionalId));
        }

        if (records.Count > 0)
            _context.Logger.Expired(_context.TopicPartition, records.Count);
        return new CoordinatorResult(records) { IsAtomic = false };
    }
}
