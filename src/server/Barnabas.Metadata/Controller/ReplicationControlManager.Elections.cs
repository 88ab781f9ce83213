using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Controller;

/// <summary>Handles leader elections and ISR changes.</summary>
internal sealed partial class ReplicationControlManager
{
    internal ControllerResult<ElectLeadersResponse> ElectLeaders(ElectLeadersRequest request)
    {
        if (request.ElectionType is not (0 or 1))
        {
            throw new KafkaException(ErrorCode.InvalidRequest, $"Unknown election type {request.ElectionType}");
        }
        var election = request.ElectionType == 0 ? Election.Preferred : Election.RequestedUnclean;
        var records = new RecordList();
        var response = new ElectLeadersResponse();
        if (request.TopicPartitions is null)
        {
            foreach (var topic in state.Image.Topics.All)
            {
                // In an election for all partitions, omit those that need no election from the response.
                Add(topic.Name, topic.Partitions.Select(p => p.Key), skipNotNeeded: true);
            }
        }
        else
        {
            foreach (var topic in request.TopicPartitions)
                Add(topic.Topic, topic.Partitions, skipNotNeeded: false);
        }
        return ControllerResult.Of(records.Records, response);

        void Add(string topic, IEnumerable<int> partitions, bool skipNotNeeded)
        {
            var result = new ElectLeadersResponse.ReplicaElectionResult { Topic = topic };
            foreach (var partition in partitions)
            {
                var error = ElectLeader(topic, partition, election, records);
                if (skipNotNeeded && error.Code == ErrorCode.ElectionNotNeeded)
                    continue;
                result.PartitionResult.Add(
                    new ElectLeadersResponse.PartitionResult
                    {
                        PartitionId = partition,
                        ErrorCode = error.Code,
                        ErrorMessage = error.Text,
                    }
                );
            }
            response.ReplicaElectionResults.Add(result);
        }
    }

    internal ControllerResult<AlterPartitionResponse> AlterPartition(AlterPartitionRequest request, short apiVersion)
    {
        cluster.CheckBrokerEpoch(request.BrokerId, request.BrokerEpoch);
        var response = new AlterPartitionResponse();
        var records = new RecordList(most: int.MaxValue);
        foreach (var topicData in request.Topics)
        {
            var result = new AlterPartitionResponse.TopicData { TopicId = topicData.TopicId };
            response.Topics.Add(result);
            var topic = state.Image.Topics.Find(topicData.TopicId);
            foreach (var data in topicData.Partitions)
            {
                var newIsr =
                    apiVersion < 3
                        ? data.NewIsr.ConvertAll(id => new AlterPartitionRequest.BrokerState { BrokerId = id, BrokerEpoch = -1 })
                        : data.NewIsrWithEpochs;
                result.Partitions.Add(
                    LogReport.Read(request.BrokerId, request.BrokerEpoch, data) is { } report ? ReportLogs(topic, data.PartitionIndex, report, records)
                    : LeaderEpochRaise.Read(data) is { } raise ? raise.Apply(state, request.BrokerId, topic, data, records)
                    : AlterPartition(request.BrokerId, topic, data, newIsr, records)
                );
            }
        }
        return ControllerResult.Of(records.Records, response);
    }

    internal ControllerResult<bool> BalanceLeaders()
    {
        var records = new RecordList();
        foreach (var (topic, index, partition) in ControllerState.PartitionsOf(state.Image.Topics.All))
        {
            if (records.Count >= MaxElectionsPerRun)
                break;
            if (!partition.HasPreferredLeader)
                AddChange(records, Change(topic, index, partition, state.IsActive, Election.Preferred));
        }
        return ControllerResult.Of(records.Records, records.Count >= MaxElectionsPerRun);
    }

    /// <summary>Elects leaders for offline partitions. The result is true if more partitions may remain.</summary>
    /// <param name="unclean">The election for topics with unclean.leader.election.enable.</param>
    internal ControllerResult<bool> ElectMissingLeaders(Election unclean)
    {
        _reports.RemoveObsolete();
        var records = new RecordList();
        foreach (var (topic, index, partition) in state.LeaderlessPartitions())
        {
            if (records.Count >= MaxElectionsPerRun)
                break;
            if (!partition.Replicas.Any(state.IsActive))
                continue;
            AddChange(records, Change(topic, index, partition, state.IsActive, IfUncleanIsEnabled(topic, unclean)));
        }
        return ControllerResult.Of(records.Records, records.Count >= MaxElectionsPerRun);
    }

    /// <summary>Runs the automatic unclean elections whose wait has elapsed. The result is false, because the remaining waits schedule another call.</summary>
    internal ControllerResult<bool> ElectAfterWait()
    {
        var records = new RecordList();
        // A partition whose leader epoch has changed can have two waits, but must not get two records in one batch.
        foreach (var waits in uncleanWaits.TakeElapsed(MaxElectionsPerRun).GroupBy(wait => (wait.TopicId, wait.Index)))
        {
            var (topicId, index) = waits.Key;
            if (state.Image.Topics.Find(topicId) is not { } topic || topic.Partition(index) is not { HasLeader: false } partition)
                continue;
            var unclean = waits.Any(wait => wait.LeaderEpoch == partition.LeaderEpoch) ? Election.UncleanAfterWait : Election.Unclean;
            AddChange(records, Change(topic, index, partition, state.IsActive, IfUncleanIsEnabled(topic, unclean)));
        }
        return ControllerResult.Of(records.Records, false);
    }

    /// <summary>Discards the state that is not in the metadata log, when this controller is no longer active.</summary>
    internal void Deactivate()
    {
        _reports.Clear();
        uncleanWaits.Clear();
    }

