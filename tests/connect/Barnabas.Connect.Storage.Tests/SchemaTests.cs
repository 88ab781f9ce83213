using Barnabas.Connect.Data;
using Barnabas.Connect.Storage.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

public sealed class SchemaTests : IDisposable
{
    private static readonly string[] Formats = ["ParquetFormat", "AvroFormat"];

    private readonly Datasets _datasets = new();
    private readonly MemoryStore _store = new();

    public void Dispose() => _datasets.Dispose();

    [Fact]
    public async Task Inferred_types_agree_across_files_tasks_and_restarts()
    {
        foreach (var format in Formats)
        {
            string[] settings = [$"store.url={_datasets.Url}", $"topics.dir={format}", $"format.class={format}", "flush.size=2"];
            var (first, second) = (await TaskDriver.StartAsync(null, settings), await TaskDriver.StartAsync(null, settings, partition: 1));
            await first.PutJsonAsync("""{"t":24,"late":null,"id":9007199254740993,"s":"a"}""", """{"t":null,"tags":[],"o":{}}""");
            await second.PutJsonAsync("""{"s":7,"t":24.5,"id":1}""", """{"late":1,"o":{"x":[1,2.5,null]}}""");
            var restarted = await TaskDriver.StartAsync(null, settings);
            restarted.Position = 2;
            await restarted.PutJsonAsync("""{"late":1.5,"o":{"y":true}}""", """{"t":25,"tags":[{"a-b":"c"}]}""");
        }

        var read = await _datasets.ReadAsync(Formats.Select(format => $"{format}/t"));
        foreach (var rows in read)
        {
            Assert.Equal([24, null, null, 25, 24.5, null], rows.Select(row => (double?)row!["t"]));
            Assert.Equal([null, null, 1.5, null, null, 1], rows.Select(row => (double?)row!["late"]));
            Assert.Equal([9007199254740993, null, null, null, 1, null], rows.Select(row => (long?)row!["id"]));
            Assert.Equal(["a", null, null, null, "7", null], rows.Select(row => (string?)row!["s"]));
            Datasets.AssertJson("""{"x":null,"y":true}""", rows[2]!["o"]);
            Datasets.AssertJson("[1.0,2.5,null]", rows[5]!["o"]!["x"]);
        }

        Datasets.AssertJson("""[{"a-b":"c"}]""", read[0][3]!["tags"]);
        Datasets.AssertJson("""[{"a_x2Db":"c"}]""", read[1][3]!["tags"]);
    }

    [Fact]
    public async Task Every_type_and_unnamed_nested_structs_are_read_back_across_row_groups_and_spills()
    {
        const int count = 250;
        var text = new string('x', 40_000);
        foreach (var format in Formats)
        {
            var task = await TaskDriver.StartAsync(
                null,
                [
                    $"store.url={_datasets.Url}",
                    $"topics.dir={format}",
                    $"format.class={format}",
                    $"value.schema={AllTypes.Schema}",
                    $"flush.size={count}",
                    "buffer.memory.bytes=100000",
                ]
            );
            await task.PutJsonAsync($$"""{"n":0,{{AllTypes.Fields}} }""", """{"n":1,"price":123456789012345678,"map":{},"grid":[]}""");
            await task.PutValuesAsync(
                Enumerable
                    .Range(2, count - 2)
                    .Select(n => new Dictionary<object, object?>
                    {
                        ["n"] = n,
                        ["s"] = text,
                        ["raw"] = "ab"u8.ToArray(),
                    })
            );
        }

        var read = await _datasets.ReadAsync(Formats.Select(format => $"{format}/t"));
        foreach (var rows in read)
        {
            Datasets.AssertJson(AllTypes.Expected(isParquet: rows == read[0]), rows[0]);
            Assert.Equal(("123456789012345678.00", 5, "[]"), ((string?)rows[1]!["price"], (int)rows[1]!["i32"]!, rows[1]!["grid"]!.ToJsonString()));
            Assert.Equal(("b'ab'", text), ((string?)rows[^1]!["raw"], (string?)rows[^1]!["s"]));
            Assert.Equal(Enumerable.Range(0, count), rows.Select(row => (int)row!["n"]!));
        }
    }

    [Theory]
    [InlineData("NONE", 2)]
    [InlineData("BACKWARD", 2)]
    [InlineData("FORWARD", 1)]
    public async Task Interleaved_schema_versions_do_not_cause_a_file_per_record(string compatibility, int files)
    {
        var v1 = SchemaBuilder.Struct().Named("r").OfVersion(1).Field("a", Schema.Int32).Build();
        var v2 = SchemaBuilder.Struct().Named("r").OfVersion(2).Field("b", Schema.OptionalString).Field("a", Schema.Int32).Build();
        var task = await TaskDriver.StartAsync(_store, ["format.class=ParquetFormat", "flush.size=100", $"schema.compatibility={compatibility}"]);
        await task.PutValuesAsync(Enumerable.Range(0, 100).Select(n => new Struct(n % 2 == 0 ? v1 : v2).Put("a", n)));
        Assert.Equal(files, _store.DataFiles.Count);
        Assert.Equal(100, await task.PreCommitAsync());
    }

