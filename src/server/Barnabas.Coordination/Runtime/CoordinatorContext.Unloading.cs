using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Coordination.Runtime;

internal sealed partial class CoordinatorContext<TShard>
{
    private long _nextRecoveryAtMs;

    /// <summary>Discards the in-memory state after an exception, and loads the log again. If this method throws, the process ends.</summary>
    private void Recover(Exception cause)
    {
        if (_state is CoordinatorContextState.Closed)
        {
            _environment.Logger.UnloadFailed(cause, _topicPartition);
            return;
        }

        // A failure that each load repeats must not keep a core busy.
        if (_state is not CoordinatorContextState.Active || TickMs < _nextRecoveryAtMs)
        {
            Fail(cause);
            return;
        }

        _nextRecoveryAtMs = TickMs + FirstLoadBackoffMs;
        Close(CoordinatorContextState.Loading);
        _environment.Logger.EventFailed(cause, _topicPartition);
        OpenAndLoad();
    }

    /// <summary>Unloads the shard and fails all pending requests, even if its state is inconsistent.</summary>
    private void Close(CoordinatorContextState state)
    {
        _state = state;
        if (_parts is null)
            return;

        // First, because the remaining steps may need the memory of the shard.
        var failure = ReleaseShard();
        using var unloading = _unloading;
        _unloading = CancellationTokenSource.CreateLinkedTokenSource(_abandoned.Token);
        Unloaded = _unloading.Token;
        unloading.Cancel();
        if (failure is not null)
            _environment.Logger.UnloadFailed(failure, _topicPartition);
        _environment.Logger.Unloaded(_topicPartition, _epoch);
    }

    /// <returns>The exception of a step that failed, or null. The later steps run anyway.</returns>
    private Exception? ReleaseShard()
    {
        var parts = _parts!;
        _parts = null;
        parts.Context.Memory.Release();
        using var partition = parts.Partition;
        using var batch = parts.Batch;
        try
        {
            try
            {
                FailurePoint.Reach("coordinator.unload");
                var failure = new KafkaException(ErrorCode.NotCoordinator);
                if (batch is not null)
                {
                    parts.Rollback.Unwind();
                    batch.FailAll(failure);
                }

                parts.Deferred.FailAll(failure);
            }
            finally
            {
                parts.Shard.OnUnloaded();
            }

            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }
}
