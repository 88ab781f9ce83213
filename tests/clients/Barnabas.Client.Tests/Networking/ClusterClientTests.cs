using Barnabas.Client.Admin;
using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tests.Networking;

public sealed class ClusterClientTests
{
    private static readonly ClusterMetadataOptions NoCreation = new() { AllowAutoTopicCreation = false };

    [Fact]
    public async Task GetTopicAsync_waits_for_a_topic_to_be_created()
    {
        await using var mock = await MockBroker.StartAsync();
        await using var cluster = new ClusterClient(Options(mock), NoCreation, mock.Environment);
        var topic = cluster.Metadata.GetTopicAsync("late", TestTimeout.Token).AsTask();
        await cluster.Metadata.RefreshAsync(TestTimeout.Token);
        Assert.False(topic.IsCompleted);
        mock.WithTopic("late", 3);
        Assert.Equal(3, (await topic).Partitions.Count);
        Assert.Equal("localhost", cluster.Metadata.Current.LeaderOf(new TopicPartition("late", 2))!.Host);
    }

    [Fact]
    public async Task GetTopicAsync_fails_immediately_for_an_invalid_name()
    {
        await using var mock = await MockBroker.StartAsync();
        mock.On<MetadataRequest>(
            (request, _) =>
                new MetadataResponse
                {
                    Brokers =
                    [
                        new MetadataResponse.MetadataResponseBroker
                        {
                            NodeId = 1,
                            Host = "localhost",
                            Port = mock.Port,
                        },
                    ],
                    Topics =
                    [
                        .. request.Topics!.Select(topic => new MetadataResponse.MetadataResponseTopic
                        {
                            Name = topic.Name,
                            ErrorCode = ErrorCode.InvalidTopicException,
                        }),
                    ],
                }
        );
        await using var cluster = new ClusterClient(Options(mock), NoCreation, mock.Environment);
        var error = await Assert.ThrowsAsync<KafkaException>(() => cluster.Metadata.GetTopicAsync("no good", TestTimeout.Token).AsTask());
        Assert.Equal("Invalid topics: [no good]", error.Message);
    }

    [Fact]
    public async Task Connections_use_the_configured_socket_buffer_sizes()
    {
        await using var mock = await MockBroker.StartAsync();
        var transport = new RecordingTransport(mock.Transport);
        var options = Options(mock) with { ReceiveBufferBytes = 64 * 1024, SendBufferBytes = 128 * 1024 };
        await using var cluster = new ClusterClient(options, NoCreation, mock.Environment with { Transport = transport });
        await cluster.Metadata.RefreshAsync(TestTimeout.Token);
        Assert.Equal((64 * 1024, 128 * 1024), transport.Buffers);
    }

    [Fact]
    public async Task A_leader_of_an_older_epoch_does_not_replace_a_newer_one()
    {
        await using var mock = await MockBroker.StartAsync();
        mock.WithTopic("t", 1).LeaderEpoch = 5;
        await using var cluster = new ClusterClient(Options(mock), NoCreation, mock.Environment);
        await cluster.Metadata.GetTopicAsync("t", TestTimeout.Token);
        mock.LeaderEpoch = 4;
        var snapshot = await cluster.Metadata.RefreshAsync(TestTimeout.Token);
        Assert.Equal(5, snapshot.Find(new TopicPartition("t", 0))!.LeaderEpoch);
    }

    [Fact]
    public async Task Coordinator_is_cached_until_it_is_invalidated()
    {
        await using var mock = await MockBroker.StartAsync();
        await using var cluster = new ClusterClient(Options(mock), NoCreation, mock.Environment);
        for (var round = 0; round < 3; round++)
            await cluster.FindCoordinatorAsync(CoordinatorKind.Group, "g", TestTimeout.Token);
        Assert.Single(mock.Received.OfType<FindCoordinatorRequest>());
        cluster.ForgetCoordinator(CoordinatorKind.Group, "g");
        await cluster.FindCoordinatorAsync(CoordinatorKind.Group, "g", TestTimeout.Token);
        Assert.Equal(2, mock.Received.OfType<FindCoordinatorRequest>().Count());
    }

