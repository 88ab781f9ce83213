using Barnabas.Client.Serialization;
using Barnabas.SchemaRegistry.Tests.Messages;
using Barnabas.SchemaRegistry.Tests.Support;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Http;

namespace Barnabas.SchemaRegistry.Tests;

public sealed class ProtobufTests
{
    private static readonly Money Price = new() { Currency = "EUR", Cents = 1250 };

    private static readonly Order Tea = new()
    {
        Id = "o-1",
        Total = Price,
        PlacedAt = new Timestamp { Seconds = 1_700_000_000 },
        Labels = { ["a"] = "b" },
        Lines =
        {
            new Order.Types.Line { Article = "tea", Count = 2 },
        },
    };

    // Expected bytes are from confluent-kafka-python 2.16.1, with the test registry's schema ids.
    [Fact]
    public async Task Serialized_bytes_match_the_Confluent_serializer()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        Assert.Equal("0000000001000A034555521001", await HexAsync(client, new Money { Currency = "EUR", Cents = -1 }));
        Assert.Equal("000000000202020A036F2D3112080A0345555210C4131A060880E2CFAA0622060A01611201622A070A037465611002", await HexAsync(client, Tea));
        Assert.Equal("0000000002000A036F2D31", await HexAsync(client, new Refund { OrderId = "o-1" }));
        Assert.Equal("00000000020402020A037465611002", await HexAsync(client, Tea.Lines[0]));
    }

    [Fact]
    public async Task Imports_are_registered_under_their_file_names_except_well_known_types()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        await SchemaSerializers.Protobuf<Order>(client).PrepareAsync("orders");
        Assert.Equal(["shop/money.proto", "orders-value"], await client.GetSubjectsAsync());
        var schema = (await client.GetLatestAsync("orders-value")).Schema;
        Assert.Equal([new SchemaReference("shop/money.proto", "shop/money.proto", 1)], schema.References);
        Assert.Equal(OrderReflection.Descriptor.SerializedData, ByteString.FromBase64(schema.Text));
    }

    [Fact]
    public async Task Message_and_null_round_trip()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        var serializer = SchemaSerializers.Protobuf<Order>(client);
        var bytes = Bytes.Of(serializer, Tea);
        Assert.Equal(Tea, Bytes.Read(SchemaDeserializers.Protobuf<Order>(client), bytes));
        Assert.Equal(Tea, Bytes.Read(SchemaDeserializers.Protobuf<Order>(), bytes));
        Assert.Null(Bytes.Of(serializer, null!));
        Assert.Null(Bytes.Read(SchemaDeserializers.Protobuf<Order>(client), null));
    }

    [Fact]
    public async Task Record_of_another_message_type_is_rejected_with_both_type_names()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        var refund = Bytes.Of(SchemaSerializers.Protobuf<Refund>(client), new Refund { OrderId = "o-1" });
        var refused = Assert.Throws<SerializationException>(() => Bytes.Read(SchemaDeserializers.Protobuf<Order>(client), refund));
        Assert.Equal("The value of a record in topic orders cannot be read: the message type is Refund, not Order", refused.Message);
    }

    // The registry returns .proto text that another client registered.
    [Fact]
    public async Task UseLatestVersion_finds_the_message_by_name()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        const string Text = """
            syntax = "proto3"; // message Refund {
            package shop;
            /* message Refund { */
            option (note) = { message: "}" };
            enum Kind { message = 0; }
            message Customer { map<string, string> tags = 1; message Address { string message = 1; } message Order { } }
            message Order { oneof what { string id = 1; } string text = 2 [default = 'message Refund {']; }
            message Refund { string order_id = 1; }
            """;
        await client.RegisterAsync("orders-value", new(Text, SchemaType.Protobuf));
        var latest = new SchemaSerializerOptions { UseLatestVersion = true };
        var refund = Bytes.Of(SchemaSerializers.Protobuf<Refund>(client, latest), new Refund { OrderId = "o-1" });
        Assert.Equal("000000000102040A036F2D31", Convert.ToHexString(refund!));
        Assert.Equal("o-1", Bytes.Read(SchemaDeserializers.Protobuf<Refund>(client), refund)!.OrderId);
        var missing = Assert.Throws<SerializationException>(() => Bytes.Of(SchemaSerializers.Protobuf<Money>(client, latest), Price));
        Assert.Equal("The latest schema of the subject has no message Money.", missing.Message);
    }

    // Order.Line is at [1, 1] for a writer that counts the map's entry type, and at [1, 0] for one that does not.
    [Theory]
    [InlineData(true, "040202")]
    [InlineData(true, "040200")]
    [InlineData(false, "040202")]
    [InlineData(false, "040200")]
    public async Task A_nested_message_is_deserialized_whether_or_not_its_index_counts_map_entry_types(bool isText, string indexes)
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        const string Text = "message Refund { } message Order { map<string, string> labels = 4; message Line { string article = 1; } }";
        await client.RegisterAsync("orders-value", new(isText ? Text : OrderReflection.Descriptor.SerializedData.ToBase64(), SchemaType.Protobuf));
        var bytes = Convert.FromHexString($"0000000001{indexes}0A037465611002");
        Assert.Equal(Tea.Lines[0], Bytes.Read(SchemaDeserializers.Protobuf<Order.Types.Line>(client), bytes));
        Assert.Throws<SerializationException>(() => Bytes.Read(SchemaDeserializers.Protobuf<Order>(client), bytes));
    }

    // [1, 0] is the numbering of Barnabas and Java. Confluent's .NET serializer writes [1, 1], at which these texts have Order.Note.
    [Theory]
    [InlineData("map<string, string> labels = 4; message Line { } message Note { }")]
    [InlineData("message Line { } message Note { } map<string, string> labels = 4;")]
    public async Task An_index_that_belongs_to_a_sibling_type_is_rejected_if_the_schema_has_map_syntax(string members)
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        await client.RegisterAsync("orders-value", new($"message Refund {{ }} message Order {{ {members} }}", SchemaType.Protobuf));
        var deserializer = SchemaDeserializers.Protobuf<Order.Types.Line>(client);
        Assert.Equal(Tea.Lines[0], Bytes.Read(deserializer, Convert.FromHexString("00000000010402000A037465611002")));
        var rejected = Assert.Throws<SerializationException>(() => Bytes.Read(deserializer, Convert.FromHexString("00000000010402020A037465611002")));
        Assert.Contains("the message type is Order.Note, not Order.Line. If its producer", rejected.Message, StringComparison.Ordinal);
        Assert.Throws<SerializationException>(() => Bytes.Read(deserializer, Convert.FromHexString("0000000001000A037465611002")));
    }

    // Order.Note is at [1, 1]. All serializers agree on the indexes of a schema with explicit entry types.
    [Fact]
    public async Task Deserialization_fails_if_the_message_index_refers_to_a_sibling_type_declared_after_a_map()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        var descriptor = OrderReflection.Descriptor.ToProto();
        descriptor.MessageType[1].NestedType.Insert(1, new() { Name = "Note" });
        await client.RegisterAsync("orders-value", new(descriptor.ToByteString().ToBase64(), SchemaType.Protobuf));
        var bytes = Convert.FromHexString("00000000010402020A037465611002");
        var rejected = Assert.Throws<SerializationException>(() => Bytes.Read(SchemaDeserializers.Protobuf<Order.Types.Line>(client), bytes));
        Assert.EndsWith(
            "the message type is Order.Note, not Order.Line. If its producer counts map entry types differently, deserialize without a registry",
            rejected.Message,
            StringComparison.Ordinal
        );
        Assert.Equal(Tea.Lines[0], Bytes.Read(SchemaDeserializers.Protobuf<Order.Types.Line>(), bytes));
    }

    // Confluent's registry returns a registered descriptor as text: with explicit entry types, or with map fields if the schema is normalized.
    [Theory]
    [InlineData("repeated LabelsEntry labels = 4; message LabelsEntry { option map_entry = true; }", "040202")]
    [InlineData("map<string, string> labels = 4;", "040200")]
    public async Task A_message_type_declared_after_a_map_field_is_written_with_message_indexes_from_the_registered_schema(string labels, string indexes)
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        registry.Instead = async context =>
        {
            if (!context.Request.Path.StartsWithSegments("/schemas/ids"))
                return false;
            var schema = $"message Refund {{ }} message Order {{ {labels} message Line {{ }} message Note {{ }} }}";
            await context.Response.WriteAsJsonAsync(new { schema, schemaType = "PROTOBUF" });
            return true;
        };
        var bytes = Bytes.Of(SchemaSerializers.Protobuf<Order.Types.Line>(client), Tea.Lines[0]);
        Assert.Equal($"0000000002{indexes}0A037465611002", Convert.ToHexString(bytes!));
        Assert.Equal(Tea.Lines[0], Bytes.Read(SchemaDeserializers.Protobuf<Order.Types.Line>(client), bytes));
    }

    private static async Task<string> HexAsync<T>(SchemaRegistryClient client, T message)
        where T : class, IMessage<T>, new()
    {
        var serializer = SchemaSerializers.Protobuf<T>(client);
        await serializer.PrepareAsync(typeof(T).Name);
        return Convert.ToHexString(Bytes.Of(serializer, message, new(typeof(T).Name, IsKey: false))!);
    }
}
