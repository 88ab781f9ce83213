using System.Text.Json.Nodes;
using Barnabas.Connect.Data;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

public sealed class ParquetTests : IDisposable
{
    private readonly Datasets _datasets = new();

    public void Dispose() => _datasets.Dispose();

    // The columns differ in cardinality and run length, so that they cover dictionaries, the fallback to plain encoding, and several pages.
    [Fact]
    public async Task Pyarrow_reads_back_random_records()
    {
        var random = new Random(TestSeeds.First);
        var rows = Enumerable
            .Range(0, 30_000)
            .Select(n => new JsonObject
            {
                ["constant"] = "c",
                ["runs"] = n / 1000 % 3 == 0 ? null : n / 100 + 0.5,
                ["few"] = random.Next(5) == 0 ? null : $"sensor_{random.Next(300)}",
                ["unique"] = Convert.ToHexString(random.GetItems<byte>([1, 77, 130, 255], 40)),
                ["flag"] = random.Next(2) == 0,
                ["nested"] = new JsonArray([.. Enumerable.Range(0, n == 0 ? 1 : random.Next(3)).Select(_ => new JsonObject { ["x"] = random.Next(9) + 0.5 })]),
            })
            .ToList();
        var task = await StartAsync("format.class=ParquetFormat");
        await task.PutJsonAsync([.. rows.Select(row => row.ToJsonString())]);
        await task.PutAsync();
        await task.CloseAsync();

        var read = (await _datasets.ReadAsync("topics/t/partition=0"))[0];
        Assert.Equal(rows.Count, read.Count);
        Assert.All(rows.Zip(read), pair =>
            Assert.True(JsonNode.DeepEquals(pair.First, pair.Second), $"Seed {TestSeeds.First}: {pair.First} became {pair.Second}")
        );
    }

    [Theory]
    [InlineData(false, "\"1970-01-01 00:00:01.000002+00:00\"")]
    [InlineData(true, "1000002")]
    public async Task Microseconds_are_a_timestamp_unless_the_dataset_already_has_integers(bool isExisting, string expected)
    {
        if (isExisting)
        {
            var first = await StartAsync("format.class=ParquetFormat", "flush.size=1", "name=first");
            await first.PutAsync(first.Record(5, Row(Schema.Int64)));
            await first.CloseAsync();
            Directory.Delete(Path.Join(_datasets.Root, "topics/_barnabas"), recursive: true);
        }

        var task = await StartAsync("format.class=ParquetFormat", "flush.size=1");
        await task.PutValuesAsync([Row(SchemaBuilder.OfType(SchemaType.Int64).Parameter("logicalType", "timestamp-micros").Build())]);
        await task.CloseAsync();
        Assert.All((await _datasets.ReadAsync("topics/t"))[0], row => Datasets.AssertJson(expected, row!["at"]));

        static Struct Row(Schema time) => new Struct(SchemaBuilder.Struct().Field("at", time).Build()).Put("at", 1_000_002L);
    }

    [Theory]
    [InlineData("Time", 86_400_000L, true)]
    [InlineData("MicroTime", 86_400_000_000L, true)]
    [InlineData("NanoTime", 86_400_000_000_000L, true)]
    [InlineData("MicroTime", 86_400_000_000L, false)]
    public async Task A_time_outside_a_day_is_rejected_unless_times_are_integers(string type, long day, bool hasTimeTypes)
    {
        var time = SchemaBuilder.OfType(type == "Time" ? SchemaType.Int32 : SchemaType.Int64).Named("io.debezium.time." + type).Build();
        var schema = SchemaBuilder.Struct().Field("at", time).Build();
        string[] settings = [$"store.url={_datasets.Url}", "format.class=ParquetFormat", $"parquet.all.time.types={hasTimeTypes}"];
        var task = await TaskDriver.StartAsync(null, settings, isTolerant: true);
        long[] counts = [0, day - 1, day, -1, 4 * day];
        await task.PutValuesAsync([.. counts.Select(count => new Struct(schema).Put("at", type == "Time" ? (int)count : (object)count))]);
        await task.CloseAsync();
        Assert.Equal(hasTimeTypes ? 3 : 0, task.DeadLetters.Count);
        Assert.All(task.DeadLetters, letter => Assert.Contains("parquet.all.time.types=false", letter, StringComparison.Ordinal));
    }

    private Task<TaskDriver> StartAsync(params string[] settings) => TaskDriver.StartAsync(null, [$"store.url={_datasets.Url}", .. settings]);
}
