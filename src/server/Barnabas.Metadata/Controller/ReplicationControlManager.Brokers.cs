using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Controller;

/// <summary>Updates partitions when brokers and log directories go online or offline.</summary>
internal sealed partial class ReplicationControlManager
{
    internal ControllerResult<BrokerHeartbeatResponse> Heartbeat(BrokerHeartbeatRequest request)
    {
        cluster.CheckBrokerEpoch(request.BrokerId, request.BrokerEpoch);
        var registrationOffset = state.Image.Cluster.RegistrationOffsets.GetValueOrDefault(request.BrokerId, -1);
        var broker = state.Image.Cluster.Broker(request.BrokerId)!;
        var offline = broker.Directories.Intersect(request.OfflineLogDirs).ToHashSet();
        // A registration cannot be left without directories, so a broker that has lost all of them is fenced instead.
        var hasNoDirectory = offline.Count > 0 && offline.Count == broker.Directories.Count;
        var (current, next) = cluster.Heartbeats.NextState(
            request.BrokerId,
            request.WantFence || hasNoDirectory,
            request.WantShutDown,
            request.CurrentMetadataOffset,
            registrationOffset,
            () => state.PartitionsOn(request.BrokerId).Any(p => p.Partition.Leader == request.BrokerId)
        );
        var records = new RecordList(most: int.MaxValue);
        if (offline.Count > 0 && !hasNoDirectory)
        {
            // A change of state waits for the next heartbeat: its elections must see which directories are offline.
            TakeDirectoriesOffline(broker, offline, records);
            next = current;
        }
        if (current != next)
        {
            switch (next)
            {
                case BrokerControlState.Fenced:
                case BrokerControlState.ShutdownNow:
                    Fence(request.BrokerId, records);
                    break;
                case BrokerControlState.Unfenced:
                    Unfence(request.BrokerId, records);
                    break;
                case BrokerControlState.ControlledShutdown:
                    EnterControlledShutdown(request.BrokerId, records);
                    break;
            }
        }
        var isFenced = next is BrokerControlState.Fenced or BrokerControlState.ShutdownNow;
        cluster.Heartbeats.Touch(request.BrokerId, request.CurrentMetadataOffset);
        if (MetadataRules.CordonedDirectories(state.MetadataVersion))
            CordonDirectories(request, records);
        return ControllerResult.Of(
            records.Records,
            new BrokerHeartbeatResponse
            {
                IsCaughtUp = request.CurrentMetadataOffset >= registrationOffset,
                IsFenced = isFenced,
                ShouldShutDown = next == BrokerControlState.ShutdownNow,
            }
        );
    }

    internal ControllerResult<UnregisterBrokerResponse> Unregister(int brokerId)
    {
        var broker = state.Image.Cluster.Broker(brokerId)
            ?? throw new KafkaException(ErrorCode.BrokerIdNotRegistered, $"Broker ID {brokerId} is not currently registered");
        var records = new RecordList(most: int.MaxValue);
        MovePartitions(records, unclean: brokerId, includeElr: true);
        records.Add(new UnregisterBrokerRecord { BrokerId = brokerId, BrokerEpoch = broker.Epoch });
        return ControllerResult.Of(records.Records, new UnregisterBrokerResponse());
    }

    /// <summary>Fences one broker whose session has expired. Each call handles at most one broker.</summary>
    internal ControllerResult<int?> FenceStaleBroker()
    {
        if (cluster.Heartbeats.FindStaleBroker() is not { } brokerId)
            return ControllerResult.Of<int?>(null);
        var records = new RecordList(most: int.MaxValue);
        Fence(brokerId, records);
        return ControllerResult.Of<int?>(records.Records, brokerId);
    }

    /// <summary>
    /// Handles the shutdown of a broker's previous incarnation. After an unclean shutdown the broker may have lost data, so it is also removed from the ELR
    /// (KIP-966).
    /// </summary>
    internal void HandleBrokerShutdown(int brokerId, bool isClean, RecordList records)
    {
        if (state.ElrEnabled && !isClean)
            MovePartitions(records, unclean: brokerId, includeElr: true);
        else
            MovePartitions(records, remove: brokerId);
    }

    internal ControllerResult<AssignReplicasToDirsResponse> AssignReplicasToDirs(AssignReplicasToDirsRequest request)
    {
        if (!MetadataRules.DirectoryAssignment(state.MetadataVersion))
        {
            throw new KafkaException(ErrorCode.UnsupportedVersion, "Directory assignment is not supported yet.");
        }
        cluster.CheckBrokerEpoch(request.BrokerId, request.BrokerEpoch);
        var response = new AssignReplicasToDirsResponse();
        var records = new RecordList(most: int.MaxValue);
        foreach (var directory in request.Directories)
        {
            var directoryResult = new AssignReplicasToDirsResponse.DirectoryData { Id = directory.Id };
            foreach (var topicData in directory.Topics)
            {
                var topicResult = new AssignReplicasToDirsResponse.TopicData { TopicId = topicData.TopicId };
                var topic = state.Image.Topics.Find(topicData.TopicId);
                foreach (var data in topicData.Partitions)
                {
                    topicResult.Partitions.Add(
                        new AssignReplicasToDirsResponse.PartitionData
                        {
                            PartitionIndex = data.PartitionIndex,
                            ErrorCode = Assign(request.BrokerId, directory.Id, topic, data.PartitionIndex, records),
                        }
                    );
                }
                directoryResult.Topics.Add(topicResult);
            }
            response.Directories.Add(directoryResult);
        }
        return ControllerResult.Of(records.Records, response);
    }

