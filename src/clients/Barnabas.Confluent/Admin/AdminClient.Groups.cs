#nullable enable
using Barnabas.Client.Admin;
using Confluent.Kafka.Admin;

namespace Confluent.Kafka;

// Groups and their offsets.
internal sealed partial class AdminClient
{
    public Task DeleteGroupsAsync(IList<string> groups, DeleteGroupsOptions? options = null) =>
        Run(async () =>
        {
            var outcomes = await _client.DeleteGroupsAsync([.. groups], options?.RequestTimeout);
            var reports = outcomes.Select(group => new DeleteGroupReport { Group = group.Key, Error = ErrorTranslation.ErrorOf(group.Value) }).ToList();
            return reports.Exists(report => report.Error.IsError) ? throw new DeleteGroupsException(reports) : reports;
        });

    public Task<ListConsumerGroupsResult> ListConsumerGroupsAsync(ListConsumerGroupsOptions? options = null) =>
        Run(async () =>
        {
            var groups = await _client.ListGroupsAsync(
                [.. options?.MatchStates?.Select(state => state.ToString()) ?? []],
                [.. options?.MatchTypes?.Select(type => type.ToString().ToLowerInvariant()) ?? []],
                options?.RequestTimeout
            );
            return new ListConsumerGroupsResult
            {
                Valid =
                [
                    .. groups
                        .Where(group => group.ProtocolType is "" or "consumer")
                        .Select(group => new ConsumerGroupListing
                        {
                            GroupId = group.GroupId,
                            IsSimpleConsumerGroup = group.IsSimpleConsumerGroup,
                            State = Named<ConsumerGroupState>(group.State),
                            Type = Named<ConsumerGroupType>(group.Type),
                        }),
                ],
            };
        });

    public Task<DescribeConsumerGroupsResult> DescribeConsumerGroupsAsync(IEnumerable<string> groups, DescribeConsumerGroupsOptions? options = null) =>
        Run(async () =>
        {
            var outcomes = await _client.DescribeConsumerGroupsAsync([.. groups], options?.IncludeAuthorizedOperations ?? false, options?.RequestTimeout);
            var described = outcomes
                .Select(group => group.Value.IsSuccess ? ToDescription(group.Value.Value) : ToDescription(group.Key, ErrorTranslation.ErrorOf(group.Value)))
                .ToList();
            return described.Exists(group => group.Error.IsError)
                ? throw new DescribeConsumerGroupsException(new DescribeConsumerGroupsReport { ConsumerGroupDescriptions = described })
                : new DescribeConsumerGroupsResult { ConsumerGroupDescriptions = described };
        });

    public Task<List<ListConsumerGroupOffsetsResult>> ListConsumerGroupOffsetsAsync(
        IEnumerable<ConsumerGroupTopicPartitions> groupPartitions,
        ListConsumerGroupOffsetsOptions? options = null
    ) =>
        Run(async () =>
        {
            var outcomes = await _client.ListGroupOffsetsAsync(
                RequireDistinct(
                    groupPartitions,
                    group => group.Group,
                    group => (IReadOnlyCollection<BarnabasPartition>?)group.TopicPartitions?.ConvertAll(partition => partition.ToBarnabas())
                ),
                options?.RequireStableOffsets ?? false,
                options?.RequestTimeout
            );
            var reports = outcomes
                .Select(group => new ListConsumerGroupOffsetsReport
                {
                    Group = group.Key,
                    Error = ErrorTranslation.ErrorOf(group.Value),
                    Partitions = group.Value.IsSuccess ? [.. group.Value.Value.Select(offset => ToOffset(offset.Key, offset.Value))] : [],
                })
                .ToList();
            return reports.Exists(report => report.Error.IsError)
                ? throw new ListConsumerGroupOffsetsException(reports)
                : reports.ConvertAll(report => new ListConsumerGroupOffsetsResult { Group = report.Group, Partitions = report.Partitions });
        });

