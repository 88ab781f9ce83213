#nullable enable
using Barnabas.Client.Admin;
using Confluent.Kafka.Admin;

namespace Confluent.Kafka;

// Topics, partitions, offsets and leaders.
internal sealed partial class AdminClient
{
    private static readonly Error DuplicateTopic = new(ErrorCode.InvalidRequest, "Duplicate topic name.");

    public Task CreateTopicsAsync(IEnumerable<TopicSpecification> topics, CreateTopicsOptions? options = null) =>
        CreateAsync(RequireNames(topics, topic => topic.Name, "topic"), options);

    public Task DeleteTopicsAsync(IEnumerable<string> topics, DeleteTopicsOptions? options = null) =>
        DeleteAsync(RequireNames(topics, topic => topic, "topic"), options);

    public Task CreatePartitionsAsync(IEnumerable<PartitionsSpecification> partitionsSpecifications, CreatePartitionsOptions? options = null) =>
        CreateAsync(RequireNames(partitionsSpecifications, topic => topic.Topic, "topic"), options);

    private Task<List<CreateTopicReport>> CreateAsync(List<TopicSpecification> topics, CreateTopicsOptions? options) =>
        Run(async () =>
        {
            var duplicates = RemoveDuplicates(topics, topic => topic.Name);
            var outcomes = await _client.CreateTopicsAsync(
                [
                    .. topics.Select(topic => new NewTopic
                    {
                        Name = topic.Name,
                        PartitionCount = topic.NumPartitions,
                        ReplicationFactor = topic.ReplicationFactor,
                        Assignments = topic.ReplicasAssignments?.ToDictionary(replicas => replicas.Key, replicas => (IReadOnlyList<int>)replicas.Value),
                        Configs = topic.Configs?.ToDictionary(config => config.Key, config => (string?)config.Value) ?? [],
                    }),
                ],
                options?.ValidateOnly ?? false,
                options?.RequestTimeout
            );
            var reports = outcomes.Select(topic => new CreateTopicReport { Topic = topic.Key, Error = ErrorTranslation.ErrorOf(topic.Value) }).ToList();
            reports.AddRange(duplicates.Select(topic => new CreateTopicReport { Topic = topic, Error = DuplicateTopic }));
            return reports.Exists(report => report.Error.IsError) ? throw new CreateTopicsException(reports) : reports;
        });

    private Task<List<DeleteTopicReport>> DeleteAsync(List<string> topics, DeleteTopicsOptions? options) =>
        Run(async () =>
        {
            var outcomes = await _client.DeleteTopicsAsync([.. topics.Distinct()], options?.RequestTimeout);
            var reports = outcomes.Select(topic => new DeleteTopicReport { Topic = topic.Key, Error = ErrorTranslation.ErrorOf(topic.Value) }).ToList();
            return reports.Exists(report => report.Error.IsError) ? throw new DeleteTopicsException(reports) : reports;
        });

    private Task<List<CreatePartitionsReport>> CreateAsync(List<PartitionsSpecification> topics, CreatePartitionsOptions? options) =>
        Run(async () =>
        {
            var duplicates = RemoveDuplicates(topics, topic => topic.Topic);
            var outcomes = await _client.CreatePartitionsAsync(
                topics.ToDictionary(topic => topic.Topic, topic => new NewPartitions(topic.IncreaseTo, topic.ReplicaAssignments?.ToList())),
                options?.ValidateOnly ?? false,
                options?.RequestTimeout
            );
            var reports = outcomes.Select(topic => new CreatePartitionsReport { Topic = topic.Key, Error = ErrorTranslation.ErrorOf(topic.Value) }).ToList();
            reports.AddRange(duplicates.Select(topic => new CreatePartitionsReport { Topic = topic, Error = DuplicateTopic }));
            return reports.Exists(report => report.Error.IsError) ? throw new CreatePartitionsException(reports) : reports;
        });

    public Task<List<DeleteRecordsResult>> DeleteRecordsAsync(IEnumerable<TopicPartitionOffset> topicPartitionOffsets, DeleteRecordsOptions? options = null) =>
        Run(async () =>
        {
            // Both APIs use -1 for the end of the log.
            var outcomes = await _client.DeleteRecordsAsync(
                RequireDistinct(topicPartitionOffsets, offset => offset.TopicPartition.ToBarnabas(), offset => offset.Offset.Value),
                options?.RequestTimeout
            );
            var reports = outcomes
                .Select(partition => new DeleteRecordsReport
                {
                    Topic = partition.Key.Topic,
                    Partition = partition.Key.Partition,
                    Offset = partition.Value.IsSuccess ? partition.Value.Value : Offset.Unset,
                    Error = ErrorTranslation.ErrorOf(partition.Value),
                })
                .ToList();
            return reports.Exists(report => report.Error.IsError)
                ? throw new DeleteRecordsException(reports)
                : reports.ConvertAll(report => new DeleteRecordsResult
                {
                    Topic = report.Topic,
                    Partition = report.Partition,
                    Offset = report.Offset,
                });
        });

