using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>Runs an application that reads <c>in</c> and writes <c>out</c> on a simulated cluster.</summary>
internal static class Simulated
{
    public static SimulationOptions OneNode { get; } =
        new()
        {
            HasFaults = false,
            Nodes = 1,
            Topics = new Dictionary<string, int> { ["in"] = 1, ["out"] = 1 },
            Properties = new Dictionary<string, string> { ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "1000" },
        };

    public static async Task ProduceAsync(this Simulation world, IEnumerable<(string Key, string Value)> records)
    {
        await using var producer = new Producer<string, string>(new() { BootstrapServers = [world.BootstrapServers] }, environment: world.Environment);
        foreach (var (key, value) in records)
            await producer.EnqueueAsync(new("in", key, value));
        await producer.FlushAsync();
    }

    public static async Task<KafkaStreams> StartAsync(this Simulation world, StreamsBuilder builder, Func<StreamsOptions, StreamsOptions>? configure = null)
    {
        var options = new StreamsOptions { ApplicationId = "app", BootstrapServers = [world.BootstrapServers] };
        var streams = new KafkaStreams(builder.Build(), configure?.Invoke(options) ?? options, world.Environment);
        await streams.StartAsync();
        return streams;
    }

    /// <summary>Reads the committed records of <c>out</c> until a condition holds, and fails if that takes five minutes.</summary>
    public static async Task<List<(string Key, TValue Value)>> ReadUntilAsync<TValue>(
        this Simulation world,
        Func<List<(string Key, TValue Value)>, bool> isEnough
    )
    {
        await using var consumer = new Consumer<string, TValue>(
            new()
            {
                BootstrapServers = [world.BootstrapServers],
                AutoOffsetReset = OffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadCommitted,
            },
            environment: world.Environment
        );
        consumer.Assign([new TopicPartition("out", 0)]);
        var read = new List<(string, TValue)>();
        for (var began = world.Time.GetTimestamp(); !isEnough(read); )
        {
            Assert.True(world.Time.GetElapsedTime(began) < TimeSpan.FromMinutes(5), $"Read only {read.Count} records: {string.Join(", ", read.TakeLast(9))}");
            read.AddRange((await consumer.PollAsync(TimeSpan.FromSeconds(1))).Select(record => (record.Key, record.Value)));
        }
        return read;
    }
}
