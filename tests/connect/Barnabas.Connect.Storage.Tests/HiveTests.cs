using Barnabas.Connect.Storage.Hive;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>Checks the S3 sink's calls against a stub. <see cref="HiveProcessTests"/> uses a real metastore.</summary>
public sealed class HiveTests
{
    [Theory]
    [InlineData("ParquetFormat", false)]
    [InlineData("AvroFormat", true)]
    public async Task The_table_follows_the_committed_files_across_an_outage_and_a_restart(string format, bool isOld)
    {
        await using var metastore = new StubMetastore { IsOld = isOld };
        var store = new SimulatedObjectStore();
        string[] settings = [.. Settings(metastore), $"format.class={format}"];
        var task = await TaskDriver.StartAsync(store, settings);
        await task.PutJsonAsync("""{"Site":"a","t":1.5}""");
        await Wait.UntilAsync(() => !metastore.Partitions.IsEmpty);
        Assert.Equal(
            ("t", "EXTERNAL_TABLE", "s3a://lake/topics/t", "t double"),
            (metastore.Table!.Text(1), metastore.Table.Text(12), metastore.Table.Struct(7)!.Text(2), metastore.Columns)
        );

        metastore.IsDown = true;
        await task.PutJsonAsync("""{"Site":"b/c","t":2}""", """{"Site":"a","t":3,"tags":{"x":["y"]}}""");
        await Wait.UntilAsync(() => task.WaitsFor?.Contains("Hive Metastore", StringComparison.Ordinal) == true);
        Assert.Equal(3, await task.PreCommitAsync());
        await task.CloseAsync();

        metastore.IsDown = false;
        task = await TaskDriver.StartAsync(store, settings);
        task.Position = 3;
        await task.PutAsync();
        await Wait.UntilAsync(() => metastore.Partitions.Count == 2 && metastore.Columns == "t double, tags struct<x:array<string>>");
        Assert.Equal("s3a://lake/topics/t/Site=b%2Fc", metastore.Partitions["b/c"]);
        await task.CloseAsync();
    }

    [Fact]
    public async Task A_table_of_other_data_is_reported_and_left_unchanged()
    {
        await using var metastore = new StubMetastore();
        var first = await TaskDriver.StartAsync(new SimulatedObjectStore(), Settings(metastore));
        await first.PutJsonAsync("""{"Site":"a","t":1}""");
        await Wait.UntilAsync(() => !metastore.Partitions.IsEmpty);
        await first.CloseAsync();

        var second = await TaskDriver.StartAsync(new SimulatedObjectStore(), [.. Settings(metastore), "topics.dir=other"]);
        await second.PutJsonAsync("""{"Site":"b","u":1}""");
        await Wait.UntilAsync(() => second.WaitsFor?.Contains("belongs to other data", StringComparison.Ordinal) == true);
        await second.CloseAsync();
        Assert.Equal(("t double", 1), (metastore.Columns, metastore.Partitions.Count));
    }

    [Theory]
    [InlineData("int", "bigint", "bigint")]
    [InlineData("int", "double", "double")]
    [InlineData("double", "bigint", "double")]
    [InlineData("decimal(10,2)", "decimal(12,1)", "decimal(13,2)")]
    [InlineData("array<struct<a:int>>", "array<struct<b:map<string,int>>>", "array<struct<a:int,b:map<string,int>>>")]
    [InlineData("string", "double", null)]
    public void A_column_is_widened_only_to_a_type_that_covers_both(string declared, string found, string? expected) =>
        Assert.Equal(expected, HiveType.Merge(declared, found));

    [Fact]
    public void An_Avro_table_reads_files_that_lack_a_field_or_have_a_null()
    {
        const string file =
            "{'type':'record','name':'R','fields':[{'name':'a','type':'int','default':1},{'name':'b','type':{'type':'record','name':'B','fields':[{'name':'c','type':'string'}]}}]}";
        const string expected =
            "{'type':'record','name':'R','fields':[{'name':'a','type':['int','null'],'default':1},{'name':'b','type':['null',{'type':'record','name':'B','fields':[{'name':'c','type':['null','string'],'default':null}]}],'default':null}]}";
        var literal = AvroReaderSchema.Merge(null, file.Replace('\'', '"'), ["a", "b"]);
        Assert.Equal(expected.Replace('\'', '"'), literal);
        Assert.True(AvroReaderSchema.IsLenient(literal));
    }

    private static string[] Settings(StubMetastore metastore) =>
        [
            "store.url=",
            "s3.bucket.name=lake",
            "format.class=ParquetFormat",
            "flush.size=1",
            "partitioner.class=FieldPartitioner",
            "partition.field.name=Site",
            "hive.integration=true",
            $"hive.metastore.uris={metastore.Uri}",
        ];
}