    [Fact]
    public async Task Unreachable_cluster_times_out_with_the_Kafka_error_message()
    {
        await using var mock = await MockBroker.StartAsync();
        mock.Transport.Faults.RefusesConnections = true;
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [mock.BootstrapServer] }, mock.Environment);
        // The first connection attempt can take longer than the timeout.
        await Assert.ThrowsAnyAsync<KafkaException>(() => admin.Cluster.Metadata.RefreshAsync(TestTimeout.Token));
        var error = await Assert.ThrowsAsync<KafkaTimeoutException>(() => admin.ListTopicsAsync(timeout: TimeSpan.FromMilliseconds(300)));
        Assert.StartsWith("Timed out waiting for a node assignment. Call: listTopics. No node has responded since ", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Disconnect_before_the_first_response_logs_a_TLS_hint()
    {
        await using var mock = await MockBroker.StartAsync();
        mock.On<ApiVersionsRequest>(
            (_, _) =>
            {
                mock.Transport.Faults.CutAll();
                return null;
            }
        );
        using var warnings = new Warnings();
        await using var admin = new AdminClient(
            new AdminClientOptions { BootstrapServers = [mock.BootstrapServer] },
            mock.Environment with
            {
                LoggerFactory = warnings,
            }
        );
        await Assert.ThrowsAnyAsync<KafkaException>(() => admin.Cluster.Metadata.RefreshAsync(TestTimeout.Token));
        Assert.Contains("(does it expect TLS?). Node may not be available", await warnings.FirstAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rebootstrap_that_a_broker_requests_is_logged()
    {
        await using var mock = await MockBroker.StartAsync();
        using var log = new Warnings(LogLevel.Information);
        await using var cluster = new ClusterClient(Options(mock), NoCreation, mock.Environment with { LoggerFactory = log });
        await cluster.Metadata.RefreshAsync(TestTimeout.Token);
        mock.On<MetadataRequest>((_, _) => new MetadataResponse { ErrorCode = ErrorCode.RebootstrapRequired });
        await Assert.ThrowsAnyAsync<KafkaException>(() => cluster.Metadata.RefreshAsync(TestTimeout.Token));
        lock (log.Messages)
            Assert.Single(log.Messages, message => message.StartsWith("Rebootstrapping", StringComparison.Ordinal));
    }

    [Fact]
    public async Task In_flight_call_is_retried_after_a_disconnect()
    {
        await using var mock = await MockBroker.StartAsync();
        var asked = 0;
        mock.On<CreateTopicsRequest>(
            (request, _) =>
            {
                if (Interlocked.Increment(ref asked) > 1)
                    return new CreateTopicsResponse
                    {
                        Topics = [new CreateTopicsResponse.CreatableTopicResult { Name = request.Topics[0].Name, NumPartitions = 4 }],
                    };
                mock.Transport.Faults.CutAll();
                return null;
            }
        );
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [mock.BootstrapServer] }, mock.Environment);
        var outcome = await admin.CreateTopicsAsync([new NewTopic { Name = "t" }], cancellationToken: TestTimeout.Token);
        Assert.Equal(4, outcome["t"].Value.PartitionCount);
        Assert.Equal(2, asked);
    }

    [Fact]
    public async Task Unsupported_API_fails_with_the_Kafka_error_message()
    {
        await using var mock = await MockBroker.StartAsync();
        mock.On<ApiVersionsRequest>(
            (_, _) =>
            {
                var response = MockBroker.AllVersions();
                response.ApiKeys.RemoveAll(api => api.ApiKey == (short)ApiKey.DeleteTopics);
                return response;
            }
        );
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [mock.BootstrapServer] }, mock.Environment);
        var outcome = await admin.DeleteTopicsAsync(["t"], cancellationToken: TestTimeout.Token);
        Assert.Equal("The node does not support DELETE_TOPICS", outcome["t"].Error!.Message);
    }

    private static AdminClientOptions Options(MockBroker mock) => new() { BootstrapServers = [mock.BootstrapServer] };
}
