using System.Buffers;
using System.Text;
using System.Text.Json;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer.Formatting;

/// <summary>Prints coordinator records as JSON without separators, as Kafka does. Other record types are skipped.</summary>
/// <param name="takes">Selects the record types to print.</param>
/// <param name="newKey">Creates the key for a record type, or returns null if the type is unknown.</param>
/// <param name="newValue">Creates the value for a record type.</param>
internal sealed class CoordinatorMessageFormatter(Predicate<short> takes, Func<short, ICoordinatorKey?> newKey, Func<short, ICoordinatorValue?> newValue)
    : IMessageFormatter
{
    public void Write(in PrintableRecord record, IBufferWriter<byte> output)
    {
        if (record.Key is not { } keyBytes)
            return;
        var type = CoordinatorRecordFrame.ReadType(keyBytes);
        if (!takes(type) || newKey(type) is not { } key)
            return;
        CoordinatorRecordFrame.ReadKey(keyBytes, key);
        var value = record.Value;
        var text = JsonText.Of(json =>
        {
            json.WriteStartObject();
            json.WriteStartObject("key");
            json.WriteNumber("type", type);
            json.WritePropertyName("data");
            key.WriteJson(json, 0);
            json.WriteEndObject();
            json.WritePropertyName("value");
            WriteValue(json, type, value);
            json.WriteEndObject();
        });
        Encoding.UTF8.GetBytes(text, output);
    }

    private void WriteValue(Utf8JsonWriter json, short type, ReadOnlyMemory<byte>? bytes)
    {
        if (bytes is not { } present || newValue(type) is not { } value)
        {
            json.WriteNullValue();
            return;
        }

        var version = CoordinatorRecordFrame.ReadValue(present, value);
        json.WriteStartObject();
        json.WriteNumber("version", version);
        json.WritePropertyName("data");
        value.WriteJson(json, version);
        json.WriteEndObject();
    }
}
