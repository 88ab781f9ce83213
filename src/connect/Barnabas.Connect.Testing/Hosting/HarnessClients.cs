using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Connect.Testing.Hosting;

/// <summary>The Kafka clients of the test itself. Worker crashes do not affect them.</summary>
internal sealed class HarnessClients : IAsyncDisposable
{
    private readonly ClientEnvironment _environment = ClientEnvironment.ForProgram();
    private readonly string _bootstrapServers;
    private readonly Producer<byte[]?, byte[]?> _producer;
    private readonly AdminClient _admin;

    public HarnessClients(string bootstrapServers)
    {
        _bootstrapServers = bootstrapServers;
        _producer = new(new ProducerOptions { BootstrapServers = [bootstrapServers] }, Serializers.ByteArray, Serializers.ByteArray, _environment);
        _admin = new AdminClient(new AdminClientOptions { BootstrapServers = [bootstrapServers] }, _environment);
    }

    public async Task CreateTopicAsync(string topic, int partitions)
    {
        var outcomes = await _admin.CreateTopicsAsync([
            new NewTopic
            {
                Name = topic,
                PartitionCount = partitions,
                ReplicationFactor = 1,
            },
        ]);
        if (outcomes[topic].Error is { } error)
            throw error;
    }

    public async Task ProduceAsync(IEnumerable<ProducerRecord<byte[]?, byte[]?>> records) =>
        await Task.WhenAll(records.Select(record => _producer.ProduceAsync(record)));

    public TopicReader CreateReader(string topic) =>
        new(
            topic,
            _admin,
            new Consumer<byte[]?, byte[]?>(
                new ConsumerOptions
                {
                    BootstrapServers = [_bootstrapServers],
                    AutoOffsetReset = OffsetReset.Earliest,
                    IsolationLevel = IsolationLevel.ReadCommitted,
                    AllowAutoCreateTopics = false,
                    FetchMaxWait = TimeSpan.FromMilliseconds(20),
                },
                Deserializers.ByteArray,
                Deserializers.ByteArray,
                _environment
            )
        );

    /// <summary>Removes the members of a crashed worker from a group, so that a test does not wait for their sessions to expire.</summary>
    public async Task EvictMembersAsync(string group)
    {
        var outcome = (await _admin.DescribeConsumerGroupsAsync([group]))[group];
        if (outcome.Error is { ErrorCode: ErrorCode.InvalidGroupId })
            outcome = (await _admin.DescribeClassicGroupsAsync([group]))[group];
        if (outcome.Error is { ErrorCode: ErrorCode.GroupIdNotFound } || outcome.Value.Members.Count == 0)
            return;

        // The admin client removes members from consumer groups only.
        var request = new LeaveGroupRequest
        {
            GroupId = group,
            Members =
            [
                .. outcome.Value.Members.Select(member => new LeaveGroupRequest.MemberIdentity
                {
                    MemberId = member.MemberId,
                    GroupInstanceId = member.GroupInstanceId,
                }),
            ],
        };
        var coordinator = await _producer.Cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, group, CancellationToken.None);
        var response = await coordinator.SendAsync(request, CancellationToken.None);
        if (response.ErrorCode != ErrorCode.None)
            throw response.ErrorCode.ToException();
    }

    public async ValueTask DisposeAsync()
    {
        await _producer.DisposeAsync();
        await _admin.DisposeAsync();
    }
}

/// <summary>Accumulates the committed records of one topic. Not thread-safe.</summary>
internal sealed class TopicReader(string topic, AdminClient admin, Consumer<byte[]?, byte[]?> consumer) : IAsyncDisposable
{
    private readonly List<ConsumeResult<byte[]?, byte[]?>> _records = [];

    /// <summary>Reads to the current end, and returns all records ordered by partition and offset. A missing topic has no records.</summary>
    public async Task<IReadOnlyList<ConsumeResult<byte[]?, byte[]?>>> ReadAsync()
    {
        var description = (await admin.DescribeTopicsAsync([topic]))[topic];
        if (description.Error is { ErrorCode: ErrorCode.UnknownTopicOrPartition })
            return [];
        List<TopicPartition> partitions = [.. Enumerable.Range(0, description.Value.Partitions.Count).Select(id => new TopicPartition(topic, id))];
        if (partitions.Count != consumer.Assignment.Count)
            consumer.Assign(partitions);
        foreach (var (partition, end) in await consumer.EndOffsetsAsync(partitions))
        {
            while (await consumer.PositionAsync(partition) < end)
                _records.AddRange(await consumer.PollAsync(TimeSpan.FromMilliseconds(20)));
        }

        return [.. _records.OrderBy(record => record.Partition)];
    }

    public ValueTask DisposeAsync() => consumer.DisposeAsync();
}
