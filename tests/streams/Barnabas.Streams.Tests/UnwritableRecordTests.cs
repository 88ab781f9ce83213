using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Streams.Running;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>Output that a broker rejects, or whose topic is invalid or missing, goes to the failure handler.</summary>
public sealed class UnwritableRecordTests
{
    private static readonly SimulationOptions Cluster = Simulated.OneNode with
    {
        Properties = new Dictionary<string, string>(Simulated.OneNode.Properties) { ["auto.create.topics.enable"] = "false" },
    };

    [Theory]
    [InlineData(ProcessingGuarantee.AtLeastOnce)]
    [InlineData(ProcessingGuarantee.ExactlyOnceV2)]
    public Task FailureResponse_Continue_skips_only_the_records_that_cannot_be_produced(ProcessingGuarantee guarantee) =>
        Simulation.RunAsync(1, Cluster, async world =>
        {
            await CreateTopicsAsync(world);
            string[] values = ["1", "large", "2", "keyless", "3", "to New York", "to ", "4", "to nowhere", "to nowhere", "5"];
            await world.ProduceAsync(values.Select(value => ("key", value)));
            var builder = new StreamsBuilder();
            builder
                .Stream<string, string>("in")
                .Map((key, value) => (value == "keyless" ? null : key, value == "large" ? new string('x', 5_000) : value))
                .To((_, value) => value.StartsWith("to ", StringComparison.Ordinal) ? value[3..] : "strict");
            // One stream of both results, because the simulation's reader follows one topic.
            builder.Stream<string?, string?>("strict").To("out");
            builder.Stream<string?, string?>("dead").MapValues(value => $"dead {value}").To("out");
            await using var streams = await world.StartAsync(builder, options => Skipping(options, guarantee) with { DeadLetterTopic = "dead" });

            var read = await world.ReadUntilAsync<string>(read => read.Count >= values.Length);
            Assert.Equal(
                ["1", "2", "3", "4", "5", "dead ", "dead keyless", "dead to ", "dead to New York", "dead to nowhere", "dead to nowhere"],
                read.Select(record => record.Value).Order(StringComparer.Ordinal)
            );
        });

    [Fact]
    public void A_missing_topic_is_looked_up_again_after_one_second()
    {
        var unwritable = new UnwritableRecords();
        unwritable.SetMissing("topic", isMissing: true, TimeSpan.FromSeconds(5));
        Assert.True(unwritable.WasJustMissing("topic", TimeSpan.FromMilliseconds(5_999)));
        Assert.False(unwritable.WasJustMissing("other", TimeSpan.FromSeconds(5)));
        Assert.False(unwritable.WasJustMissing("topic", TimeSpan.FromSeconds(6)));
        Assert.True(unwritable.WasMissing("topic"));
    }

    [Fact]
    public Task A_rejected_output_record_cannot_be_skipped_if_its_content_changes_on_every_retry() => Simulation.RunAsync(1, Cluster, async world =>
        {
            await CreateTopicsAsync(world);
            await world.ProduceAsync([("key", "value")]);
            var (builder, size) = (new StreamsBuilder(), 5_000);
            builder.Stream<string, string>("in").MapValues(_ => new string('x', size++)).To("strict");
            await using var streams = await world.StartAsync(builder, options =>
                Skipping(options, ProcessingGuarantee.ExactlyOnceV2) with
                {
                    TaskTimeout = TimeSpan.FromSeconds(5),
                }
            );
            Assert.Contains("strict rejected a record", (await Assert.ThrowsAsync<KafkaException>(() => streams.Completion)).Message, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_transaction_timeout_error_includes_the_timeout_setting_and_its_value() => Simulation.RunAsync(1, Cluster, async world =>
        {
            var builder = new StreamsBuilder();
            var input = builder.Stream<string, string>("in");
            input.To("out");
            input.ForEachAsync((_, _, token) => Task.Delay(TimeSpan.FromSeconds(15), world.Time, token));
            await world.ProduceAsync([("key", "value")]);
            await using var streams = await world.StartAsync(builder, options =>
                options with
                {
                    ProcessingGuarantee = ProcessingGuarantee.ExactlyOnceV2,
                    TaskTimeout = TimeSpan.FromSeconds(20),
                }
            );
            var error = await Assert.ThrowsAsync<KafkaException>(() => streams.Completion);
            Assert.Contains("transaction.timeout.ms (10000 ms)", error.Message, StringComparison.Ordinal);
        });

    private static StreamsOptions Skipping(StreamsOptions options, ProcessingGuarantee guarantee) =>
        options with
        {
            ProcessingGuarantee = guarantee,
            OnFailedRecord = (_, _) => FailureResponse.Continue,
        };

    private static async Task CreateTopicsAsync(Simulation world)
    {
        await using var admin = new AdminClient(new() { BootstrapServers = [world.BootstrapServers] }, world.Environment);
        var limits = new Dictionary<string, string?> { ["max.message.bytes"] = "2000", ["cleanup.policy"] = "compact" };
        var created = await admin.CreateTopicsAsync([
            new NewTopic
            {
                Name = "strict",
                PartitionCount = 1,
                Configs = limits,
            },
            new NewTopic { Name = "dead", PartitionCount = 1 },
        ]);
        Assert.All(created.Values, outcome => Assert.Null(outcome.Error));
    }
}
