using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Transport;

namespace Barnabas.Client.Tests.Networking;

/// <summary>Invalid host and topic names fail fast.</summary>
public sealed class MistypedNamesTests
{
    private const string Unresolved = "No resolvable bootstrap urls given in bootstrap.servers: lcoalhost does not resolve to an address";

    [Fact]
    public async Task Every_client_reports_an_unresolvable_host_immediately()
    {
        await using var mock = await MockBroker.StartAsync();
        var environment = mock.Environment with { Transport = new NameService(mock.Transport) { Missing = "lcoalhost" } };
        string[] servers = [$"lcoalhost:{mock.Port}"];
        await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = servers }, environment))
        {
            Assert.Equal(
                Unresolved,
                (await Assert.ThrowsAsync<UnresolvedBootstrapException>(() => admin.ListTopicsAsync(cancellationToken: TestTimeout.Token))).Message
            );
            Assert.Equal(Unresolved, (await admin.DescribeTopicsAsync(["t"], cancellationToken: TestTimeout.Token))["t"].Error!.Message);
        }

        await using (
            var producer = new Producer<string?, string?>(new ProducerOptions { BootstrapServers = servers }, Serializers.Utf8, Serializers.Utf8, environment)
        )
            Assert.Equal(
                Unresolved,
                (await Assert.ThrowsAsync<UnresolvedBootstrapException>(() => producer.ProduceAsync(new("t", null, "v"), TestTimeout.Token))).Message
            );
        foreach (var protocol in Enum.GetValues<GroupProtocol>())
        {
            await using var member = NewConsumer(servers, environment, protocol);
            member.Subscribe(["t"]);
            Assert.Equal(Unresolved, (await Assert.ThrowsAsync<UnresolvedBootstrapException>(() => PollAsync(member))).Message);
        }

        await using var reader = NewConsumer(servers, environment, GroupProtocol.Classic);
        reader.Assign([new TopicPartition("t", 0)]);
        Assert.Equal(Unresolved, (await Assert.ThrowsAsync<UnresolvedBootstrapException>(() => PollAsync(reader))).Message);
    }

    [Fact]
    public async Task Unresolvable_host_is_reported_once_as_an_error_or_as_a_warning_if_another_host_responds()
    {
        await using var mock = await MockBroker.StartAsync();
        using var warnings = new Warnings();
        var environment = mock.Environment with
        {
            Transport = new NameService(mock.Transport) { Missing = "lcoalhost" },
            LoggerFactory = warnings,
        };
        await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = ["lcoalhost:1"] }, environment))
            await Assert.ThrowsAsync<UnresolvedBootstrapException>(() => admin.ListTopicsAsync(cancellationToken: TestTimeout.Token));
        Assert.Empty(warnings.Messages);
        await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = ["lcoalhost:1", mock.BootstrapServer] }, environment))
            await admin.ListTopicsAsync(cancellationToken: TestTimeout.Token);
        Assert.Contains("Cannot resolve lcoalhost", Assert.Single(warnings.Messages), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Host_is_resolved_again_on_the_next_call_and_later_DNS_failures_are_retried()
    {
        await using var mock = await MockBroker.StartAsync();
        mock.WithTopic("t", 1);
        var names = new NameService(mock.Transport) { Missing = "localhost" };
        await using var admin = new AdminClient(
            new AdminClientOptions { BootstrapServers = [mock.BootstrapServer] },
            mock.Environment with
            {
                Transport = names,
            }
        );
        await Assert.ThrowsAsync<UnresolvedBootstrapException>(() => admin.ListTopicsAsync(cancellationToken: TestTimeout.Token));
        names.Missing = null;
        Assert.Equal("t", Assert.Single(await admin.ListTopicsAsync(cancellationToken: TestTimeout.Token)).Name);
        names.Missing = "localhost";
        mock.Transport.Faults.CutAll();
        var listing = admin.ListTopicsAsync(cancellationToken: TestTimeout.Token);
        await names.Asked.WaitAsync(TestTimeout.Token);
        names.Missing = null;
        Assert.Equal("t", Assert.Single(await listing).Name);
    }

    [Fact]
    public async Task ListOffsets_does_not_wait_for_an_unknown_topic()
    {
        await using var mock = await MockBroker.StartAsync();
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [mock.BootstrapServer] }, mock.Environment);
        var partition = new TopicPartition("none", 0);
        var outcome = await admin.ListOffsetsAsync(
            new Dictionary<TopicPartition, OffsetSpec> { [partition] = OffsetSpec.Latest },
            timeout: TimeSpan.FromMinutes(1),
            cancellationToken: TestTimeout.Token
        );
        Assert.Equal("Failed to fetch metadata for partition none-0 because metadata for topic `none` could not be found", outcome[partition].Error!.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Poll_throws_for_an_invalid_topic_name(bool isAssigned)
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
        mock.On<JoinGroupRequest>((_, _) => null);
        mock.On<OffsetFetchRequest>((_, _) => null);
        await using var consumer = NewConsumer([mock.BootstrapServer], mock.Environment, GroupProtocol.Classic);
        if (isAssigned)
            consumer.Assign([new TopicPartition("a ", 0)]);
        else
            consumer.Subscribe(["a "]);
        Assert.Equal("Invalid topics: [a ]", (await Assert.ThrowsAsync<KafkaException>(() => PollAsync(consumer))).Message);
    }

    private static Consumer<string?, string?> NewConsumer(string[] servers, ClientEnvironment environment, GroupProtocol protocol) =>
        new(
            new ConsumerOptions
            {
                BootstrapServers = servers,
                GroupId = "g",
                GroupProtocol = protocol,
                RequestTimeout = TimeSpan.FromMilliseconds(500),
            },
            Deserializers.Utf8,
            Deserializers.Utf8,
            environment
        );

    // The timeout is long enough that reaching it means that the expected error never occurred.
    private static async Task PollAsync(Consumer<string?, string?> consumer) => await consumer.PollAsync(TimeSpan.FromMinutes(1), TestTimeout.Token);

    /// <summary>A transport wrapper that simulates DNS failures.</summary>
    private sealed class NameService(ITransport inner) : ITransport
    {
        private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _refusals;

        public volatile string? Missing;

        /// <summary>Completes on the second failed resolution.</summary>
        public Task Asked => _asked.Task;

        public ValueTask<ITransportListener> ListenAsync(string host, int port) => inner.ListenAsync(host, port);

        public ValueTask<ITransportConnection> ConnectAsync(string host, int port, CancellationToken cancellationToken)
        {
            if (host != Missing)
                return inner.ConnectAsync(host, port, cancellationToken);
            if (Interlocked.Increment(ref _refusals) > 1)
                _asked.TrySetResult();
            throw new TransportException($"Cannot resolve {host}: Name or service not known") { UnresolvedHost = host };
        }

        public ITransport WithBuffers(int? receiveBytes, int? sendBytes) => this;
    }
}
