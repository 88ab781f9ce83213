using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Schemas.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Connect.Schemas.Tests;

/// <summary>Checks that each converter accepts a deeply nested record, and rejects one that expands beyond the shared number of values.</summary>
public abstract class ConverterLimitsTests(string name, SchemaRegistry.SchemaType type) : ConverterTest(name, type)
{
    private const int Width = 1000;

    [Fact]
    public async Task A_deeply_nested_record_converts()
    {
        await using var registry = await TestSchemaRegistry.StartAsync();
        var (row, url) = (Nested(32), $"schema.registry.url={registry.Url}");

        Assert.Equal(row.ToString(), (await ReadRowAsync(await WriteAsync(row, url), url)).ToString());
    }

    [Fact]
    public async Task A_record_can_expand_up_to_the_limit_of_values()
    {
        const int Limit = ConverterLimits.MaxValues / Width;
        string[] settings = this is JsonLimitsTests ? ["use.optional.for.nonrequired=true"] : [];

        var row = await ReadRowAsync(await EmptyRowsAsync(Limit * 9 / 10), settings);

        Assert.Equal(Limit * 9 / 10, ((List<object?>)row.Get("rows")!).Count);
        await Assert.ThrowsAsync<DataException>(async () => await ReadAsync(await EmptyRowsAsync(Limit + 1), settings));
    }

    protected static Struct Nested(int depth) =>
        Enumerable.Range(1, depth - 1).Aggregate(Row("r0", ("v", Schema.Int32, 7)), (row, level) => Row($"r{level}", ("v", row.Schema, row)));

    protected static string Fields(string separator, Func<int, string> field) => string.Join(separator, Enumerable.Range(1, Width).Select(field));

    protected static byte[] EmptyObjects(int count) => Encoding.UTF8.GetBytes($"{{\"rows\":[{string.Join(',', Enumerable.Repeat("{}", count))}]}}");

    /// <summary>Returns a record with an array of wide rows that have no values.</summary>
    protected abstract Task<byte[]> EmptyRowsAsync(int count);
}

public sealed class AvroLimitsTests() : ConverterLimitsTests("AvroConverter", SchemaRegistry.SchemaType.Avro)
{
    protected override Task<byte[]> EmptyRowsAsync(int count)
    {
        var writer = new SchemaRegistry.Formats.AvroWriter();
        writer.WriteLong(count);
        writer.WriteLong(0);
        writer.WriteBytes(new byte[2 << 20]);
        var row = $"{{'type':'record','name':'row','fields':[{Fields(",", index => $"{{'name':'f{index}','type':'null'}}")}]}}";
        return FrameAsync(
            $"{{'type':'record','name':'r','fields':[{{'name':'rows','type':{{'type':'array','items':{row}}}}},{{'name':'padding','type':'bytes'}}]}}",
            [.. writer.WrittenSpan]
        );
    }
}

public sealed class ProtobufLimitsTests() : ConverterLimitsTests("ProtobufConverter", SchemaRegistry.SchemaType.Protobuf)
{
    protected override Task<byte[]> EmptyRowsAsync(int count) =>
        FrameAsync(
            $"syntax = 'proto3'; message R {{ repeated Row rows = 1; }} message Row {{ {Fields(" ", index => $"optional int32 f{index} = {index};")} }}",
            [0, .. Enumerable.Repeat<byte[]>([10, 0], count).SelectMany(row => row)]
        );
}

public sealed class JsonLimitsTests() : ConverterLimitsTests("JsonSchemaConverter", SchemaRegistry.SchemaType.Json)
{
    [Fact]
    public void JsonConverter_converts_a_record_at_the_depth_limit()
    {
        var (row, json) = (Nested(ConverterLimits.MaxDepth), new JsonConverter());
        json.Configure(Settings());

        Assert.Equal(row, json.ToConnectData("t", ConnectHeaders.Empty, json.FromConnectData("t", ConnectHeaders.Empty, row.Schema, row)).Value);
    }

    [Fact]
    public void JsonConverter_counts_the_values_of_each_record()
    {
        var row = $"{{'type':'struct','fields':[{Fields(",", index => $"{{'field':'f{index}','type':'int32','optional':true}}")}]}}";
        var json = new JsonConverter();
        json.Configure(Settings($"schema.content={{'type':'struct','fields':[{{'field':'rows','type':'array','items':{row}}}]}}".Replace('\'', '"')));

        Assert.Throws<DataException>(() => json.ToConnectData("t", ConnectHeaders.Empty, EmptyObjects(10_000)));
        Assert.IsType<Struct>(json.ToConnectData("t", ConnectHeaders.Empty, EmptyObjects(1)).Value);
    }

    protected override Task<byte[]> EmptyRowsAsync(int count)
    {
        var row = $"{{'type':'object','properties':{{{Fields(",", index => $"'f{index}':{{'type':'integer'}}")}}}}}";
        return FrameAsync($"{{'type':'object','properties':{{'rows':{{'type':'array','items':{row}}}}}}}", EmptyObjects(count));
    }
}