    /// <summary>
    /// Adds records that clear the ELR of partitions whose min.insync.replicas changes: the leader may then commit records that the ELR members lack. An
    /// offline partition keeps its ELR, because it commits nothing and needs the ELR to elect a leader.
    /// </summary>
    internal ControllerResult<T> WithElrCleared<T>(ControllerResult<T> configChange)
    {
        const string MinIsr = "min.insync.replicas";
        var changed = configChange
            .Records.Select(versioned => versioned.Record)
            .OfType<ConfigRecord>()
            .Select(record => (Resource: new ConfigResource((ConfigResourceType)record.ResourceType, record.ResourceName), record.Name, record.Value))
            .Where(change => change.Name == MinIsr && change.Value != state.Image.Configs.ConfigsOf(change.Resource).GetValueOrDefault(MinIsr))
            .Select(change => change.Resource)
            .ToHashSet();
        if (changed.Count == 0)
            return configChange;
        var records = new RecordList(most: int.MaxValue);
        records.AddRange(configChange.Records);
        var changesDefault = changed.Contains(ConfigResource.DefaultBroker);
        var topics = changesDefault
            ? state.Image.Topics.All
            : changed
                .Where(resource => resource.Type == ConfigResourceType.Topic)
                .Select(resource => state.Image.Topics.Find(resource.Name))
                .OfType<TopicImage>();
        foreach (var (topic, index, partition) in ControllerState.PartitionsOf(topics))
        {
            if (!partition.HasLeader || partition.Elr.Length == 0)
                continue;
            var resource = ConfigResource.ForTopic(topic.Name);
            var inheritsChange = changesDefault && !state.Image.Configs.ConfigsOf(resource).ContainsKey(MinIsr);
            if (!inheritsChange && !changed.Contains(resource))
                continue;
            records.Add(
                new PartitionChangeRecord
                {
                    TopicId = topic.Id,
                    PartitionId = index,
                    EligibleLeaderReplicas = [],
                },
                MetadataRules.PartitionVersion(state.MetadataVersion)
            );
        }
        return ControllerResult.Of(records.Records, configChange.Response);
    }

    private ApiError ElectLeader(string topicName, int index, Election election, RecordList records)
    {
        if (state.Image.Topics.Find(topicName) is not { } topic)
        {
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"No such topic as {topicName}");
        }
        if (topic.Partition(index) is not { } partition)
        {
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"No such partition as {topicName}-{index}");
        }
        if (election == Election.Preferred ? partition.HasPreferredLeader : partition.HasLeader)
        {
            return new ApiError(ErrorCode.ElectionNotNeeded);
        }
        if (AddChange(records, Change(topic, index, partition, state.IsActive, election)) is null)
        {
            return new ApiError(election == Election.Preferred ? ErrorCode.PreferredLeaderNotAvailable : ErrorCode.EligibleLeadersNotAvailable);
        }
        return ApiError.None;
    }

    /// <summary>Stores a broker's report about an offline partition, and elects a leader if the reports now allow it.</summary>
    private AlterPartitionResponse.PartitionData ReportLogs(TopicImage? topic, int index, LogReport report, RecordList records)
    {
        var partition = topic?.Partition(index);
        var error = partition switch
        {
            null => topic is null ? ErrorCode.UnknownTopicId : ErrorCode.UnknownTopicOrPartition,
            _ when report.LeaderEpoch > partition.LeaderEpoch => ErrorCode.NotController,
            _ when report.LeaderEpoch < partition.LeaderEpoch => ErrorCode.FencedLeaderEpoch,
            _ when partition.HasLeader || !partition.Replicas.Contains(report.BrokerId) || report.Logs.Count > partition.Replicas.Length =>
                ErrorCode.InvalidRequest,
            _ => ErrorCode.None,
        };
        if (error == ErrorCode.None)
        {
            _reports.Add(topic!.Id, index, report);
            if (AddChange(records, Change(topic, index, partition!, state.IsActive)) is { Leader: >= 0 })
                error = ErrorCode.NewLeaderElected;
        }
        return new() { PartitionIndex = index, ErrorCode = error };
    }

    private AlterPartitionResponse.PartitionData AlterPartition(
        int brokerId,
        TopicImage? topic,
        AlterPartitionRequest.PartitionData data,
        List<AlterPartitionRequest.BrokerState> newIsr,
        RecordList records
    )
    {
        var result = new AlterPartitionResponse.PartitionData { PartitionIndex = data.PartitionIndex };
        if (topic is null)
        {
            result.ErrorCode = ErrorCode.UnknownTopicId;
            return result;
        }
        var partition = topic.Partition(data.PartitionIndex);
        result.ErrorCode = AlterPartitionValidator.Check(state.Image.Cluster, brokerId, partition, data, newIsr);
        if (result.ErrorCode != ErrorCode.None)
            return result;

        var builder = Change(topic, data.PartitionIndex, partition!, state.IsActive) with
        {
            Isr = [.. newIsr.Select(b => b.BrokerId)],
            RecoveryState = (LeaderRecoveryState)data.LeaderRecoveryState,
        };
        if (AddChange(records, builder) is { } change)
        {
            partition = partition!.Merge(change);
            if (change.Leader != PartitionRegistration.NoLeaderChange && change.Leader != brokerId)
            {
                // A completed reassignment has elected another broker: the sender must fetch new metadata.
                result.ErrorCode = ErrorCode.NewLeaderElected;
                return result;
            }
        }
        result.LeaderId = partition!.Leader;
        result.LeaderEpoch = partition.LeaderEpoch;
        result.Isr = [.. partition.Isr];
        result.LeaderRecoveryState = (sbyte)partition.LeaderRecoveryState;
        result.PartitionEpoch = partition.PartitionEpoch;
        return result;
    }
}