    private ErrorCode Assign(int brokerId, Uuid directory, TopicImage? topic, int index, RecordList records)
    {
        if (topic is null)
            return ErrorCode.UnknownTopicId;
        if (topic.Partition(index) is not { } partition)
            return ErrorCode.UnknownTopicOrPartition;
        if (!partition.Replicas.Contains(brokerId))
            return ErrorCode.NotLeaderOrFollower;
        var isOffline = !state.Image.Cluster.Broker(brokerId)!.HasOnlineDirectory(directory);
        AddChange(
            records,
            Change(topic, index, partition, state.IsActive, directories: new Dictionary<int, Uuid> { [brokerId] = directory }) with
            {
                Isr = isOffline ? PartitionChangeBuilder.Without(partition.Isr, brokerId) : partition.Isr,
            }
        );
        return ErrorCode.None;
    }

    private void Fence(int brokerId, RecordList records)
    {
        var broker = state.Image.Cluster.Broker(brokerId)!;
        MovePartitions(records, remove: brokerId);
        records.Add(
            new BrokerRegistrationChangeRecord
            {
                BrokerId = brokerId,
                BrokerEpoch = broker.Epoch,
                Fenced = 1,
            }
        );
    }

    private void Unfence(int brokerId, RecordList records)
    {
        var broker = state.Image.Cluster.Broker(brokerId)!;
        records.Add(
            new BrokerRegistrationChangeRecord
            {
                BrokerId = brokerId,
                BrokerEpoch = broker.Epoch,
                Fenced = -1,
            }
        );
        foreach (var (topic, index, partition) in state.LeaderlessPartitions())
        {
            // The registration still says fenced until the record above is replayed.
            AddChange(records, Change(topic, index, partition, id => id == brokerId || state.IsActive(id)));
        }
    }

    private void EnterControlledShutdown(int brokerId, RecordList records)
    {
        var broker = state.Image.Cluster.Broker(brokerId)!;
        if (!broker.InControlledShutdown)
        {
            records.Add(
                new BrokerRegistrationChangeRecord
                {
                    BrokerId = brokerId,
                    BrokerEpoch = broker.Epoch,
                    InControlledShutdown = 1,
                },
                1
            );
        }
        MovePartitions(records, remove: brokerId);
    }

    /// <summary>Removes a broker from all ISRs and moves its partition leaderships to other replicas.</summary>
    private void MovePartitions(RecordList records, int remove = -1, int unclean = -1, bool includeElr = false)
    {
        var brokerId = remove >= 0 ? remove : unclean;
        foreach (var (topic, index, partition) in state.PartitionsOn(brokerId))
        {
            if (!partition.Isr.Contains(brokerId) && !(includeElr && partition.Elr.Contains(brokerId)))
                continue;
            AddChange(
                records,
                Change(topic, index, partition, id => id != brokerId && state.IsActive(id)) with
                {
                    Isr = PartitionChangeBuilder.Without(partition.Isr, brokerId),
                    UncleanShutdownReplica = unclean,
                }
            );
        }
    }

    private void TakeDirectoriesOffline(BrokerRegistration broker, HashSet<Uuid> offline, RecordList records)
    {
        foreach (var (topic, index, partition) in state.PartitionsOn(broker.Id))
        {
            if (!partition.Isr.Contains(broker.Id) || !offline.Contains(partition.Directory(broker.Id)))
                continue;
            AddChange(
                records,
                Change(topic, index, partition, id => id != broker.Id && state.IsActive(id)) with
                {
                    Isr = PartitionChangeBuilder.Without(partition.Isr, broker.Id),
                }
            );
        }
        records.Add(
            new BrokerRegistrationChangeRecord
            {
                BrokerId = broker.Id,
                BrokerEpoch = broker.Epoch,
                LogDirs = [.. broker.Directories.Where(id => !offline.Contains(id))],
            },
            2
        );
    }

    private void CordonDirectories(BrokerHeartbeatRequest request, RecordList records)
    {
        if (request.CordonedLogDirs is not { } cordoned)
            return;
        var broker = state.Image.Cluster.Broker(request.BrokerId)!;
        if (broker.CordonedDirectories is { } known && known.ToHashSet().SetEquals(cordoned))
            return;
        records.Add(
            new BrokerRegistrationChangeRecord
            {
                BrokerId = broker.Id,
                BrokerEpoch = broker.Epoch,
                CordonedLogDirs = [.. cordoned],
            },
            3
        );
    }
}
