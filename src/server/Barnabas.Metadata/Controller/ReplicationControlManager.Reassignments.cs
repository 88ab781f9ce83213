using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Controller;

/// <summary>Handles partition reassignments (KIP-455).</summary>
internal sealed partial class ReplicationControlManager
{
    internal ControllerResult<AlterPartitionReassignmentsResponse> AlterReassignments(AlterPartitionReassignmentsRequest request)
    {
        var records = new RecordList();
        var response = new AlterPartitionReassignmentsResponse { AllowReplicationFactorChange = request.AllowReplicationFactorChange };
        foreach (var topic in request.Topics)
        {
            var topicResult = new AlterPartitionReassignmentsResponse.ReassignableTopicResponse { Name = topic.Name };
            foreach (var partition in topic.Partitions)
            {
                var error = ApiError.None;
                try
                {
                    Reassign(topic.Name, partition, request.AllowReplicationFactorChange, records);
                }
                catch (KafkaException e) when (e.ErrorCode != ErrorCode.PolicyViolation)
                {
                    error = ApiError.From(e);
                }
                topicResult.Partitions.Add(
                    new AlterPartitionReassignmentsResponse.ReassignablePartitionResponse
                    {
                        PartitionIndex = partition.PartitionIndex,
                        ErrorCode = error.Code,
                        ErrorMessage = error.Text,
                    }
                );
            }
            response.Responses.Add(topicResult);
        }
        return ControllerResult.Of(records.Records, response);
    }

    internal static ListPartitionReassignmentsResponse ListReassignments(MetadataImage image, ListPartitionReassignmentsRequest request)
    {
        var response = new ListPartitionReassignmentsResponse { ErrorMessage = null };
        if (request.Topics is null)
        {
            foreach (var topic in image.Topics.All.OrderBy(t => t.Name, StringComparer.Ordinal))
                Add(topic, null);
        }
        else
        {
            foreach (var requested in request.Topics)
            {
                if (image.Topics.Find(requested.Name) is { } topic)
                    Add(topic, requested.PartitionIndexes);
            }
        }
        return response;

        void Add(TopicImage topic, List<int>? indexes)
        {
            var ongoing = new ListPartitionReassignmentsResponse.OngoingTopicReassignment { Name = topic.Name };
            foreach (var (index, partition) in topic.Partitions)
            {
                if (!partition.IsReassigning || (indexes is not null && !indexes.Contains(index)))
                    continue;
                ongoing.Partitions.Add(
                    new ListPartitionReassignmentsResponse.OngoingPartitionReassignment
                    {
                        PartitionIndex = index,
                        Replicas = [.. partition.Replicas],
                        AddingReplicas = [.. partition.AddingReplicas],
                        RemovingReplicas = [.. partition.RemovingReplicas],
                    }
                );
            }
            if (ongoing.Partitions.Count > 0)
                response.Topics.Add(ongoing);
        }
    }

    private void Reassign(string topicName, AlterPartitionReassignmentsRequest.ReassignablePartition target, bool allowFactorChange, RecordList records)
    {
        var topic = state.Image.Topics.Find(topicName)
            ?? throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Unable to find a topic named {topicName}.");
        var partition = topic.Partition(target.PartitionIndex)
            ?? throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Unable to find partition {topicName}:{target.PartitionIndex}.");
        if (target.Replicas is { } replicas)
            StartReassignment(topic, target.PartitionIndex, partition, replicas, allowFactorChange, records);
        else
            CancelReassignment(topic, target.PartitionIndex, partition, records);
    }

    private void StartReassignment(TopicImage topic, int index, PartitionRegistration partition, List<int> target, bool allowFactorChange, RecordList records)
    {
        ValidateManualAssignment(target, null);
        var currentFactor = partition.Replicas.Length - partition.AddingReplicas.Length;
        if (!allowFactorChange && target.Count != currentFactor)
        {
            throw new KafkaException(ErrorCode.InvalidReplicationFactor, $"The replication factor is changed from {currentFactor} to {target.Count}");
        }
        // List the target replicas first, so that the first is the preferred leader. Removing replicas stay until the reassignment completes.
        List<int> adding = [.. target.Except(partition.Replicas.Except(partition.AddingReplicas)).Order()];
        List<int> removing = [.. partition.Replicas.Except(target).Order()];
        AddChange(
            records,
            Change(topic, index, partition, state.IsActive, replicas: [.. target, .. removing]) with
            {
                Removing = [.. removing],
                Adding = [.. adding],
            }
        );
    }

    private void CancelReassignment(TopicImage topic, int index, PartitionRegistration partition, RecordList records)
    {
        if (!partition.IsReassigning)
            throw new KafkaException(ErrorCode.NoReassignmentInProgress);
        int[] replicas = [.. partition.Replicas.Except(partition.AddingReplicas)];
        int[] isr = [.. partition.Isr.Except(partition.AddingReplicas)];
        if (isr.Length == 0 && !partition.Elr.ContainsAny(replicas))
        {
            if (!state.TopicConfigOf(topic.Name).GetBoolean("unclean.leader.election.enable"))
            {
                throw new KafkaException(
                    ErrorCode.InvalidReplicaAssignment,
                    $"Unable to revert partition assignment for {topic.Name}:{index} because it would require an unclean leader election."
                );
            }
            // An empty ISR leads to an unclean election of the most complete log, but only the ELR feature allows one.
            if (!state.ElrEnabled)
                isr = [replicas[0]];
        }
        AddChange(records, Change(topic, index, partition, state.IsActive, replicas: replicas) with { Isr = isr, Removing = [], Adding = [] });
    }
}
