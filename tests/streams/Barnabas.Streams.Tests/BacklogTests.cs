using System.Globalization;
using Barnabas.Client.Producer;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>A backlog in several partitions gives the results of live traffic, and every record that it loses is reported.</summary>
public sealed class BacklogTests
{
    private const int Readings = 5_000;
    private const int Devices = 7;

    private static readonly TimeWindows Minutes = TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMinutes(1));

    private static readonly SimulationOptions Cluster = Simulated.OneNode with
    {
        Topics = new Dictionary<string, int>
        {
            ["in"] = 4,
            ["other"] = 4,
            ["out"] = 1,
        },
    };

    private readonly StreamsBuilder _builder = new();
    private readonly Dictionary<Windowed<string>, long> _counts = [];

    private KStream<string, string> Input => _builder.Stream<string, string>("in");

    [Theory]
    [InlineData(1, 1, ProcessingGuarantee.AtLeastOnce, false)]
    [InlineData(2, 3, ProcessingGuarantee.AtLeastOnce, false)]
    [InlineData(3, 2, ProcessingGuarantee.AtLeastOnce, true)]
    [InlineData(4, 1, ProcessingGuarantee.ExactlyOnceV2, true)]
    public Task Windows_behind_a_repartition_count_the_whole_backlog(int seed, int threads, ProcessingGuarantee guarantee, bool repartitionsTwice) =>
        Simulation.RunAsync(seed, Cluster, async world =>
        {
            await FillAsync(world, seed);
            Count(repartitionsTwice ? Input.Repartition() : Input);
            await using var streams = await world.StartAsync(_builder, options => options with { ThreadCount = threads, ProcessingGuarantee = guarantee });
            await world.WaitUntilAsync(() => _counts.Values.Sum() == Readings, TimeSpan.FromSeconds(70));
            Assert.Equal(Readings, _counts.Values.Sum());
            Assert.Empty(streams.Dropped.DescribeRecent());
        });

    [Fact]
    public Task A_table_before_the_repartition_keeps_the_backlog_in_order() => Simulation.RunAsync(1, Cluster, async world =>
        {
            await FillAsync(world, 1);
            Count(_builder.Table<string, string>("in", materialized: new() { Name = "rows" }).ToStream());
            await using var streams = await world.StartAsync(_builder);
            await world.WaitUntilAsync(() => _counts.Values.Sum() == Readings, TimeSpan.FromSeconds(70));
            Assert.Equal(Readings, _counts.Values.Sum());
            Assert.Empty(streams.Dropped.DescribeRecent());
        });

    [Fact]
    public Task Several_instances_count_the_whole_backlog() => Simulation.RunAsync(1, Cluster, async world =>
        {
            Count(Input);
            await using var first = await world.StartAsync(_builder);
            await using var second = await world.StartAsync(_builder);
            await Task.Delay(TimeSpan.FromSeconds(20), world.Time);
            first.Pause();
            second.Pause();
            await FillAsync(world, 1);
            // The first instance runs ahead, as it does if the other one is slow or has failed.
            first.Resume();
            await Task.Delay(TimeSpan.FromSeconds(10), world.Time);
            second.Resume();
            await world.WaitUntilAsync(() => _counts.Values.Sum() == Readings, TimeSpan.FromSeconds(70));
            Assert.Equal(Readings, _counts.Values.Sum());
            Assert.Empty(first.Dropped.DescribeRecent().Concat(second.Dropped.DescribeRecent()));
        });

    [Theory]
    [InlineData(1, ProcessingGuarantee.AtLeastOnce)]
    [InlineData(2, ProcessingGuarantee.ExactlyOnceV2)]
    public Task A_join_does_not_run_ahead_of_its_repartitioned_side(int seed, ProcessingGuarantee guarantee) =>
        Simulation.RunAsync(seed, Cluster, async world =>
        {
            await FillAsync(world, seed, withPartners: true);
            var joined = 0;
            Input
                .SelectKey((key, _) => key)
                .Join(_builder.Stream<string, string>("other"), (one, _) => one, JoinWindows.OfTimeDifferenceAndGrace(TimeSpan.FromSeconds(1), TimeSpan.Zero))
                .ForEach((_, _) => joined++);
            await using var streams = await world.StartAsync(_builder, options => options with { ThreadCount = 2, ProcessingGuarantee = guarantee });
            await world.WaitUntilAsync(() => joined == Readings, TimeSpan.FromSeconds(70));
            Assert.Equal(Readings, joined);
            Assert.Empty(streams.Dropped.DescribeRecent());
        });

    [Fact]
    public Task Without_ordering_each_record_is_counted_or_reported() => Simulation.RunAsync(1, Cluster, async world =>
        {
            await FillAsync(world, 1);
            Count(Input);
            await using var streams = await world.StartAsync(_builder, options => options with { MaxTaskIdle = null, DeadLetterTopic = "out" });
            var letters = await world.ReadUntilAsync<string>(read => read.Count + _counts.Values.Sum() >= Readings);
            TestContext.Current.TestOutputHelper!.WriteLine($"Counted {_counts.Values.Sum()} and dropped {letters.Count}.");
            Assert.Equal(Readings, letters.Count + _counts.Values.Sum());
            Assert.Contains($"dropped {letters.Count} records", Assert.Single(streams.Dropped.DescribeRecent()), StringComparison.Ordinal);
            await streams.DisposeAsync();
            await Task.Delay(TimeSpan.FromMinutes(5), world.Time);
            Assert.Empty(streams.Dropped.DescribeRecent());
        });

    // One reading per second, in random partitions. The last partition stays empty.
    private static async Task FillAsync(Simulation world, int seed, bool withPartners = false)
    {
        var (random, start) = (new Random(seed), world.Time.GetUtcNow().AddSeconds(-Readings).ToUnixTimeMilliseconds());
        await using var producer = new Producer<string, string>(new() { BootstrapServers = [world.BootstrapServers] }, environment: world.Environment);
        for (var number = 0; number < Readings; number++)
        {
            var (key, time) = (number.ToString(CultureInfo.InvariantCulture), start + 1_000L * number);
            await producer.EnqueueAsync(new("in", key, $"device {random.Next(Devices)}") { Partition = random.Next(3), Timestamp = time });
            if (withPartners)
                await producer.EnqueueAsync(new("other", key, "partner") { Timestamp = time });
        }
        await producer.FlushAsync();
    }

    private void Count(KStream<string, string> readings) =>
        readings
            .GroupBy((_, device) => device)
            .WindowedBy(Minutes)
            .Count(new() { IsCached = false })
            .ToStream()
            .ForEach((window, count) => _counts[window] = count);
}
