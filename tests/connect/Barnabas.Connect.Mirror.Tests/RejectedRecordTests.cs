using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Source;
using Barnabas.Connect.Tasks;
using Barnabas.Protocol.Compression;

namespace Barnabas.Connect.Mirror.Tests;

public sealed class RejectedRecordTests
{
    [Theory]
    [InlineData(false, "max.message.bytes", "3000", "100000")]
    [LongScenarioData(true, "max.message.bytes", "3000", "100000")]
    [LongScenarioData(false, "cleanup.policy", "compact", "delete")]
    [InlineData(true, "cleanup.policy", "compact", "delete")]
    public async Task A_rejected_record_pauses_only_its_partition_and_nothing_is_repeated(bool exactlyOnce, string key, string strict, string lenient)
    {
        await using var flow = await TestFlow.CreateAsync(exactlyOnce);
        await flow.CreateTopicAsync("documents");
        await flow.CreateTopicAsync("orders");
        string[] documents = [.. TestFlow.Numbers(0, 5), new string('x', 5000), .. TestFlow.Numbers(5, 5)];
        await using (var producer = flow.CreateProducer())
            await Task.WhenAll(documents.Select(value => producer.ProduceAsync(new("documents", value.Length > 9 ? null : [1], TestFlow.Bytes(value)))));
        await flow.ProduceAsync("orders", TestFlow.Numbers(0, 50));
        await flow.Worker.CreateTopicAsync("a.documents", 1);
        await SetAsync(strict);
        await flow.StartAsync(("config.properties.exclude", key));

        await flow.Worker.WaitUntilAsync("the record is named", () => flow.Worker.Log.Contains("Failed to write the record at offset 5 of documents-0"));
        await flow.ProduceAsync("orders", TestFlow.Numbers(50, 50));
        Assert.Equal(TestFlow.Numbers(0, 100), await flow.Worker.ReadValuesAsync("a.orders", 100));
        Assert.Equal(documents[..5], await flow.Worker.ReadValuesAsync("a.documents", 5));
        Assert.Equal(RunState.Running, flow.Worker.Status!.Tasks[0].State);
        // A restart must find the offset before the rejected record.
        await flow.StartAsync(("offset.lag.max", "1"));

        await SetAsync(lenient);
        await flow.ProduceAsync("orders", ["last"]);
        Assert.Equal(documents, await flow.Worker.ReadValuesAsync("a.documents", documents.Length));
        Assert.Equal("last", (await flow.Worker.ReadValuesAsync("a.orders", 101))[^1]);
        Assert.DoesNotContain("Another producer", flow.Worker.Log);

        async Task SetAsync(string value) =>
            (
                await flow.Target.IncrementalAlterConfigsAsync(
                    new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>>
                    {
                        [new(ConfigResourceType.Topic, "a.documents")] = [new(key, AlterConfigOperation.Set, value)],
                    }
                )
            ).ThrowIfAnyFailed();
    }

    [Fact]
    public async Task A_record_that_only_the_sources_broker_default_allows_arrives()
    {
        await using var flow = await TestFlow.CreateAsync(exactlyOnce: false, ("message.max.bytes", "4000000"));
        await flow.CreateTopicAsync("orders");
        string[] values = ["small", new string('x', 2_000_000), "after"];
        await flow.ProduceAsync("orders", values);
        await flow.StartAsync();

        Assert.Equal(values, await flow.Worker.ReadValuesAsync("a.orders", 3));
    }

    [Theory]
    [InlineData(CompressionType.Zstd, "true")]
    [LongScenarioData(CompressionType.Gzip, "false")]
    public async Task A_compressed_record_above_the_producers_buffer_arrives_compressed(CompressionType codec, string forwards)
    {
        await using var flow = await TestFlow.CreateAsync();
        await flow.CreateTopicAsync("orders");
        var options = new ProducerOptions
        {
            BootstrapServers = [flow.Config["source.cluster.bootstrap.servers"]],
            Compression = codec,
            MaxRequestSizeBytes = 9_000_000,
        };
        string[] values = ["small", new string('x', 8_000_000)];
        await using (var producer = new Producer<string?, string?>(options))
            await Task.WhenAll(values.Select(value => producer.ProduceAsync(new("orders", null, value))));

        // The target's limit of 1 MiB accepts the record only if it is compressed.
        await flow.StartAsync((MirrorKeys.ForwardsBatches, forwards), ("producer.override.buffer.memory", "4000000"));

        Assert.Equal(values, await flow.Worker.ReadValuesAsync("a.orders", 2));
    }

    [Fact]
    public void The_search_names_any_one_record_after_a_logarithmic_number_of_rejections()
    {
        foreach (var cause in (long[])[0, 1, 499, 998, 999])
        {
            var (search, next, rejections) = (new RejectionSearch(), 0L, 0);
            while (Math.Min(1000, next + (search.ProbeRecords ?? 1000)) is var end)
            {
                if (end <= cause)
                    search.OnAccepted(next = end, wasCause: false);
                else if (++rejections > 12 || search.OnRejected(next, end, isCause: false))
                    break;
            }
            Assert.Equal((cause, true), (next, rejections <= 12));
        }
    }
}
