using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Admin;

public sealed partial class AdminClient
{
    /// <summary>
    /// Reads a share group's persisted delivery state from the share coordinator (KIP-932). Currently acquired records appear in the state they had before
    /// acquisition. Requires the CLUSTER_ACTION permission.
    /// </summary>
    /// <param name="groupId">The group.</param>
    /// <param name="partitions">The partitions to query. A partition without state yields an empty list.</param>
    /// <param name="timeout">The overall timeout, including retries.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public async Task<IReadOnlyDictionary<TopicPartition, Outcome<IReadOnlyList<SharedRecords>>>> DescribeSharePartitionsAsync(
        string groupId,
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(groupId);
        ArgumentNullException.ThrowIfNull(partitions);
        partitions = Arguments.Copy(partitions);
        var topics = await DescribeTopicsAsync(
            [.. partitions.Select(partition => partition.Topic).Distinct(StringComparer.Ordinal)],
            timeout: timeout,
            cancellationToken: cancellationToken
        );
        var call = new KeyedCall<TopicPartition, IReadOnlyList<SharedRecords>>("describeSharePartitions", partitions);
        return await RunAsync(
            call,
            timeout,
            (open, token) =>
                Task.WhenAll(
                    open.Select(async partition =>
                    {
                        var coordinatorKey = "";
                        try
                        {
                            var topic = topics[partition.Topic].Value;
                            coordinatorKey = $"{groupId}:{topic.TopicId}:{partition.Partition}";
                            var connection = await _cluster.ConnectToCoordinatorAsync(CoordinatorKind.Share, coordinatorKey, token);
                            // Use the current leader epoch; a newer one would fence the leader.
                            var epoch = topic.Partitions.First(one => one.Partition == partition.Partition).LeaderEpoch;
                            var response = await connection.SendAsync(
                                new ReadShareGroupStateRequest
                                {
                                    GroupId = groupId,
                                    Topics = [new() { TopicId = topic.TopicId, Partitions = [new() { Partition = partition.Partition, LeaderEpoch = epoch }] }],
                                },
                                token
                            );
                            var found = response.Results[0].Partitions[0];
                            if (found.ErrorCode != ErrorCode.None)
                                throw found.ErrorCode.ToException(found.ErrorMessage);
                            lock (call)
                                call.Succeed(
                                    partition,
                                    [
                                        .. found.StateBatches.Select(batch => new SharedRecords(
                                            batch.FirstOffset,
                                            batch.LastOffset,
                                            (SharedRecordState)batch.DeliveryState,
                                            batch.DeliveryCount
                                        )),
                                    ]
                                );
                        }
                        catch (KafkaException error)
                        {
                            if (ErrorClassification.NeedsCoordinatorLookup(error.ErrorCode))
                                _cluster.ForgetCoordinator(CoordinatorKind.Share, coordinatorKey);
                            lock (call)
                            {
                                if (ErrorClassification.IsRetriable(error))
                                    call.Retry(partition, error);
                                else
                                    call.Fail(partition, error);
                            }
                        }
                    })
                ),
            cancellationToken
        );
    }
}

/// <summary>The delivery state of a contiguous range of records in a share group.</summary>
/// <param name="FirstOffset">The first offset in the range.</param>
/// <param name="LastOffset">The last offset in the range.</param>
/// <param name="State">The delivery state.</param>
/// <param name="Deliveries">The delivery count.</param>
public sealed record SharedRecords(long FirstOffset, long LastOffset, SharedRecordState State, int Deliveries);

/// <summary>The delivery state of a record in a share group.</summary>
public enum SharedRecordState : sbyte
{
    /// <summary>The record is available for delivery or redelivery.</summary>
    Available = 0,

    /// <summary>The record was accepted.</summary>
    Acknowledged = 2,

    /// <summary>The record was rejected or reached the delivery count limit.</summary>
    Archived = 4,
}