    [Theory]
    [InlineData("""{"t":"warm","new":1}""", ", field 't': A column of type Float64 cannot store a string")]
    [InlineData("""{"t":1e999}""", ", field 't': A column of type Float64 cannot store the value 1E+999")]
    [InlineData("""{"new":[1,"a"]}""", ", field 'new': A column of type Float64 cannot store a string")]
    [InlineData("""{"t":1,"T":1}""", ": Field 'T' differs from another field only in case")]
    [InlineData("[1]", ": A column of type Struct cannot store an array")]
    public async Task A_value_that_does_not_fit_is_a_dead_letter_and_adds_no_column(string value, string cause)
    {
        var task = await TaskDriver.StartAsync(_store, ["format.class=ParquetFormat", "flush.size=2"], isTolerant: true);
        await task.PutJsonAsync("""{"t":1}""", value, """{"t":2,"new":true}""");
        Assert.Contains("topic t, partition 0, offset 1" + cause, Assert.Single(task.DeadLetters));
        Assert.Equal(3, await task.PreCommitAsync());
    }

    [Fact]
    public async Task Deep_nesting_and_unbounded_keys_are_bad_records_instead_of_a_stack_overflow()
    {
        var task = await TaskDriver.StartAsync(_store, ["format.class=ParquetFormat"], isTolerant: true);
        var deepValue = Enumerable.Range(0, 100_000).Aggregate((object)1L, (inner, _) => new Dictionary<object, object?> { ["a"] = inner });
        var deepSchema = Enumerable.Range(0, 100).Aggregate(Schema.OptionalInt32, (inner, _) => SchemaBuilder.Struct().Optional().Field("a", inner).Build());
        await task.PutValuesAsync([deepValue, new Struct(deepSchema), Enumerable.Range(0, 1001).ToDictionary(n => (object)$"k{n}", n => (object?)n)]);
        Assert.Collection(
            task.DeadLetters,
            text => Assert.Contains("nested", text),
            text => Assert.Contains("nested", text),
            text => Assert.Contains("columns", text)
        );
    }

    [Fact]
    public async Task A_small_record_that_expands_to_millions_of_nulls_is_a_bad_record()
    {
        var task = await TaskDriver.StartAsync(_store, ["format.class=ParquetFormat"], isTolerant: true);
        List<object?> items = [Enumerable.Range(0, 900).ToDictionary(n => (object)$"k{n}", n => (object?)n), .. new object?[10_000]];
        await task.PutValuesAsync([new Dictionary<object, object?> { ["items"] = items }]);
        Assert.Contains("column values", Assert.Single(task.DeadLetters));
    }

    [Fact]
    public async Task Parquet_distinguishes_an_empty_struct_from_null()
    {
        var empty = new Struct(SchemaBuilder.Struct().Optional().Build());
        var schema = SchemaBuilder.Struct().Field("a", empty.Schema).Field("b", SchemaBuilder.Array(empty.Schema).Build()).Field("n", Schema.Int32).Build();
        var task = await TaskDriver.StartAsync(null, [$"store.url={_datasets.Url}", "format.class=ParquetFormat", "flush.size=1"]);
        await task.PutValuesAsync([new Struct(schema).Put("a", empty).Put("b", new List<object?> { null, empty }).Put("n", 7)]);
        Datasets.AssertJson("""[{"a":{"_empty":null},"b":[null,{"_empty":null}],"n":7,"partition":0}]""", (await _datasets.ReadAsync("topics/t"))[0]);
    }

    [Fact]
    public async Task A_nested_Avro_record_does_not_collide_with_its_enclosing_namespace()
    {
        var inner = SchemaBuilder.Struct().Named("X").Optional().Field("n", Schema.Int32).Build();
        var task = await TaskDriver.StartAsync(_store, ["format.class=AvroFormat", "flush.size=1"]);
        await task.PutValuesAsync([new Struct(SchemaBuilder.Struct().Named("a.X").Field("inner", inner).Build())]);
        Assert.Single(_store.DataFiles);
    }

    [Fact]
    public async Task An_inferred_Avro_record_keeps_its_name_when_an_earlier_field_gains_a_struct()
    {
        var task = await TaskDriver.StartAsync(_store, ["format.class=AvroFormat", "flush.size=1"]);
        await task.PutJsonAsync("""{"a":{"x":1},"b":{"y":1}}""", """{"a":{"inner":{"z":1}}}""");
        Assert.Equal(2, _store.DataFiles.Count);
        Assert.All(_store.DataFiles, path =>
            Assert.Matches("""ConnectDefault_1"[^\[]*\[\{"name":"y",""", System.Text.Encoding.Latin1.GetString(_store.Files[path]))
        );
    }

    [Fact]
    public async Task A_field_that_the_configured_schema_lacks_is_not_dropped_silently()
    {
        var task = await TaskDriver.StartAsync(_store, ["format.class=AvroFormat", $"value.schema={AllTypes.Schema}"], isTolerant: true);
        await task.PutJsonAsync("""{"n":1,"other":2}""");
        Assert.Contains("Field 'other' is not in value.schema", Assert.Single(task.DeadLetters));
    }

    [Fact]
    public async Task A_numeric_column_accepts_a_quoted_number_only_in_the_syntax_of_JSON()
    {
        var task = await TaskDriver.StartAsync(_store, ["format.class=AvroFormat"], isTolerant: true);
        await task.PutJsonAsync("""{"n":1}""", """{"n":"2.5"}""", """{"n":"-0.25"}""");
        Assert.Empty(task.DeadLetters);
        await task.PutJsonAsync("""{"n":"007"}""", """{"n":""}""", """{"n":"n/a"}""");
        Assert.Equal(3, task.DeadLetters.Count);
    }
}
