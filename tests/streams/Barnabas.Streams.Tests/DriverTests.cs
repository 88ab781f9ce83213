using System.Diagnostics.Metrics;
using Barnabas.Client.Serialization;
using Barnabas.Streams.State;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>C#-specific behaviour that the comparisons with Java do not cover.</summary>
public sealed class DriverTests
{
    [Fact]
    public void An_aggregate_may_be_a_tuple()
    {
        var builder = new StreamsBuilder();
        builder
            .Stream<string, int>("in")
            .GroupByKey()
            .Aggregate(() => (Count: 0, Sum: 0), (_, value, all) => (all.Count + 1, all.Sum + value))
            .ToStream()
            .MapValues(all => all.Sum / all.Count)
            .To("out");
        using var driver = new TopologyTestDriver(builder.Build());
        foreach (var value in (int[])[10, 20, 60])
            driver.CreateInputTopic<string, int>("in").PipeInput("a", value);
        Assert.Equal([10, 15, 30], driver.CreateOutputTopic<string, int>("out").ReadRecords().Select(record => record.Value));
    }

    [Fact]
    public void A_cached_value_is_not_affected_by_mutating_the_object_after_Put_or_TryGet()
    {
        var builder = new StreamsBuilder();
        builder.Table<string, List<int>>("in", materialized: new() { Name = "lists" });
        using var driver = new TopologyTestDriver(builder.Build());
        var (store, list) = (driver.KeyValueStore<string, List<int>>("lists"), new List<int> { 1 });
        store.Put("a", list);
        list.Add(2);
        Assert.True(store.TryGet("a", out var got));
        got.Add(3);
        Assert.Equal([1], Assert.Single(store.All()).Value);
    }

    [Fact]
    public void Serdes_set_through_Materialized_or_WithSerdes_apply_to_source_and_repartition_topics()
    {
        var oneByte = Serdes.From<int>(number => [(byte)number], bytes => bytes[0]);
        var builder = new StreamsBuilder();
        var prices = builder.Table<string, int>("prices", materialized: new() { Values = oneByte });
        builder
            .Stream<string, string>("orders")
            .Map((_, item) => (item, 3))
            .WithSerdes(values: oneByte)
            .Join(prices, (count, price) => count * price, "bill")
            .To("out");
        using var driver = new TopologyTestDriver(builder.Build());
        driver.CreateInputTopic<string, byte[]>("prices").PipeInput("tea", [5]);
        driver.CreateInputTopic<string, string>("orders").PipeInput("anna", "tea");
        Assert.Equal([3], driver.CreateOutputTopic<string, byte[]>("test-bill-repartition").ReadRecord().Value);
        Assert.Equal(("tea", 15), driver.CreateOutputTopic<string, int>("out").ReadKeyValue());
    }

    [Fact]
    public void Late_and_null_key_records_are_counted_as_dropped_and_a_missing_timestamp_throws()
    {
        var reasons = new List<object?>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "kafka.streams.dropped.records")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (_, _, tags, _) =>
            {
                if (tags[0].Value is "dropping")
                    reasons.Add(tags[2].Value);
            }
        );
        listener.Start();
        var builder = new StreamsBuilder();
        builder.Stream<string?, string>("in").GroupByKey().WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMinutes(1))).Count();
        using var driver = new TopologyTestDriver(builder.Build(), new() { ApplicationId = "dropping", BootstrapServers = [] });
        var input = driver.CreateInputTopic<string?, string>("in");
        input.PipeInput("a", "in time", DateTimeOffset.UnixEpoch.AddHours(1));
        input.PipeInput("a", "late");
        input.PipeInput(null, "nobody's");
        Assert.Equal(["Late", "NullKeyOrValue"], reasons);
        var error = Assert.Throws<SerializationException>(() => input.PipeInput("a", "timeless", DateTimeOffset.FromUnixTimeMilliseconds(-1)));
        Assert.Contains("in-0@3 has no timestamp", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("..")]
    [InlineData("my store")]
    [InlineData("a/b")]
    public void AddStateStore_rejects_a_name_that_is_invalid_for_a_topic_or_directory(string name) =>
        Assert.Throws<TopologyException>(() => new StreamsBuilder().AddStateStore(Stores.KeyValue<string, string>(name)));
}
