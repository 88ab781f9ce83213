using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Admin;

// Calls that are keyed by partition and routed to the partition leader.
public sealed partial class AdminClient
{
    // Metadata for a new topic takes a moment to reach all brokers.
    private const int AttemptsForUnknownTopics = 3;

    /// <summary>
    /// Groups the pending partitions by leader. A leaderless partition stays pending, as in the Java client. A partition of an unknown topic also stays pending
    /// if <c>waitsForTopics</c> is true.
    /// </summary>
    private async Task<Dictionary<int, List<TopicPartition>>> GroupByLeaderAsync<TValue>(
        KeyedCall<TopicPartition, TValue> call,
        IReadOnlyList<TopicPartition> open,
        bool waitsForTopics,
        CancellationToken cancellationToken
    )
    {
        var names = open.Select(partition => partition.Topic).Distinct().ToList();
        var response = await _cluster.QueryAnyAsync(
            connection =>
            {
                var version = connection.Versions.Choose(ApiKey.Metadata);
                var request = new MetadataRequest { Topics = [.. names.Select(name => new MetadataRequest.MetadataRequestTopic { Name = name })] };
                if (version >= 4)
                    request.AllowAutoTopicCreation = false;
                return connection.SendAsync(request, version, cancellationToken);
            },
            cancellationToken
        );
        var topics = response.Topics.Where(topic => topic.Name is not null).ToDictionary(topic => topic.Name!, MetadataResponseReader.Topic);

        var byLeader = new Dictionary<int, List<TopicPartition>>();
        foreach (var partition in open)
        {
            var topic = topics.GetValueOrDefault(partition.Topic);
            var error = topic?.Error ?? ErrorCode.UnknownTopicOrPartition;
            if (error != ErrorCode.None)
            {
                if (error == ErrorCode.UnknownTopicOrPartition && !waitsForTopics && call.Attempts >= AttemptsForUnknownTopics)
                    call.Fail(
                        partition,
                        error.ToException(
                            $"Failed to fetch metadata for partition {partition} because metadata for topic `{partition.Topic}` could not be found"
                        )
                    );
                else if (error is ErrorCode.UnknownTopicOrPartition or ErrorCode.LeaderNotAvailable or ErrorCode.BrokerNotAvailable)
                    call.Retry(partition, error.ToException());
                else
                    call.Fail(partition, error.ToException());
            }
            else if (topic!.Find(partition.Partition) is { LeaderId: >= 0 } found)
            {
                if (!byLeader.TryGetValue(found.LeaderId, out var partitions))
                    byLeader[found.LeaderId] = partitions = [];
                partitions.Add(partition);
            }
            else
            {
                call.Retry(
                    partition,
                    (topic.Find(partition.Partition) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.LeaderNotAvailable).ToException()
                );
            }
        }

        return byLeader;
    }

    private async Task ForEachLeaderAsync<TValue>(
        KeyedCall<TopicPartition, TValue> call,
        IReadOnlyList<TopicPartition> open,
        Func<NodeConnection, List<TopicPartition>, CancellationToken, Task> send,
        CancellationToken cancellationToken,
        bool waitsForTopics = true
    )
    {
        var byLeader = await GroupByLeaderAsync(call, open, waitsForTopics, cancellationToken);
        await Task.WhenAll(
            byLeader.Select(async leader =>
            {
                try
                {
                    var connection = await _cluster.ConnectAsync(leader.Key, ConnectionRole.Regular, cancellationToken);
                    await send(connection, leader.Value, cancellationToken);
                }
                catch (KafkaException error)
                {
                    var retry = ErrorClassification.IsRetriable(error) || error is NodeNotKnownException;
                    lock (call)
                    {
                        foreach (var partition in leader.Value)
                        {
                            if (retry)
                                call.Retry(partition, error);
                            else
                                call.Fail(partition, error);
                        }
                    }
                }
            })
        );
    }
}
