using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Admin;

/// <summary>Version-independent OffsetCommit and OffsetFetch, shared by the admin client and the consumer.</summary>
internal static class OffsetRequests
{
    // Version 10 and later require topic ids, which the caller may not have.
    private const short HighestByName = 9;
    private const short LowestById = 10;

    public static async Task<Dictionary<TopicPartition, OffsetAndMetadata?>> FetchAsync(
        NodeConnection connection,
        string groupId,
        IReadOnlyCollection<TopicPartition>? partitions,
        string? memberId,
        int memberEpoch,
        bool requireStable,
        CancellationToken cancellationToken
    )
    {
        var lowest =
            requireStable ? (short)7
            : partitions is null ? (short)2
            : (short)1;
        var version = connection.Versions.Choose(ApiKey.OffsetFetch, lowest, HighestByName);
        var request = new OffsetFetchRequest();
        if (version >= 7)
            request.RequireStable = requireStable;
        if (version >= 8)
        {
            var group = new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = groupId, Topics = null };
            if (version >= 9)
                (group.MemberId, group.MemberEpoch) = (memberId, memberEpoch);
            if (partitions is not null)
                group.Topics =
                [
                    .. partitions
                        .GroupBy(one => one.Topic)
                        .Select(topic => new OffsetFetchRequest.OffsetFetchRequestTopics
                        {
                            Name = topic.Key,
                            PartitionIndexes = [.. topic.Select(one => one.Partition)],
                        }),
                ];
            request.Groups.Add(group);
        }
        else
        {
            request.GroupId = groupId;
            request.Topics = partitions is null
                ? null
                :
                [
                    .. partitions
                        .GroupBy(one => one.Topic)
                        .Select(topic => new OffsetFetchRequest.OffsetFetchRequestTopic
                        {
                            Name = topic.Key,
                            PartitionIndexes = [.. topic.Select(one => one.Partition)],
                        }),
                ];
        }

        var response = await connection.SendAsync(request, version, cancellationToken);
        return version >= 8 ? Read(response, groupId) : ReadSingle(response);
    }

    public static bool CanCommitByTopicId(NodeConnection connection) => connection.Versions.Supports(ApiKey.OffsetCommit, LowestById);

    /// <summary>
    /// Copies the offsets so that the caller can reuse its dictionary. Rejects negative offsets: the broker would accept them, and the group would lose its
    /// position.
    /// </summary>
    public static Dictionary<TopicPartition, OffsetAndMetadata> ValidatedCopy(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        ArgumentNullException.ThrowIfNull(offsets);
        foreach (var (partition, offset) in offsets)
        {
            if (offset.Offset < 0)
                throw new ArgumentException($"Invalid negative offset {offset.Offset} for partition {partition}.", nameof(offsets));
        }
        return new(offsets);
    }

    /// <summary>Commits by topic name or, if <paramref name="topicIds"/> is given, by topic ID. That requires <see cref="CanCommitByTopicId"/>.</summary>
    public static async Task<Dictionary<TopicPartition, ErrorCode>> CommitAsync(
        NodeConnection connection,
        string groupId,
        string memberId,
        int generation,
        string? groupInstanceId,
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        IReadOnlyDictionary<TopicPartition, Uuid>? topicIds,
        CancellationToken cancellationToken
    )
    {
        var version = topicIds is null
            ? connection.Versions.Choose(ApiKey.OffsetCommit, lowest: groupInstanceId is null ? (short)2 : (short)7, highest: HighestByName)
            : connection.Versions.Choose(ApiKey.OffsetCommit, LowestById);
        var request = new OffsetCommitRequest
        {
            GroupId = groupId,
            MemberId = memberId,
            GenerationIdOrMemberEpoch = generation,
            GroupInstanceId = groupInstanceId,
        };
        foreach (var topic in offsets.GroupBy(offset => (Name: offset.Key.Topic, Id: topicIds?[offset.Key] ?? Uuid.Zero)))
        {
            request.Topics.Add(
                new OffsetCommitRequest.OffsetCommitRequestTopic
                {
                    Name = topic.Key.Name,
                    TopicId = topic.Key.Id,
                    Partitions =
                    [
                        .. topic.Select(offset => new OffsetCommitRequest.OffsetCommitRequestPartition
                        {
                            PartitionIndex = offset.Key.Partition,
                            CommittedOffset = offset.Value.Offset,
                            CommittedLeaderEpoch = offset.Value.LeaderEpoch,
                            CommittedMetadata = offset.Value.Metadata,
                        }),
                    ],
                }
            );
        }

        var response = await connection.SendAsync(request, version, cancellationToken);
        var errors = new Dictionary<TopicPartition, ErrorCode>();
        foreach (var topic in response.Topics)
        {
            var name = topicIds is null ? topic.Name : request.Topics.Find(sent => sent.TopicId == topic.TopicId)?.Name;
            if (name is null)
                throw ErrorCode.UnknownServerError.ToException($"The OffsetCommit response has the unexpected topic ID {topic.TopicId}");
            foreach (var partition in topic.Partitions)
                errors[new TopicPartition(name, partition.PartitionIndex)] = partition.ErrorCode;
        }

        return errors;
    }

    private static Dictionary<TopicPartition, OffsetAndMetadata?> Read(OffsetFetchResponse response, string groupId)
    {
        var group = response.Groups.Find(one => one.GroupId == groupId)
            ?? throw ErrorCode.UnknownServerError.ToException($"The response has no group {groupId}");
        if (group.ErrorCode != ErrorCode.None)
            throw group.ErrorCode.ToException();
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata?>();
        foreach (var topic in group.Topics)
        {
            foreach (var partition in topic.Partitions)
                Add(
                    offsets,
                    new TopicPartition(topic.Name, partition.PartitionIndex),
                    partition.ErrorCode,
                    partition.CommittedOffset,
                    partition.CommittedLeaderEpoch,
                    partition.Metadata
                );
        }

        return offsets;
    }

    private static Dictionary<TopicPartition, OffsetAndMetadata?> ReadSingle(OffsetFetchResponse response)
    {
        if (response.ErrorCode != ErrorCode.None)
            throw response.ErrorCode.ToException();
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata?>();
        foreach (var topic in response.Topics)
        {
            foreach (var partition in topic.Partitions)
                Add(
                    offsets,
                    new TopicPartition(topic.Name, partition.PartitionIndex),
                    partition.ErrorCode,
                    partition.CommittedOffset,
                    partition.CommittedLeaderEpoch,
                    partition.Metadata
                );
        }

        return offsets;
    }

    // A partition error fails the whole call, because a missing entry would look like "no committed offset".
    private static void Add(
        Dictionary<TopicPartition, OffsetAndMetadata?> offsets,
        TopicPartition partition,
        ErrorCode error,
        long offset,
        int leaderEpoch,
        string? metadata
    )
    {
        if (error != ErrorCode.None)
            throw error.ToException($"{ErrorCodes.Message(error)} (offset of {partition})");
        offsets[partition] = offset < 0 ? null : new OffsetAndMetadata(offset, leaderEpoch, metadata ?? "");
    }
}
