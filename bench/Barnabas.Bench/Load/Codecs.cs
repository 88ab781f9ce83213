extern alias Original;

using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;
using Avro.Generic;
using Barnabas.Client.Serialization;
using Barnabas.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Google.Protobuf;
using ConfluentKafka = Original::Confluent.Kafka;
using ConfluentRegistry = Confluent.SchemaRegistry.ISchemaRegistryClient;
using Message = Google.Protobuf.WellKnownTypes.Type;

namespace Barnabas.Bench.Load;

/// <summary>Writes one value, and reads the bytes that were written last.</summary>
/// <param name="WriteAsync">Serializes the value.</param>
/// <param name="ReadAsync">Deserializes it.</param>
/// <param name="IsIntact">Whether a result of <paramref name="ReadAsync"/> equals the value.</param>
internal sealed record Codec(Func<ValueTask> WriteAsync, Func<ValueTask<object?>> ReadAsync, Func<object?, bool> IsIntact);

/// <summary>Creates the serializers of Barnabas and of its baseline, with their default settings, for a value with a number of items.</summary>
internal sealed class Codecs(SchemaRegistryClient own, ConfluentRegistry confluent)
{
    private static readonly Avro.RecordSchema InvoiceSchema = (Avro.RecordSchema)
        Avro.Schema.Parse(
            """
            {"type":"record","name":"Invoice","fields":[{"name":"id","type":"long"},{"name":"customer","type":["null","string"]},
              {"name":"items","type":{"type":"array","items":{"type":"record","name":"Item","fields":[
                {"name":"article","type":"string"},{"name":"quantity","type":"int"},{"name":"price","type":"double"}]}}}]}
            """
        );

    public (Codec Own, Codec Baseline) Json(int items)
    {
        var (invoice, type) = (InvoiceOf(items), InvoiceJson.Default.Invoice);
        return (
            Own("json", invoice, SchemaSerializers.Json(own, type), SchemaDeserializers.Json(own, type), IsIntact),
            Peer(
                "confluent-json",
                invoice,
                new Confluent.SchemaRegistry.Serdes.JsonSerializer<Invoice>(confluent),
                new Confluent.SchemaRegistry.Serdes.JsonDeserializer<Invoice>(confluent),
                IsIntact
            )
        );

        bool IsIntact(object? read) => JsonSerializer.Serialize((Invoice)read!, type) == JsonSerializer.Serialize(invoice, type);
    }

    public (Codec Own, Codec Baseline) GenericAvro(int items)
    {
        var invoice = InvoiceOf(items);
        var itemSchema = (Avro.RecordSchema)((Avro.ArraySchema)InvoiceSchema["items"].Schema).ItemSchema;
        object[] lines = [.. invoice.Items.Select(item => RecordOf(itemSchema, item.Article, item.Quantity, item.Price))];
        var record = RecordOf(InvoiceSchema, invoice.Id, invoice.Customer, lines);
        return (
            Own("avro", record, SchemaSerializers.Avro<GenericRecord>(own), SchemaDeserializers.Avro<GenericRecord>(own), record.Equals),
            Peer("confluent-avro", record, new AvroSerializer<GenericRecord>(confluent), new AvroDeserializer<GenericRecord>(confluent), record.Equals)
        );
    }

    /// <summary>The baseline is Google.Protobuf alone, which Confluent's serializer also calls.</summary>
    public (Codec Own, Codec Baseline) Protobuf(int items)
    {
        var message = new Message { Name = "Invoice" };
        foreach (var item in InvoiceOf(items).Items)
            message.Fields.Add(new Google.Protobuf.WellKnownTypes.Field { Name = item.Article, Number = item.Quantity });
        byte[] bytes = [];
        return (
            Own("protobuf", message, SchemaSerializers.Protobuf<Message>(own), SchemaDeserializers.Protobuf<Message>(own), message.Equals),
            new(Write, () => new(Message.Parser.ParseFrom(bytes)), message.Equals)
        );

        ValueTask Write()
        {
            bytes = message.ToByteArray();
            return ValueTask.CompletedTask;
        }
    }

    private static Invoice InvoiceOf(int items) =>
        new(4_711_000_123, "Müller & Söhne", [.. Enumerable.Range(1, items).Select(n => new InvoiceItem($"article-{n * 7919}", n % 12, n * 1.25))]);

    private static GenericRecord RecordOf(Avro.RecordSchema schema, params object?[] values)
    {
        var record = new GenericRecord(schema);
        foreach (var (position, value) in values.Index())
            record.Add(position, value);
        return record;
    }

    // As in a producer, the buffer is reused.
    private static Codec Own<T>(string topic, T value, SchemaSerializer<T> serializer, SchemaDeserializer<T?> deserializer, Func<object?, bool> isIntact)
    {
        var (bytes, context) = (new ArrayBufferWriter<byte>(), new SerializationContext(topic, IsKey: false));
        return new(WriteAsync, async () => await deserializer.DeserializeAsync(bytes.WrittenMemory, isNull: false, context), isIntact);

        async ValueTask WriteAsync()
        {
            bytes.ResetWrittenCount();
            await serializer.SerializeAsync(value, bytes, context);
        }
    }

    private static Codec Peer<T>(
        string topic,
        T value,
        ConfluentKafka.IAsyncSerializer<T> serializer,
        ConfluentKafka.IAsyncDeserializer<T> deserializer,
        Func<object?, bool> isIntact
    )
    {
        byte[] bytes = [];
        var context = new ConfluentKafka.SerializationContext(ConfluentKafka.MessageComponentType.Value, topic, []);
        return new(
            async () => bytes = await serializer.SerializeAsync(value, context),
            async () => await deserializer.DeserializeAsync(bytes, isNull: false, context),
            isIntact
        );
    }
}

internal sealed record Invoice(long Id, string? Customer, List<InvoiceItem> Items);

internal sealed record InvoiceItem(string Article, int Quantity, double Price);

[JsonSerializable(typeof(Invoice))]
internal sealed partial class InvoiceJson : JsonSerializerContext;
