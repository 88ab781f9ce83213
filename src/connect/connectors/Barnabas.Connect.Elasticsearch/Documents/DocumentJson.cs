using System.Globalization;
using System.Numerics;
using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Elasticsearch.Documents;

/// <summary>Writes Connect values as the JSON of a document. Unlike <c>JsonConverter</c>, it writes decimals as numbers.</summary>
/// <param name="CompactsMaps">Whether a map with a schema and string keys becomes an object.</param>
/// <param name="HasMapping">Whether the index maps dates as dates, which the server reads as Unix epoch milliseconds instead of days.</param>
internal readonly record struct DocumentJson(bool CompactsMaps, bool HasMapping)
{
    public const string VariableScaleDecimal = "io.debezium.data.VariableScaleDecimal";

    /// <summary>Escapes line breaks, which separate the items of a bulk request, but no letters.</summary>
    public static JsonWriterOptions Options => new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    /// <summary>Returns the fields of a struct or of a map with string keys.</summary>
    /// <exception cref="DataException">The value is neither.</exception>
    public static IEnumerable<(string Name, Schema? Schema, object? Value)> FieldsOf(object value, Schema? schema)
    {
        if (value is Struct fields)
        {
            // The converter has already decided whether the null of an optional field becomes its default.
            foreach (var field in fields.Schema.Fields)
                yield return (field.Name, field.Schema, fields.Get(field));
            yield break;
        }

        foreach (var (key, entry) in value as IReadOnlyDictionary<object, object?> ?? throw new DataException("the value is not an object"))
            yield return (key as string ?? throw new DataException("a map has a key that is not a string"), schema?.ValueSchema, entry);
    }

    /// <summary>Whether a map with this schema becomes an array of objects with <c>key</c> and <c>value</c>.</summary>
    public bool WritesEntries(Schema? schema) => schema?.KeySchema is { } keys && !(CompactsMaps && keys.Type == SchemaType.String);

    /// <exception cref="DataException">JSON cannot represent the value.</exception>
    public void Write(Utf8JsonWriter writer, object? value, Schema? schema)
    {
        switch (value)
        {
            case null:
                writer.WriteNullValue();
                break;
            case string text:
                writer.WriteStringValue(text);
                break;
            case long or int or short or sbyte:
                writer.WriteNumberValue(Convert.ToInt64(value, CultureInfo.InvariantCulture));
                break;
            case double number:
                WriteFraction(writer, number);
                break;
            case float number:
                WriteFraction(writer, number);
                break;
            case bool flag:
                writer.WriteBooleanValue(flag);
                break;
            case byte[] bytes:
                writer.WriteBase64StringValue(bytes);
                break;
            case BigDecimal number:
                writer.WriteRawValue(number.ToString(), skipInputValidation: true);
                break;
            case DateTime time:
                var milliseconds = new DateTimeOffset(time.Ticks, TimeSpan.Zero).ToUnixTimeMilliseconds();
                writer.WriteNumberValue(schema?.Name == LogicalTypes.Date && !HasMapping ? milliseconds / TimeSpan.MillisecondsPerDay : milliseconds);
                break;
            case Struct { Schema.Name: VariableScaleDecimal } number when number.Get("scale") is int scale && number.Get("value") is byte[] digits:
                Write(writer, new BigDecimal(new BigInteger(digits, isBigEndian: true), scale), null);
                break;
            case IReadOnlyList<object?> list:
                writer.WriteStartArray();
                foreach (var element in list)
                    Write(writer, element, schema?.ValueSchema);
                writer.WriteEndArray();
                break;
            case IReadOnlyDictionary<object, object?> map when WritesEntries(schema):
                writer.WriteStartArray();
                foreach (var (key, entry) in map)
                    WriteObject(writer, [("key", schema!.KeySchema, key), ("value", schema.ValueSchema, entry)]);
                writer.WriteEndArray();
                break;
            default:
                WriteObject(writer, FieldsOf(value, schema));
                break;
        }
    }

    public void WriteObject(Utf8JsonWriter writer, IEnumerable<(string Name, Schema? Schema, object? Value)> fields)
    {
        writer.WriteStartObject();
        foreach (var (name, schema, value) in fields)
        {
            writer.WritePropertyName(name);
            Write(writer, value, schema);
        }

        writer.WriteEndObject();
    }

    // With a decimal point, because dynamic mapping would make 20 a long, and then index 20.5 as 20.
    private static void WriteFraction<T>(Utf8JsonWriter writer, T number)
        where T : IFloatingPointIeee754<T>
    {
        if (!T.IsFinite(number))
            throw new DataException("a number is NaN or infinite, which an index cannot store");
        Span<byte> text = stackalloc byte[40];
        number.TryFormat(text, out var length, "R", CultureInfo.InvariantCulture);
        var hasPoint = text[..length].ContainsAny(".E"u8);
        ".0"u8.CopyTo(text[length..]);
        writer.WriteRawValue(text[..(hasPoint ? length : length + 2)], skipInputValidation: true);
    }
}
