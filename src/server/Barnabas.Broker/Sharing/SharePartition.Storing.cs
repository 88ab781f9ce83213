using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Sharing;

internal sealed partial class SharePartition
{
    private async Task<KafkaException?> ReadStateAsync(Func<Task<long>> resetOffset)
    {
        KafkaException? error = null;
        try
        {
            var response = await _store.SendAsync(
                ShareStateOperations.Read,
                new ReadShareGroupStateRequest
                {
                    GroupId = Key.GroupId,
                    Topics = [new() { TopicId = Key.TopicId, Partitions = [new() { Partition = Key.Partition, LeaderEpoch = LeaderEpoch }] }],
                }
            );
            var result = response.Results[0].Partitions[0];
            if (result.ErrorCode != ErrorCode.None)
                throw ToClientError(result.ErrorCode, result.ErrorMessage);
            var startOffset = result.StartOffset == -1 ? await resetOffset() : result.StartOffset;
            var state = new SharePartitionState(
                startOffset,
                result.StateBatches.ConvertAll(batch => new ShareStateBatch(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount))
            );
            _stateEpoch = result.StateEpoch;
            // Otherwise the next load would apply share.auto.offset.reset again, and skip the records written in between.
            if (result.StartOffset == -1 && await StoreAsync(new ShareStateChange(0, startOffset, 0, [])) is { } failure)
                throw failure;
            lock (_lock)
                _state = state;
            SharingLogMessages.PartitionInitialized(_logger, Key.ToString(), state.StartOffset, state.NextOffset, result.StateEpoch);
        }
        catch (KafkaException e)
        {
            error = e;
        }
        catch (Exception e)
        {
            error = new KafkaException(ErrorCode.UnknownServerError, $"Failed to initialize the share partition {Key}: {e.Message}", e);
        }

        if (error is not null)
            SharingLogMessages.PartitionNotInitialized(_logger, Key.ToString(), error.ErrorCode, error.Message);
        WakeFetches();
        StartArchiving();
        return error;
    }

    /// <summary>Persists a change, then commits it on success or rolls it back on failure.</summary>
    private async Task<KafkaException?> WriteAsync(ShareStateChange? change)
    {
        if (change is null)
            return null;

        var error = await TryStoreAsync(change);
        ShareStateChange? progress;
        lock (_lock)
        {
            if (error is null)
                _state?.Commit(change.Id);
            else
                _state?.Rollback(change.Id, _settings(), NowMs);
            ArmLockTimer();
            progress = TakeProgress();
        }

        WakeFetches();
        StartArchiving();
        _ = StoreProgressAsync(progress);
        return error;
    }

    /// <summary>Returns the progress past markers and aborted records, unless a write of it is in flight. The caller holds the lock.</summary>
    private ShareStateChange? TakeProgress()
    {
        var progress = _isStoringProgress ? null : _state?.TakeProgress();
        _isStoringProgress |= progress is not null;
        return progress;
    }

    /// <summary>Persists the progress, and then any that was made during the write.</summary>
    private async Task StoreProgressAsync(ShareStateChange? progress)
    {
        while (progress is not null)
        {
            if (await TryStoreAsync(progress) is { } error)
                SharingLogMessages.ProgressNotWritten(_logger, Key.ToString(), error.ErrorCode, error.Message);
            lock (_lock)
            {
                _isStoringProgress = false;
                progress = TakeProgress();
            }
        }
    }

    private async Task<KafkaException?> TryStoreAsync(ShareStateChange change)
    {
        try
        {
            return await StoreAsync(change);
        }
        catch (Exception e)
        {
            // The caller must roll the change back, or its records can never be acquired or acknowledged again.
            return ToClientError(CoordinatorErrors.ToClientError(e), e.Message);
        }
    }

    private async Task<KafkaException?> StoreAsync(ShareStateChange change)
    {
        var response = await _store.SendAsync(
            ShareStateOperations.Write,
            new WriteShareGroupStateRequest
            {
                GroupId = Key.GroupId,
                Topics =
                [
                    new()
                    {
                        TopicId = Key.TopicId,
                        Partitions =
                        [
                            new()
                            {
                                Partition = Key.Partition,
                                StateEpoch = _stateEpoch,
                                LeaderEpoch = LeaderEpoch,
                                StartOffset = change.StartOffset,
                                DeliveryCompleteCount = change.DeliveryCompleteCount,
                                StateBatches =
                                [
                                    .. change.Batches.Select(batch => new WriteShareGroupStateRequest.StateBatch
                                    {
                                        FirstOffset = batch.FirstOffset,
                                        LastOffset = batch.LastOffset,
                                        DeliveryState = batch.DeliveryState,
                                        DeliveryCount = batch.DeliveryCount,
                                    }),
                                ],
                            },
                        ],
                    },
                ],
            }
        );
        var result = response.Results[0].Partitions[0];
        return result.ErrorCode == ErrorCode.None ? null : ToClientError(result.ErrorCode, result.ErrorMessage);
    }

    /// <summary>Maps share coordinator errors to errors that consumers understand.</summary>
    private static KafkaException ToClientError(ErrorCode code, string? message) =>
        code switch
        {
            ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress => new(
                ErrorCode.CoordinatorNotAvailable,
                message ?? ""
            ),
            ErrorCode.GroupIdNotFound or ErrorCode.UnknownTopicOrPartition => new(code, message ?? ""),
            ErrorCode.FencedLeaderEpoch or ErrorCode.FencedStateEpoch => new(ErrorCode.NotLeaderOrFollower, message ?? ""),
            _ => new(ErrorCode.UnknownServerError, message ?? ""),
        };
}
