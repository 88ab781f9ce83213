using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Cli.Verbs.Diagnostics.ReplicaVerification;

/// <summary>Fetches partitions from a specific replica, whether leader or follower.</summary>
internal sealed class ReplicaFetcher(ClusterClient cluster, int fetchSize, int maxWaitMs)
{
    // The last Fetch version that identifies topics by name.
    private const short Version = 12;
    private const int DebuggingReplicaId = -2;

    /// <exception cref="KafkaException">The response has a top-level error.</exception>
    public async Task FetchAsync(Node node, List<ReplicaComparison> checks, CancellationToken cancellation)
    {
        if (checks.Count == 0)
            return;
        var request = new FetchRequest
        {
            ReplicaId = DebuggingReplicaId,
            MaxWaitMs = maxWaitMs,
            MinBytes = 1,
            MaxBytes = int.MaxValue,
            SessionEpoch = -1,
        };
        foreach (var topic in checks.GroupBy(check => check.Partition.Topic))
        {
            request.Topics.Add(
                new FetchRequest.FetchTopic
                {
                    Topic = topic.Key,
                    Partitions =
                    [
                        .. topic.Select(check => new FetchRequest.FetchPartition
                        {
                            Partition = check.Partition.Partition,
                            FetchOffset = check.Offset,
                            PartitionMaxBytes = fetchSize,
                        }),
                    ],
                }
            );
        }

        var connection = await cluster.ConnectAsync(node, ConnectionRole.Fetch, cancellation);
        var response = await connection.SendAsync(request, Version, cancellation);
        if (response.ErrorCode != ErrorCode.None)
            throw response.ErrorCode.ToException();
        var found = checks.ToDictionary(check => check.Partition);
        foreach (var topic in response.Responses)
        foreach (var partition in topic.Partitions)
            if (partition.ErrorCode == ErrorCode.None && found.TryGetValue(new TopicPartition(topic.Topic, partition.PartitionIndex), out var check))
                check.AddFetchResult(node.Id, partition.Records ?? default(ReadOnlyMemory<byte>), partition.HighWatermark);
    }
}
