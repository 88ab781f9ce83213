using System.Globalization;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>Error handling and error reporting of an application.</summary>
public sealed class FailureTests
{
    private static readonly SimulationOptions NoFaults = new()
    {
        HasFaults = false,
        Nodes = 1,
        Topics = new Dictionary<string, int> { ["in"] = 1, ["out"] = 1 },
    };

    [Fact]
    public async Task A_record_that_fails_the_application_is_also_sent_to_the_dead_letter_topic()
    {
        await using var cluster = await TestBed.StartAsync(("numbers", 1), ("failed", 1));
        await cluster.WriteAsync("numbers", (null, "two"));
        await using var streams = await cluster.RunAsync("stops", Parse, options => options with { DeadLetterTopic = "failed" });
        await Assert.ThrowsAsync<FormatException>(() => streams.Completion);
        Assert.Equal(KafkaStreamsState.Error, streams.State);
        var letter = Assert.Single(await cluster.ReadAsync<string?, string>("failed", 1));
        Assert.Equal((null, "two"), (letter.Key, letter.Value));
    }

    [Theory]
    [InlineData(ProcessingGuarantee.AtLeastOnce, "1000000")]
    [InlineData(ProcessingGuarantee.AtLeastOnce, "5000000")]
    [InlineData(ProcessingGuarantee.ExactlyOnceV2, "1000000")]
    public async Task A_result_that_is_too_large_for_producer_or_broker_can_be_skipped(ProcessingGuarantee guarantee, string maxRequestSize)
    {
        await using var cluster = await TestBed.StartAsync(("in", 1), ("out", 1));
        await cluster.WriteAsync("in", ("a", "large"), ("b", "small"));
        var failed = new TaskCompletionSource<FailedRecord>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var streams = await cluster.RunAsync(
            "large",
            builder => builder.Stream<string, string>("in").MapValues(value => value == "large" ? new string('x', 2_000_000) : value).To("out"),
            options =>
                TestBed.With(("producer.max.request.size", maxRequestSize))(options) with
                {
                    ProcessingGuarantee = guarantee,
                    OnFailedRecord = (record, _) => failed.TrySetResult(record) ? FailureResponse.Continue : FailureResponse.Fail,
                }
        );
        await cluster.ReadUntilAsync("out", ("b", "small"));
        Assert.Equal((FailureStage.Production, "out"), ((await failed.Task).Stage, (await failed.Task).Origin.Topic));
    }

    [Theory]
    [LongScenarioData(StreamsGroupProtocol.Streams)]
    [InlineData(StreamsGroupProtocol.Classic)]
    public async Task ShutdownApplication_stops_all_instances(StreamsGroupProtocol protocol)
    {
        await using var cluster = await TestBed.StartAsync(("numbers", 1));
        await using var failing = await cluster.RunAsync("all-stop", Parse, Configure);
        await TestBed.WaitUntilRunningAsync(failing);
        await using var other = await cluster.RunAsync("all-stop", builder => builder.Stream<string?, string>("numbers").ForEach((_, _) => { }), Configure);
        await TestBed.WaitUntilRunningAsync(failing, other);
        await cluster.WriteAsync("numbers", (null, "two"));
        await Assert.ThrowsAsync<FormatException>(() => failing.Completion);
        await Assert.ThrowsAsync<ApplicationShutdownException>(() => other.Completion);

        StreamsOptions Configure(StreamsOptions options) =>
            options with
            {
                GroupProtocol = protocol,
                OnUncaughtException = _ => UncaughtExceptionResponse.ShutdownApplication,
            };
    }

    [Fact]
    public async Task A_global_table_that_cannot_read_a_record_stops_its_application()
    {
        await using var cluster = await TestBed.StartAsync(("rates", 1));
        await using var streams = await cluster.RunAsync("global", builder => builder.GlobalTable<string, long>("rates"));
        await TestBed.WaitUntilRunningAsync(streams);
        await cluster.WriteAsync("rates", ("won", "no number"));
        await Assert.ThrowsAsync<SerializationException>(() => streams.Completion);
    }

    [Fact]
    public async Task StartAsync_reports_topics_that_are_missing_or_not_copartitioned()
    {
        await using var cluster = await TestBed.StartAsync(("orders", 2), ("prices", 3));
        var missing = await Assert.ThrowsAsync<KafkaException>(() => cluster.RunAsync("missing", Parse));
        Assert.Equal("Source topics numbers are missing: create them first.", missing.Message);
        var uneven = await Assert.ThrowsAsync<TopologyException>(() =>
            cluster.RunAsync("uneven", builder =>
                builder.Stream<string, string>("orders").Join(builder.Table<string, string>("prices"), (order, price) => order + price)
            )
        );
        Assert.Contains("orders has 2, prices has 3", uneven.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(4, KafkaStreamsState.Running)]
    [InlineData(20, KafkaStreamsState.Error)]
    public Task An_application_survives_an_outage_shorter_than_the_task_timeout(int minutes, KafkaStreamsState expected) =>
        Simulation.RunAsync(1, NoFaults, async world =>
        {
            await using var streams = await StartAndKillTheNodeAsync(world);
            await Task.Delay(TimeSpan.FromMinutes(minutes), world.Time);
            await world.Cluster.RestartAsync(1);
            await Task.Delay(TimeSpan.FromMinutes(2), world.Time);
            Assert.Equal(expected, streams.State);
        });

    [Fact]
    public Task DisposeAsync_completes_in_bounded_time_if_the_cluster_is_unreachable() => Simulation.RunAsync(1, NoFaults, async world =>
        {
            var streams = await StartAndKillTheNodeAsync(world);
            var began = world.Time.GetTimestamp();
            await streams.DisposeAsync();
            Assert.InRange(world.Time.GetElapsedTime(began).TotalSeconds, 30, 70);
            Assert.Equal(KafkaStreamsState.NotRunning, streams.State);
        });

    // Leaves one record processed but not committed.
    private static async Task<KafkaStreams> StartAndKillTheNodeAsync(Simulation world)
    {
        var (builder, hasProcessed) = (new StreamsBuilder(), false);
        builder.Stream<string, string>("in").Peek((_, _) => hasProcessed = true).To("out");
        var options = new StreamsOptions
        {
            ApplicationId = "outage",
            BootstrapServers = [world.BootstrapServers],
            ProcessingGuarantee = ProcessingGuarantee.ExactlyOnceV2,
            CommitInterval = TimeSpan.FromSeconds(9),
        };
        await using (var producer = new Producer<string, string>(new() { BootstrapServers = options.BootstrapServers }, environment: world.Environment))
            await producer.ProduceAsync(new("in", "a", "1"));
        var streams = new KafkaStreams(builder.Build(), options, world.Environment);
        await streams.StartAsync();
        Assert.True(await world.WaitUntilAsync(() => hasProcessed, TimeSpan.FromMinutes(1)));
        world.Cluster.Kill(1);
        return streams;
    }

    private static void Parse(StreamsBuilder builder) =>
        builder.Stream<string?, string>("numbers").ForEach((_, text) => int.Parse(text, CultureInfo.InvariantCulture));
}
