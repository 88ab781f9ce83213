using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Raft;

namespace Barnabas.Metadata.Controller;

/// <summary>Runs requests and periodic tasks on the controller thread.</summary>
public sealed partial class QuorumController
{
    private static readonly TimeSpan ElectionBatchPause = TimeSpan.FromMilliseconds(10);
    private long _lastAppend;

    /// <summary>Runs a write operation. By default, the task completes when its records and all earlier records are committed.</summary>
    private Task<T> Write<T>(
        ApiKey api,
        ControllerRequestContext context,
        Func<ControllerResult<T>> operation,
        CancellationToken cancellation,
        Action<T, long>? written = null,
        bool awaitsCommit = true
    )
    {
        var completion = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var created = _time.GetTimestamp();
        if (
            !_loop.Post(
                () => Guard(() => Execute(api, context, created, operation, completion, written, awaitsCommit)),
                e => completion.TrySetException(new KafkaException(ErrorCode.UnknownServerError, e.Message, e))
            )
        )
        {
            completion.SetException(ShuttingDown());
        }
        return cancellation.CanBeCanceled ? completion.Task.Joined().WaitAsync(cancellation) : completion.Task;
    }

    private void Execute<T>(
        ApiKey api,
        ControllerRequestContext context,
        long created,
        Func<ControllerResult<T>> operation,
        TaskCompletionSource<T> completion,
        Action<T, long>? written,
        bool awaitsCommit
    )
    {
        if (_claimedEpoch is null)
        {
            completion.SetException(NotController(_raft.LeaderAndEpoch));
            return;
        }
        if (context.Timeout is { } timeout && _time.GetElapsedTime(created) >= timeout)
        {
            completion.SetException(new KafkaException(ErrorCode.RequestTimedOut));
            return;
        }
        ControllerResult<T> result;
        try
        {
            result = operation();
            FailurePoint.Reach("controller.operation");
        }
        catch (KafkaException e)
        {
            completion.SetException(e);
            return;
        }
        catch (NotLeaderException)
        {
            completion.SetException(NotController(_raft.LeaderAndEpoch));
            throw;
        }
#pragma warning disable CA1031 // Nothing was replayed or written yet: the request fails and the state is as before.
        catch (Exception e)
#pragma warning restore CA1031
        {
            QuorumControllerLogMessages.UnexpectedError(_logger, api, e);
            completion.SetException(new KafkaException(ErrorCode.UnknownServerError, ErrorCodes.Message(ErrorCode.UnknownServerError), e));
            return;
        }
        try
        {
            if (result.Records.Count > 0)
                Append(result.Records);
        }
        catch (NotLeaderException)
        {
            completion.SetException(NotController(_raft.LeaderAndEpoch));
            throw;
        }
        written?.Invoke(result.Response, _lastWritten);
        if (!awaitsCommit)
            completion.TrySetResult(result.Response);
        _deferred.Add(_lastWritten, error =>
        {
            if (error is null)
                completion.TrySetResult(result.Response);
            else
                completion.TrySetException(error);
        });
        _deferred.CompleteUpTo(_lastCommitted);
    }

    private void StartPeriodicTasks(int epoch)
    {
        var config = _options.Config;
        var session = config.GetInterval("broker.session.timeout.ms");
        var (lastCheck, wasSkipped) = (_time.GetTimestamp(), false);
        Periodically(epoch, session / 8, () =>
        {
            // After a stall of this thread, the heartbeats that arrived meanwhile are still queued behind this check.
            wasSkipped = !wasSkipped && _time.GetElapsedTime(lastCheck) > session / 2;
            lastCheck = _time.GetTimestamp();
            if (!wasSkipped)
                FenceStaleBroker();
        });
        var idle = config.GetInterval("metadata.max.idle.interval.ms");
        if (idle > TimeSpan.Zero)
            Periodically(epoch, idle, () => WriteNoOp(idle));
        if (config.GetBoolean("auto.leader.rebalance.enable"))
        {
            var interval = config.GetInterval("leader.imbalance.check.interval.seconds");
            Periodically(epoch, interval, () => ElectInBatches(epoch, _replication.BalanceLeaders));
        }
        Periodically(epoch, config.GetInterval("delegation.token.expiry.check.interval.ms"), () =>
        {
            var expired = _tokens.Sweep();
            if (expired.Count > 0)
                Append(expired);
        });
        var uncleanInterval = config.GetInterval("unclean.leader.election.interval.ms");
        Periodically(epoch, uncleanInterval, () => ElectInBatches(epoch, () => _replication.ElectMissingLeaders(Election.PeriodicUnclean)));
        // Apache Kafka and earlier releases do not elect a leader when a replica's directory is corrected, and the previous controller's waits are lost.
        _loop.PostDelayed(session / 8, () => Guard(() => ElectInBatches(epoch, () => _replication.ElectMissingLeaders(Election.Unclean))));
    }

    private void ElectAfterWait()
    {
        if (_claimedEpoch is { } epoch)
            ElectInBatches(epoch, _replication.ElectAfterWait);
    }

    /// <summary>Runs one batch of elections, and schedules the next one behind the waiting requests if partitions remain.</summary>
    private void ElectInBatches(int epoch, Func<ControllerResult<bool>> elect)
    {
        if (_claimedEpoch != epoch)
            return;
        var batch = elect();
        Append(batch);
        if (batch.Response)
            _loop.PostDelayed(ElectionBatchPause, () => Guard(() => ElectInBatches(epoch, elect)));
    }

    private void Periodically(int epoch, TimeSpan interval, Action task) => _loop.PostDelayed(interval, () => Guard(() =>
            {
                if (_claimedEpoch != epoch)
                    return;
                task();
                Periodically(epoch, interval, task);
            }));

    private void FenceStaleBroker()
    {
        while (true)
        {
            // Fence brokers one at a time, so that each step sees the previous step's leader changes.
            var result = _replication.FenceStaleBroker();
            if (result.Response is not { } brokerId)
                return;
            if (_cluster.Heartbeats.IsDown(brokerId))
                QuorumControllerLogMessages.FencedDeadBroker(_logger, brokerId);
            else
                QuorumControllerLogMessages.FencedStaleBroker(_logger, brokerId);
            Append(result);
        }
    }

    /// <summary>Fences a broker whose process has exited. If the broker is actually alive, its next heartbeat unfences it.</summary>
    public void BrokerGone(int brokerId, long brokerEpoch) =>
        _loop.Post(() =>
            Guard(() =>
            {
                if (_claimedEpoch is null || _state.Image.Cluster.Broker(brokerId)?.Epoch != brokerEpoch)
                    return;
                _cluster.Heartbeats.Expire(brokerId);
                FenceStaleBroker();
            })
        );

    private void WriteNoOp(TimeSpan idle)
    {
        // Kafka writes a no-op record in every interval, but only an idle log needs one to show that the leader is alive.
        if (_time.GetElapsedTime(_lastAppend) < idle)
            return;
        Append([new VersionedRecord(new NoOpRecord(), 0)]);
    }

    private void Append<T>(ControllerResult<T> result)
    {
        if (result.Records.Count > 0)
            Append(result.Records);
    }
}