    public Task<DescribeTopicsResult> DescribeTopicsAsync(TopicCollection topics, DescribeTopicsOptions? options) =>
        Run(async () =>
        {
            var outcomes = await _client.DescribeTopicsAsync(topics.Names, options?.IncludeAuthorizedOperations ?? false, timeout: options?.RequestTimeout);
            var described = outcomes
                .Select(topic =>
                    topic.Value.IsSuccess
                        ? ToDescription(topic.Value.Value, options?.IncludeAuthorizedOperations ?? false)
                        : new Kafka.Admin.TopicDescription
                        {
                            Name = topic.Key,
                            TopicId = new Uuid(0, 0),
                            Partitions = [],
                            Error = ErrorTranslation.ErrorOf(topic.Value),
                        }
                )
                .ToList();
            return described.Exists(topic => topic.Error.IsError)
                ? throw new DescribeTopicsException(new DescribeTopicsReport { TopicDescriptions = described })
                : new DescribeTopicsResult { TopicDescriptions = described };
        });

    public Task<ListOffsetsResult> ListOffsetsAsync(IEnumerable<TopicPartitionOffsetSpec> offsets, ListOffsetsOptions? options) =>
        Run(async () =>
        {
            var isolation =
                options?.IsolationLevel == IsolationLevel.ReadCommitted
                    ? Barnabas.Client.IsolationLevel.ReadCommitted
                    : Barnabas.Client.IsolationLevel.ReadUncommitted;
            var outcomes = await _client.ListOffsetsAsync(
                RequireDistinct(offsets, offset => offset.TopicPartition.ToBarnabas(), offset => ToSpec(offset.OffsetSpec)),
                isolation,
                options?.RequestTimeout
            );
            var infos = outcomes
                .Select(partition => new ListOffsetsResultInfo
                {
                    Timestamp = partition.Value.IsSuccess ? partition.Value.Value.Timestamp : -1,
                    TopicPartitionOffsetError = partition.Value is { IsSuccess: true, Value: var found }
                        ? new(partition.Key.ToConfluent(), found.Offset, ErrorCode.NoError, found.LeaderEpoch < 0 ? null : found.LeaderEpoch)
                        : new(partition.Key.ToConfluent(), Offset.Unset, ErrorTranslation.ErrorOf(partition.Value)),
                })
                .ToList();
            return infos.Exists(info => info.TopicPartitionOffsetError.Error.IsError)
                ? throw new ListOffsetsException(new ListOffsetsReport { ResultInfos = infos, Error = ErrorCode.Local_Partial })
                : new ListOffsetsResult { ResultInfos = infos };
        });

    public Task<ElectLeadersResult> ElectLeadersAsync(ElectionType type, IEnumerable<TopicPartition>? partitions, ElectLeadersOptions? options) =>
        Run(async () =>
        {
            var outcomes = await _client.ElectLeadersAsync(
                (Barnabas.Client.Admin.ElectionType)(int)type,
                partitions?.Select(partition => partition.ToBarnabas()).ToList(),
                options?.RequestTimeout
            );
            var errors = outcomes.Select(partition => new TopicPartitionError(partition.Key.ToConfluent(), ErrorTranslation.ErrorOf(partition.Value))).ToList();
            return errors.Exists(partition => partition.Error.IsError)
                ? throw new ElectLeadersException(new ElectLeadersReport { TopicPartitions = errors })
                : new ElectLeadersResult { TopicPartitions = errors };
        });

    // A broker rejects every entry of a repeated name, and processes the other entries.
    private static HashSet<string> RemoveDuplicates<T>(List<T> topics, Func<T, string> nameOf)
    {
        var duplicates = topics.CountBy(nameOf).Where(name => name.Value > 1).Select(name => name.Key).ToHashSet();
        topics.RemoveAll(topic => duplicates.Contains(nameOf(topic)));
        return duplicates;
    }

    private static Barnabas.Client.Admin.OffsetSpec ToSpec(Kafka.Admin.OffsetSpec spec) =>
        spec switch
        {
            Kafka.Admin.OffsetSpec.EarliestSpec => Barnabas.Client.Admin.OffsetSpec.Earliest,
            Kafka.Admin.OffsetSpec.MaxTimestampSpec => Barnabas.Client.Admin.OffsetSpec.MaxTimestamp,
            Kafka.Admin.OffsetSpec.TimestampSpec { Timestamp: var timestamp } => Barnabas.Client.Admin.OffsetSpec.ForTimestamp(timestamp),
            _ => Barnabas.Client.Admin.OffsetSpec.Latest,
        };

    private static Kafka.Admin.TopicDescription ToDescription(Barnabas.Client.Admin.TopicDescription topic, bool includeOperations) =>
        new()
        {
            Name = topic.Name,
            TopicId = new Uuid(topic.TopicId.High, topic.TopicId.Low),
            IsInternal = topic.IsInternal,
            Error = ErrorCode.NoError,
            AuthorizedOperations = includeOperations ? Operations(topic.AuthorizedOperations) : null,
            Partitions =
            [
                .. topic.Partitions.Select(partition => new TopicPartitionInfo
                {
                    Partition = partition.Partition,
                    Leader = ToNode(partition.Leader),
                    Replicas = [.. partition.Replicas.Select(node => ToNode(node)!)],
                    ISR = [.. partition.InSyncReplicas.Select(node => ToNode(node)!)],
                }),
            ],
        };
}
