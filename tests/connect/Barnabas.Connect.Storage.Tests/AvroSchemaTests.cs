using System.Text.Json.Nodes;
using Avro.File;
using Avro.Generic;
using Barnabas.Connect.Data;
using Barnabas.Connect.Storage.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

public sealed class AvroSchemaTests : IDisposable
{
    private readonly Datasets _datasets = new();
    private readonly MemoryStore _store = new();

    public void Dispose() => _datasets.Dispose();

    [Fact]
    public async Task The_newest_schema_reads_an_older_file_with_its_defaults()
    {
        var v1 = SchemaBuilder.Struct().Named("r").OfVersion(1).Field("id", Schema.Int32).Build();
        var v2 = SchemaBuilder
            .Struct()
            .Named("r")
            .OfVersion(2)
            .Field("id", Schema.Int32)
            .Field("country", SchemaBuilder.OfType(SchemaType.String).Default("KR").Build())
            .Field("tier", SchemaBuilder.OfType(SchemaType.Int32).Optional().Default(1).Build())
            .Build();
        var task = await TaskDriver.StartAsync(_store, ["format.class=AvroFormat", "flush.size=2", "schema.compatibility=BACKWARD"]);
        await task.PutValuesAsync([new Struct(v1).Put("id", 0), new Struct(v2).Put("id", 1).Put("country", "US").Put("tier", 2)]);

        var newest = Avro.Schema.Parse(SchemaOf(_store.DataFiles[^1]).ToJsonString());
        var rows = _store.DataFiles.SelectMany(path => DataFileReader<GenericRecord>.OpenReader(new MemoryStream(_store.Files[path]), newest).NextEntries);
        Assert.Equal([(0, "KR", 1), (1, "US", 2)], rows.Select(row => ((int)row["id"], (string)row["country"], (int)row["tier"])));
    }

    [Theory]
    [InlineData(""" "type":"string","default":"2020-01-01T00:00:00.000+09:00" """, "\"2020-01-01T00:00:00.000+09:00\"")]
    [InlineData(""" "type":"boolean","default":false """, "false")]
    [InlineData(""" "type":"float","default":0.1 """, "0.1")]
    [InlineData(""" "type":"int64","name":"org.apache.kafka.connect.data.Timestamp","default":5 """, "5")]
    [InlineData(""" "type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"},"default":"/w==" """, "\"\\u00FF\"")]
    [InlineData(""" "type":"array","items":{"type":"int8"},"default":[1] """, "[1]")]
    [InlineData(""" "type":"map","keys":{"type":"string"},"values":{"type":"int8"},"default":{"a":1} """, """{"a":1}""")]
    [InlineData(""" "type":"map","keys":{"type":"int8"},"values":{"type":"int8"},"default":[[1,2]] """, """[{"key":1,"value":2}]""")]
    [InlineData(""" "type":"double","default":"NaN" """, "null")]
    [InlineData(""" "type":"array","items":{"type":"int8","optional":true},"default":[1] """, "null")]
    public async Task A_field_default_is_kept_if_Avro_can_represent_it_and_its_type_comes_first_in_the_union(string definition, string expected)
    {
        var schema = $$"""{"type":"struct","fields":[{"field":"f","optional":true,{{definition}}}]}""";
        var task = await TaskDriver.StartAsync(_store, ["format.class=AvroFormat", "flush.size=1", $"value.schema={schema}"]);
        await task.PutJsonAsync("{}");
        var field = SchemaOf(Assert.Single(_store.DataFiles))["fields"]![0]!.AsObject();
        Assert.True(field.ContainsKey("default"));
        Datasets.AssertJson(expected, field["default"]);
        Assert.Equal("null", (string?)field["type"]![expected == "null" ? 0 : 1]);
    }

    [Fact]
    public async Task Structs_with_the_same_name_share_an_Avro_definition_if_equal_and_get_a_numeric_suffix_otherwise()
    {
        var envelope = SchemaBuilder
            .Struct()
            .Named("db.Envelope")
            .Field("before", Row("id").Optional().Build())
            .Field("after", Row("id").Build())
            .Field("other", Row("key").Optional().Build())
            .Build();
        var task = await TaskDriver.StartAsync(_store, ["format.class=AvroFormat", "flush.size=1"]);
        await task.PutValuesAsync([new Struct(envelope).Put("after", new Struct(envelope.Fields[1].Schema).Put("id", 1))]);
        var fields = SchemaOf(Assert.Single(_store.DataFiles))["fields"]!;
        Assert.Equal(
            ("db.Value", "db.Value", "db.Value2"),
            ((string?)fields[0]!["type"]![1]!["name"], (string?)fields[1]!["type"], (string?)fields[2]!["type"]![1]!["name"])
        );

        static SchemaBuilder Row(string field) => SchemaBuilder.Struct().Named("db.Value").Field(field, Schema.Int32);
    }

    [Fact]
    public async Task A_value_at_the_nesting_limit_is_stored()
    {
        var value = Enumerable.Range(0, Schemas.ColumnSchemas.MaxDepth).Aggregate("true", (inner, _) => $$"""{"a":{{inner}}}""");
        var task = await TaskDriver.StartAsync(null, [$"store.url={_datasets.Url}", "format.class=AvroFormat", "flush.size=1"]);
        await task.PutJsonAsync(value);
        Datasets.AssertJson($"[{value}]", (await _datasets.ReadAsync("topics/t"))[0]);
    }

    private JsonNode SchemaOf(string path)
    {
        using var reader = DataFileReader<GenericRecord>.OpenReader(new MemoryStream(_store.Files[path]));
        return JsonNode.Parse(reader.GetMetaString("avro.schema"))!;
    }
}
