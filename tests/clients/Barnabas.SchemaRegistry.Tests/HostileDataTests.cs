using System.Text;
using Avro.Generic;
using Barnabas.Client.Serialization;
using Barnabas.SchemaRegistry.Tests.Messages;
using Barnabas.SchemaRegistry.Tests.Support;
using Barnabas.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace Barnabas.SchemaRegistry.Tests;

/// <summary>Records and schemas are untrusted input. Malformed input must fail with a SerializationException in bounded time and memory.</summary>
public sealed class HostileDataTests
{
    private const string Tree = """
        {"type":"record","name":"Tree","fields":[{"name":"left","type":["null","Tree"]},{"name":"leaves","type":{"type":"array","items":"null"}}]}
        """;

    [Theory]
    [InlineData("00", "The Avro data is truncated or has another schema: a value needs 1 bytes, but 0 remain.")]
    [InlineData("00FEFFFFFFFFFFFFFFFF01", "an array or map at byte 11 claims 9223372036854775807 items")]
    [InlineData("00FFFFFFFFFFFFFFFFFF0100", "an array or map at byte 12 claims 9223372036854775808 items")]
    [InlineData("FFFFFFFFFFFFFFFFFFFF", "An Avro integer has more than 64 bits.")]
    public async Task Counts_are_validated_against_the_remaining_bytes(string data, string found) =>
        Assert.Equal($"The value of a record in topic orders cannot be read: {found}", (await AssertRejectedAsync(Tree, Convert.FromHexString(data))).Message);

    [Fact]
    public async Task Deeply_nested_data_is_rejected() =>
        Assert.EndsWith(
            "the data is nested too deeply",
            (await AssertRejectedAsync(Tree, [.. Enumerable.Repeat((byte)2, 1 << 20)])).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task Deeply_nested_or_exponentially_large_schemas_are_rejected()
    {
        const string Refusal = "Schema 1 cannot be used: the schema is nested too deeply or has too many parts";
        Assert.Equal(Refusal, (await AssertRejectedAsync(Chain(types: 5000, fields: 1), [0])).Message);
        Assert.Equal(Refusal, (await AssertRejectedAsync(Chain(types: 40, fields: 2), [0])).Message);
    }

    [Fact]
    public async Task Fuzzed_records_are_either_read_or_rejected()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        var order = new Order
        {
            Id = "o-1",
            Total = new Money { Cents = 5 },
            Lines = { new Order.Types.Line { Article = "tea" } },
        };
        var type = ReadingJson.Default.Reading;
        var cases = new (byte[] Data, Action<byte[]> Read)[]
        {
            Case(SchemaSerializers.Avro<Reading>(client), new() { Sensor = "hall", Unit = "K" }, SchemaDeserializers.Avro<Reading>(client), new("avro", false)),
            Case(SchemaSerializers.Protobuf<Order>(client), order, SchemaDeserializers.Protobuf<Order>(client), new("protobuf", false)),
            Case(SchemaSerializers.Json(client, type), new() { Sensor = "hall" }, SchemaDeserializers.Json(client, type), new("json", false)),
        };
        foreach (var seed in FuzzSeeds.From([.. Enumerable.Range(1, 300)]))
        {
            var mutator = new Mutator(seed);
            foreach (var (data, read) in cases)
            {
                // Keep the schema id, because each new id would cause a registry request.
                byte[] changed = [.. data[..5], .. mutator.Mutate(data[5..])];
                var unexpected = Record.Exception(() => read(changed));
                Assert.True(unexpected is null or SerializationException, $"BARNABAS_FUZZ_SEED={seed}: {Convert.ToHexString(changed)}: {unexpected}");
            }
        }
    }

    [Fact]
    public void Fuzzed_proto_texts_are_either_parsed_or_rejected()
    {
        var text = Encoding.UTF8.GetBytes("""syntax = "proto3"; message A { /* b */ message B { string c = 1 [default = "\"}"]; } } // end""");
        foreach (var seed in FuzzSeeds.From([.. Enumerable.Range(1, 300)]))
        {
            var changed = Encoding.UTF8.GetString(new Mutator(seed).Mutate(text));
            var unexpected = Record.Exception(() => Formats.MessageTable.Of(new(changed, SchemaType.Protobuf)));
            Assert.True(unexpected is null or InvalidDataException, $"BARNABAS_FUZZ_SEED={seed}: {changed}: {unexpected}");
        }
    }

    private static (byte[] Data, Action<byte[]> Read) Case<T>(
        ISerializer<T> serializer,
        T record,
        IDeserializer<T?> deserializer,
        SerializationContext context
    ) => (Bytes.Of(serializer, record, context)!, data => Bytes.Read(deserializer, data, context));

    // Builds a chain of types, each containing the previous one.
    private static string Chain(int types, int fields)
    {
        var text = new StringBuilder("""[{"type":"record","name":"T0","fields":[]}""");
        for (var type = 1; type < types; type++)
        {
            var inner = Enumerable.Range(0, fields).Select(field => $$"""{"name":"f{{field}}","type":"T{{type - 1}}"}""");
            text.Append($$""",{"type":"record","name":"T{{type}}","fields":[{{string.Join(',', inner)}}]}""");
        }
        return text.Append(']').ToString();
    }

    private static async Task<Exception> AssertRejectedAsync(string schema, byte[] data)
    {
        await using var registry = await TestRegistry.StartAsync();
        registry.Instead = async context =>
        {
            await context.Response.WriteAsync(System.Text.Json.JsonSerializer.Serialize(new Dictionary<string, string> { ["schema"] = schema }));
            return true;
        };
        using var client = registry.Client();
        return Assert.Throws<SerializationException>(() => Bytes.Read(SchemaDeserializers.Avro<GenericRecord>(client), [0, 0, 0, 0, 1, .. data]));
    }
}
