using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.PlainJson;

/// <summary>Formats Connect values as readable, queryable JSON: full-precision numbers, ISO 8601 times and base64 bytes.</summary>
[Experimental(Experiments.ConnectorHooks)]
public static class ValueJson
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the JSON text of a value, whose schema may be null.</summary>
    public static string Of(object value, Schema? schema)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text, Options))
            Write(json, value, schema);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }

    private static void Write(Utf8JsonWriter json, object? value, Schema? schema)
    {
        switch (value)
        {
            case null:
                json.WriteNullValue();
                break;
            case bool flag:
                json.WriteBooleanValue(flag);
                break;
            case sbyte or short or int or long:
                json.WriteNumberValue(Convert.ToInt64(value, CultureInfo.InvariantCulture));
                break;
            case double when RoundedNumbers.FindExact(value) is BigDecimal exact:
                json.WriteRawValue(exact.ToString());
                break;
            case double number when double.IsFinite(number):
                json.WriteNumberValue(number);
                break;
            case float number when float.IsFinite(number):
                json.WriteNumberValue(number);
                break;
            case BigDecimal number:
                json.WriteRawValue(number.ToPlainString());
                break;
            case byte[] bytes:
                json.WriteBase64StringValue(bytes);
                break;
            case DateTime time:
                json.WriteStringValue(Time(time, schema?.Name));
                break;
            case SchemaAndValue typed:
                Write(json, typed.Value, typed.Schema);
                break;
            case Struct structure:
                json.WriteStartObject();
                foreach (var field in structure.Schema.Fields)
                {
                    json.WritePropertyName(field.Name);
                    Write(json, structure.Get(field), field.Schema);
                }

                json.WriteEndObject();
                break;
            case IReadOnlyDictionary<object, object?> map:
                json.WriteStartObject();
                foreach (var (key, entry) in map)
                {
                    json.WritePropertyName(ValueText.Of(key));
                    Write(json, entry, schema?.ValueSchema);
                }

                json.WriteEndObject();
                break;
            case IReadOnlyList<object?> list:
                json.WriteStartArray();
                foreach (var element in list)
                    Write(json, element, schema?.ValueSchema);
                json.WriteEndArray();
                break;
            default:
                json.WriteStringValue(ValueText.Of(value));
                break;
        }
    }

    private static string Time(DateTime time, string? logicalType) =>
        time.ToString(
            logicalType switch
            {
                LogicalTypes.Date => "yyyy-MM-dd",
                LogicalTypes.Time => "HH:mm:ss.FFF",
                _ => "yyyy-MM-dd'T'HH:mm:ss.FFF'Z'",
            },
            CultureInfo.InvariantCulture
        );
}
