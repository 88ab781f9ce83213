using System.Globalization;
using Barnabas.Client.Serialization;
using Barnabas.Streams.Processing;
using Barnabas.Streams.State;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>The life cycle of processors, and which of their failures reach the handler and the dead-letter topic.</summary>
public sealed class ProcessorContractTests
{
    private static readonly SimulationOptions TwoPartitions = Simulated.OneNode with
    {
        Topics = new Dictionary<string, int> { ["in"] = 2, ["out"] = 1 },
    };

    private static readonly StreamsOptions Continuing = new()
    {
        ApplicationId = "app",
        BootstrapServers = [],
        DeadLetterTopic = "dead",
        OnFailedRecord = (_, _) => FailureResponse.Continue,
    };

    private readonly StreamsBuilder _builder = new();

    private KStream<string, string> Input => _builder.Stream<string, string>("in");

    [Fact]
    public void Forward_outside_of_Process_throws_and_fails_the_task()
    {
        var processor = new Copier();
        Input.Process(() => processor).To("out");
        using var driver = new TopologyTestDriver(_builder.Build(), Continuing);
        Assert.Throws<InvalidOperationException>(() => processor.Context.Forward(new("key", "value", 0)));
        Assert.Throws<InvalidOperationException>(() => driver.AdvanceWallClockTime(TimeSpan.FromSeconds(1)));
        Assert.Empty(driver.ProducedTopicNames);
    }

    [Fact]
    public Task One_processor_for_two_tasks_is_rejected() => Simulation.RunAsync(1, TwoPartitions, async world =>
        {
            var singleton = new Copier();
            Input.Process(() => singleton);
            await using var streams = await world.StartAsync(_builder);
            Assert.Contains("singleton", (await Assert.ThrowsAsync<TopologyException>(() => streams.Completion)).Message, StringComparison.Ordinal);
        });

    [Fact]
    public Task Processors_closed_by_a_rebalance_are_replaced_with_new_instances() => Simulation.RunAsync(1, TwoPartitions, async world =>
        {
            Input.Process(() => new Copier()).To("out");
            await using var first = await world.StartAsync(_builder);
            Assert.True(await world.WaitUntilAsync(() => first.State == KafkaStreamsState.Running, TimeSpan.FromMinutes(1)));
            await using var second = await world.StartAsync(_builder);
            Assert.True(await world.WaitUntilAsync(() => second.State == KafkaStreamsState.Running, TimeSpan.FromMinutes(1)));
            await world.ProduceAsync(Enumerable.Range(0, 20).Select(number => ($"{number}", "x")));
            await world.ReadUntilAsync<string>(read => read.Count == 20);
            Assert.Equal(KafkaStreamsState.Running, first.State);
        });

    [Fact]
    public void A_punctuator_exception_goes_to_the_failure_handler_and_the_punctuator_stays_scheduled()
    {
        Input.Process(() => new Copier(_ => throw new FormatException()));
        using var driver = new TopologyTestDriver(_builder.Build(), Continuing);
        driver.AdvanceWallClockTime(TimeSpan.FromSeconds(1));
        driver.AdvanceWallClockTime(TimeSpan.FromSeconds(1));
        Assert.Equal(2, driver.CreateOutputTopic<string, string>("dead").QueueSize);
    }

    [Fact]
    public void A_StateStoreException_bypasses_the_failure_handler()
    {
        Input.ForEach(Fail);
        using var driver = new TopologyTestDriver(_builder.Build(), Continuing);
        Assert.Throws<IOException>(() => driver.CreateInputTopic<string, string>("in").PipeInput("key", "value"));

        static void Fail(string key, string value) => throw new IOException("Lookup failed.", new StateStoreException("Corrupt file."));
    }

    [Fact]
    public void A_failure_downstream_of_a_cache_dead_letters_the_original_source_record()
    {
        Input
            .MapValues(value => value + "!")
            .GroupByKey()
            .Reduce((_, last) => last)
            .ToStream()
            .MapValues(value => int.Parse(value, CultureInfo.InvariantCulture));
        using var driver = new TopologyTestDriver(_builder.Build(), Continuing);
        driver.CreateInputTopic<string, string>("in").PipeInput("key", "oops");
        Assert.Equal(("key", "oops"), driver.CreateOutputTopic<string, string>("dead").ReadKeyValue());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_oversized_dead_letter_is_written_without_its_value(bool isSourceOversized) => Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            Input.MapValues(value => isSourceOversized ? throw new FormatException(value) : value + value).To("unused");
            await world.ProduceAsync([("key", new string('x', isSourceOversized ? 90_000 : 60_000))]);
            await using var streams = await world.StartAsync(_builder, options =>
                TestBed.With(("producer.max.request.size", "100000"))(options) with
                {
                    DeadLetterTopic = "out",
                    OnFailedRecord = Continuing.OnFailedRecord,
                }
            );
            Assert.Equal(("key", null), Assert.Single(await world.ReadUntilAsync<string?>(read => read.Count > 0)));
        });

    [Fact]
    public void A_foreign_key_join_gives_serdes_topic_names_with_the_application_id()
    {
        var names = new TopicNames();
        var serde = new Serde<string>(names, Serdes.For<string>().Deserializer);
        var consumed = new Consumed<string, string> { Keys = serde, Values = serde };
        _builder.Table("in", consumed).Join(_builder.Table("other", consumed), value => value, (one, other) => one + other, name: "fk");
        using var driver = new TopologyTestDriver(_builder.Build(), Continuing);
        driver.CreateInputTopic<string, string>("in").PipeInput("key", "value");
        Assert.Equal(
            ["app-fk-subscription-registration-topic-fk", "app-fk-subscription-registration-topic-pk", "app-fk-subscription-registration-topic-vh"],
            names.Seen.Where(topic => topic.Contains("-topic-", StringComparison.Ordinal))
        );
    }

    private sealed class TopicNames : ISerializer<string>
    {
        public SortedSet<string> Seen { get; } = new(StringComparer.Ordinal);

        public bool Serialize(string data, System.Buffers.IBufferWriter<byte> output, SerializationContext context)
        {
            Seen.Add(context.Topic);
            return Serializers.Utf8.Serialize(data, output, context);
        }
    }

    private sealed class Copier(Action<long>? punctuate = null) : IProcessor<string, string, string, string>
    {
        private bool _isClosed;

        public IProcessorContext<string, string> Context { get; private set; } = null!;

        public void Open(IProcessorContext<string, string> context)
        {
            Context = context;
            if (punctuate is not null)
                context.Schedule(TimeSpan.FromSeconds(1), PunctuationType.WallClockTime, punctuate);
        }

        public void Process(in Record<string, string> record)
        {
            Assert.False(_isClosed);
            Context.Forward(record);
        }

        public void Close() => _isClosed = true;
    }
}
