using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Barnabas.Confluent.Tests.Support;
using Barnabas.Testing;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Programs;

namespace Barnabas.Confluent.Tests;

/// <summary>Producer handlers and unsupported properties.</summary>
public sealed class ProducerTests
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    [Fact]
    public void InitTransactions_uses_its_timeout_argument_even_if_the_message_timeout_is_shorter()
    {
        // Bound but not listening, so connections are refused.
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var config = new ProducerConfig
        {
            BootstrapServers = $"{socket.LocalEndPoint}",
            TransactionalId = "writer",
            MessageTimeoutMs = 100,
        };
        using var producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        var start = TimeProvider.System.GetTimestamp();
        Assert.Throws<KafkaRetriableException>(() => producer.InitTransactions(TimeSpan.FromSeconds(1)));
        Assert.True(TimeProvider.System.GetElapsedTime(start) > TimeSpan.FromMilliseconds(900));
    }

    [Fact]
    public async Task Handler_exception_does_not_prevent_other_delivery_reports()
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("words", 1));
        var logged = new List<LogMessage>();
        var errors = new List<Error>();
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker.BootstrapServers })
            .SetLogHandler((_, message) => logged.Add(message))
            .SetErrorHandler((_, error) => errors.Add(error))
            .Build();
        var told = 0;
        producer.Produce("words", new Message<Null, string> { Value = "a" }, _ => throw new NotSupportedException("my handler"));
        producer.Produce("words", new Message<Null, string> { Value = "b" }, _ => told++);
        Assert.Equal(0, producer.Flush(CallTimeout));
        Assert.Equal(1, told);
        Assert.Contains(logged, message => message.Level == SyslogLevel.Error && message.Message.Contains("my handler", StringComparison.Ordinal));
        Assert.Contains("my handler", Assert.Single(errors, error => error.Code == ErrorCode.Local_Application).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(TimestampType.CreateTime)]
    [InlineData(TimestampType.LogAppendTime)]
    public async Task Delivery_reports_have_the_timestamp_type_of_the_topic(TimestampType type)
    {
        await using var broker = await Brokers.StartAsync();
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker.BootstrapServers }).Build();
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = "words",
                NumPartitions = 1,
                ReplicationFactor = 1,
                Configs = new() { ["message.timestamp.type"] = $"{type}" },
            },
        ]);
        var result = await producer.ProduceAsync("words", new() { Value = "a" }, TestContext.Current.CancellationToken);
        Assert.Equal(type, result.Timestamp.Type);
        TimestampType? reported = null;
        producer.Produce("words", new() { Value = "b" }, report => reported = report.Timestamp.Type);
        Assert.Equal(0, producer.Flush(CallTimeout));
        Assert.Equal(type, reported);
    }

    [Fact]
    public async Task Produce_copies_reused_arrays_while_metadata_is_pending()
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("words", 1));
        // Without a bootstrap server, every message waits for metadata.
        using var producer = new ProducerBuilder<byte[], byte[]>(new ProducerConfig()).SetLogHandler((_, _) => { }).Build();
        var buffer = new byte[1];
        for (; buffer[0] < 3; buffer[0]++)
            producer.Produce(
                "words",
                new()
                {
                    Key = buffer,
                    Value = buffer,
                    Headers = new() { { "h", buffer }, { "null", null } },
                }
            );
        producer.Produce("words", new());
        producer.AddBrokers(broker.BootstrapServers);
        Assert.Equal(0, producer.Flush(CallTimeout));

        using var consumer = new ConsumerBuilder<byte[], byte[]>(new ConsumerConfig { BootstrapServers = broker.BootstrapServers, GroupId = "g" }).Build();
        consumer.Assign(new TopicPartitionOffset("words", 0, 0));
        for (byte i = 0; i < 3; i++)
        {
            var message = consumer.Consume(CallTimeout).Message;
            Assert.Equal((i, i, i), (message.Key[0], message.Value[0], message.Headers.GetLastBytes("h")[0]));
            Assert.Null(message.Headers.GetLastBytes("null"));
        }
        Assert.True(consumer.Consume(CallTimeout).Message is { Key: null, Value: null });
    }

    [Fact]
    public async Task Delivery_reports_describe_a_reused_message_as_it_was_produced()
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("words", 1));
        using var producer = new ProducerBuilder<string, string>(new ProducerConfig()).SetLogHandler((_, _) => { }).Build();
        byte[] header = [1];
        var message = new Message<string, string>
        {
            Key = "k",
            Value = "v",
            Headers = new() { { "h", header } },
        };
        DeliveryReport<string, string>? report = null;
        producer.Produce("words", message, delivered => report = delivered);
        var result = producer.ProduceAsync("words", message, TestContext.Current.CancellationToken);
        (message.Key, message.Value, header[0]) = ("changed", "changed", 2);
        message.Headers.Remove("h");
        producer.AddBrokers(broker.BootstrapServers);
        Assert.Equal(0, producer.Flush(CallTimeout));
        foreach (var sent in new[] { report!.Message, (await result).Message })
            Assert.Equal(("k", "v", (byte)1), (sent.Key, sent.Value, sent.Headers.GetLastBytes("h")[0]));
    }

    [Fact]
    public async Task Producer_accepts_the_maximum_batch_size_and_warns_about_acks_above_one()
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("words", 1));
        var config = new ProducerConfig { BootstrapServers = broker.BootstrapServers, BatchSize = int.MaxValue };
        config.Set("acks", "2");
        var logged = new List<string>();
        using var producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, message) => logged.Add(message.Message)).Build();
        Assert.Equal(0, (await producer.ProduceAsync("words", new() { Value = "a" })).Offset);
        Assert.Contains("Brokers do not support `acks=2`: using `acks=all`", logged);
    }

    [Fact]
    public async Task Messages_produced_before_the_first_metadata_response_keep_their_order()
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("words", 1));
        const int PerProducer = 2000;
        var offsets = new long[10 * PerProducer];
        for (var first = 0; first < offsets.Length; first += PerProducer)
        {
            using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker.BootstrapServers }).Build();
            foreach (var index in Enumerable.Range(first, PerProducer))
                producer.Produce("words", new Message<Null, string> { Value = "a" }, report => offsets[index] = report.Offset);
            Assert.Equal(0, producer.Flush(CallTimeout));
        }
        Assert.Equal(Enumerable.Range(0, offsets.Length).Select(offset => (long)offset), offsets);
    }

    [Fact]
    public async Task Invalid_topic_name_fails_with_the_broker_error()
    {
        await using var broker = await Brokers.StartAsync();
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker.BootstrapServers }).Build();
        var refused = await Assert.ThrowsAsync<ProduceException<Null, string>>(() => producer.ProduceAsync("a b c", new Message<Null, string> { Value = "x" }));
        Assert.Equal(ErrorCode.TopicException, refused.Error.Code);
    }

    [Fact]
    public async Task A_handler_may_produce_and_flush()
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("words", 1));
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker.BootstrapServers }).Build();
        var last = Offset.Unset;
        producer.Produce("words", new Message<Null, string> { Value = "a" }, _ =>
        {
            producer.Produce("words", new Message<Null, string> { Value = "b" }, report => last = report.Offset);
            // Only this handler's own message is still outstanding.
            Assert.Equal(1, producer.Flush(TimeSpan.FromSeconds(1)));
        });
        Assert.Equal(0, producer.Flush(CallTimeout));
        Assert.Equal(1, last);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Flush_with_an_infinite_timeout_sends_lingering_messages_and_waits(bool pollsInBackground)
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("words", 1));
        var config = new ProducerConfig
        {
            BootstrapServers = broker.BootstrapServers,
            LingerMs = 900_000,
            MessageTimeoutMs = 0,
            EnableBackgroundPoll = pollsInBackground,
        };
        using var producer = new ProducerBuilder<Null, string>(config).Build();
        var persisted = 0;
        for (var i = 0; i < 100; i++)
            producer.Produce("words", new() { Value = "a" }, report => persisted += report.Status == PersistenceStatus.Persisted ? 1 : 0);
        Assert.Equal(0, producer.Flush(Timeout.InfiniteTimeSpan));
        Assert.Equal(100, persisted);
    }

    [Fact]
    public async Task A_first_message_to_an_unknown_partition_fails_without_blocking_later_ones()
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("words", 1));
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker.BootstrapServers }).Build();
        var failing = producer.ProduceAsync(new TopicPartition("words", 9), new() { Value = "a" });
        Assert.Equal(0, (await producer.ProduceAsync("words", new() { Value = "b" })).Offset);
        Assert.Equal(ErrorCode.Local_UnknownPartition, (await Assert.ThrowsAsync<ProduceException<Null, string>>(() => failing)).Error.Code);
        Assert.Equal(2, producer.Poll(Timeout.InfiniteTimeSpan));
    }

    [Fact]
    public async Task CommitTransaction_includes_messages_that_wait_for_metadata_and_fails_if_one_is_not_delivered()
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("words", 1));
        var config = new ProducerConfig
        {
            BootstrapServers = broker.BootstrapServers,
            TransactionalId = "t",
            TopicMetadataPropagationMaxMs = 0,
        };
        using var producer = new ProducerBuilder<Null, string>(config).Build();
        producer.InitTransactions(CallTimeout);
        producer.BeginTransaction();
        producer.Produce("missing", new() { Value = "a" });
        Assert.Throws<KafkaTxnRequiresAbortException>(producer.CommitTransaction);
        producer.AbortTransaction();

        producer.BeginTransaction();
        var persisted = 0;
        for (var i = 0; i < 2000; i++)
            producer.Produce("words", new() { Value = "b" }, report => persisted += report.Status == PersistenceStatus.Persisted ? 1 : 0);
        producer.CommitTransaction();
        Assert.Equal(2000, persisted);
    }

    [Fact]
    public async Task AddBrokers_lets_a_producer_without_a_reachable_bootstrap_server_deliver()
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("words", 1));
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig()).SetLogHandler((_, _) => { }).Build();
        var delivery = producer.ProduceAsync("words", new() { Value = "a" });
        Assert.Equal(1, producer.AddBrokers(broker.BootstrapServers));
        Assert.Equal(PersistenceStatus.Persisted, (await delivery).Status);
    }

    [Fact]
    public async Task AllBrokersDown_is_raised_only_when_every_known_broker_is_down()
    {
        await using var cluster = await TestCluster.StartAsync(new TestClusterOptions { Topics = new Dictionary<string, int> { ["words"] = 6 } });
        var errors = Channel.CreateUnbounded<Error>();
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = cluster.BootstrapServers.Split(',')[0] })
            .SetErrorHandler((_, error) => errors.Writer.TryWrite(error))
            .SetLogHandler((_, _) => { })
            .Build();
        Task WriteAsync() => Task.WhenAll(Enumerable.Range(0, 6).Select(index => producer.ProduceAsync(new TopicPartition("words", index), new())));
        await WriteAsync();
        cluster.Kill(3);
        await WriteAsync();
        while (errors.Reader.TryRead(out var error))
            Assert.Equal(ErrorCode.Local_Transport, error.Code);
        cluster.Kill(1);
        cluster.Kill(2);
        producer.Produce("words", new());
        // The client rebootstraps, possibly before a connection to each broker has failed. From then on, only its one bootstrap server counts.
        Assert.True(
            await errors
                .Reader.ReadAllAsync(TestContext.Current.CancellationToken)
                .AnyAsync(error => error is { Code: ErrorCode.Local_AllBrokersDown, Reason: "1/1 brokers are down" })
        );
    }

    [Theory]
    [InlineData("plugin.library.paths", "monitoring-interceptor")]
    [InlineData("enable.ssl.certificate.verification", "false")]
    [InlineData("sasl.oauthbearer.metadata.authentication.type", "azure_imds")]
    public void Unsupported_property_is_rejected_with_an_error_that_names_it(string name, string value)
    {
        var error = Assert.Throws<ArgumentException>(() => new ProducerBuilder<Null, string>([KeyValuePair.Create(name, value)]).Build());
        Assert.Contains(name, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Ignored_property_is_logged()
    {
        var logged = new List<string>();
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig
            {
                BootstrapServers = "localhost:1",
                SocketKeepaliveEnable = false,
                LingerMs = 1,
            }
        ).SetLogHandler((_, message) => logged.Add(message.Message)).Build();
        Assert.Equal("Configuration properties without effect: socket.keepalive.enable", Assert.Single(logged));
    }
}