    public Task<List<AlterConsumerGroupOffsetsResult>> AlterConsumerGroupOffsetsAsync(
        IEnumerable<ConsumerGroupTopicPartitionOffsets> groupPartitions,
        AlterConsumerGroupOffsetsOptions? options = null
    ) =>
        Run(async () =>
        {
            var reports = new List<AlterConsumerGroupOffsetsReport>();
            // All groups are validated before the first one is changed.
            var requests = groupPartitions
                .Select(group => (group.Group, RequireDistinct(group.TopicPartitionOffsets, offset => offset.TopicPartition.ToBarnabas(), ToCommitted)))
                .ToList();
            foreach (var (group, offsets) in requests)
            {
                var outcomes = await _client.AlterGroupOffsetsAsync(group, offsets, options?.RequestTimeout);
                reports.Add(
                    new()
                    {
                        Group = group,
                        Error = ErrorCode.NoError,
                        Partitions =
                        [
                            .. outcomes.Select(partition => new TopicPartitionOffsetError(
                                partition.Key.ToConfluent(),
                                offsets[partition.Key].Offset,
                                ErrorTranslation.ErrorOf(partition.Value)
                            )),
                        ],
                    }
                );
            }
            return reports.Exists(report => report.Partitions.Exists(partition => partition.Error.IsError))
                ? throw new AlterConsumerGroupOffsetsException(reports)
                : reports.ConvertAll(report => new AlterConsumerGroupOffsetsResult { Group = report.Group, Partitions = report.Partitions });
        });

    public Task<DeleteConsumerGroupOffsetsResult> DeleteConsumerGroupOffsetsAsync(
        string group,
        IEnumerable<TopicPartition> partitions,
        DeleteConsumerGroupOffsetsOptions? options = null
    ) =>
        Run(async () =>
        {
            var outcomes = await _client.DeleteGroupOffsetsAsync(group, [.. partitions.Select(partition => partition.ToBarnabas())], options?.RequestTimeout);
            var errors = outcomes
                .Select(partition => new TopicPartitionOffsetError(partition.Key.ToConfluent(), Offset.Unset, ErrorTranslation.ErrorOf(partition.Value)))
                .ToList();
            return errors.Exists(partition => partition.Error.IsError)
                ? throw new DeleteConsumerGroupOffsetsException(
                    new DeleteConsumerGroupOffsetsReport
                    {
                        Group = group,
                        Partitions = errors,
                        Error = ErrorCode.NoError,
                    }
                )
                : new DeleteConsumerGroupOffsetsResult { Group = group, Partitions = errors.ConvertAll(partition => partition.TopicPartition) };
        });

    private static TopicPartitionOffsetError ToOffset(BarnabasPartition partition, OffsetAndMetadata? offset) =>
        new(partition.ToConfluent(), offset?.Offset ?? Offset.Unset, ErrorCode.NoError, offset?.LeaderEpoch is >= 0 and var epoch ? epoch : null);

    // A negative offset would erase the committed one.
    private static OffsetAndMetadata ToCommitted(TopicPartitionOffset offset) =>
        offset.Offset >= 0
            ? new(offset.Offset, offset.LeaderEpoch ?? -1)
            : throw new KafkaException(
                new Error(
                    ErrorCode.Local_InvalidArg,
                    $"The offset of {offset.TopicPartition} must not be negative: {offset.Offset}. Use ListOffsetsAsync to find the first or last offset."
                )
            );

    // librdkafka describes a missing group as dead.
    private static ConsumerGroupDescription ToDescription(string group, Error error) =>
        error.Code == ErrorCode.GroupIdNotFound
            ? new()
            {
                GroupId = group,
                Members = [],
                Error = ErrorCode.NoError,
                State = ConsumerGroupState.Dead,
                PartitionAssignor = "",
            }
            : new()
            {
                GroupId = group,
                Members = [],
                Error = error,
            };

    private static ConsumerGroupDescription ToDescription(GroupDescription group) =>
        new()
        {
            GroupId = group.GroupId,
            Error = ErrorCode.NoError,
            IsSimpleConsumerGroup = group.IsSimpleConsumerGroup,
            PartitionAssignor = group.Assignor,
            State = Named<ConsumerGroupState>(group.State),
            GroupType = Named<ConsumerGroupType>(group.Type),
            Coordinator = ToNode(group.Coordinator),
            AuthorizedOperations = Operations(group.AuthorizedOperations),
            Members =
            [
                .. group.Members.Select(member => new MemberDescription
                {
                    ClientId = member.ClientId,
                    GroupInstanceId = member.GroupInstanceId,
                    ConsumerId = member.MemberId,
                    Host = member.Host,
                    Assignment = ToAssignment(member.Assignment),
                    TargetAssignment = member.TargetAssignment is null ? null : ToAssignment(member.TargetAssignment),
                }),
            ],
        };

    private static MemberAssignment ToAssignment(IReadOnlyList<BarnabasPartition> partitions) =>
        new() { TopicPartitions = [.. partitions.Select(partition => partition.ToConfluent())] };

    private static T Named<T>(string? name)
        where T : struct, Enum => Enum.TryParse<T>(name, ignoreCase: true, out var member) ? member : default;
}
