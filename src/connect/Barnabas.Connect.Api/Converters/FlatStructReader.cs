using System.Text;
using System.Text.Json;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Converters;

/// <summary>
/// A fast path for the most common payload: a flat struct, such as a table row, whose fields are in schema order. Reads the payload in one pass, without a
/// <see cref="JsonDocument"/>. <see cref="JsonValues"/> handles all other payloads and reports all errors. Thread-safe.
/// </summary>
internal sealed class FlatStructReader
{
    private static readonly object True = true;
    private static readonly object False = false;

    private readonly Schema _schema;
    private readonly Column[] _columns;

    private FlatStructReader(Schema schema, Column[] columns) => (_schema, _columns) = (schema, columns);

    private enum Kind
    {
        Unsupported,
        Int8,
        Int16,
        Int32,
        Int64,
        Float32,
        Float64,
        Boolean,
        String,
        Date,
        Time,
        Timestamp,
    }

    /// <summary>Returns null unless the schema is a struct whose fields are all numbers, booleans, strings or times.</summary>
    public static FlatStructReader? For(Schema schema)
    {
        if (schema.Type != SchemaType.Struct || LogicalTypes.IsLogical(schema))
            return null;
        Column[] columns = [.. schema.Fields.Select(field => new Column(Encoding.UTF8.GetBytes(field.Name), KindOf(field.Schema), AcceptsNull(field.Schema)))];
        return Array.Exists(columns, column => column.Kind == Kind.Unsupported) ? null : new FlatStructReader(schema, columns);
    }

    /// <summary>Reads a payload. Returns null if it is invalid or is not a flat struct with its fields in schema order.</summary>
    public Struct? TryRead(ReadOnlySpan<byte> json)
    {
        try
        {
            var reader = new Utf8JsonReader(json);
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
                return null;
            var values = new object?[_columns.Length];
            for (var i = 0; i < values.Length; i++)
            {
                var column = _columns[i];
                if (!reader.Read() || reader.TokenType != JsonTokenType.PropertyName || !reader.ValueTextEquals(column.Name) || !reader.Read())
                    return null;
                if (reader.TokenType == JsonTokenType.Null && column.AcceptsNull)
                    continue;
                if ((values[i] = ReadValue(ref reader, column.Kind)) is null)
                    return null;
            }

            return reader.Read() && reader.TokenType == JsonTokenType.EndObject && !reader.Read() ? new Struct(_schema, values) : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or DataException)
        {
            return null;
        }
    }

    // Whether a default replaces a null depends on the converter's configuration.
    private static bool AcceptsNull(Schema schema) => schema.IsOptional && schema.DefaultValue is null;

    private static Kind KindOf(Schema schema) =>
        (schema.Name, schema.Type) switch
        {
            (LogicalTypes.Date, SchemaType.Int32) => Kind.Date,
            (LogicalTypes.Time, SchemaType.Int32) => Kind.Time,
            (LogicalTypes.Timestamp, SchemaType.Int64) => Kind.Timestamp,
            _ when LogicalTypes.IsLogical(schema) => Kind.Unsupported,
            (_, SchemaType.Int8) => Kind.Int8,
            (_, SchemaType.Int16) => Kind.Int16,
            (_, SchemaType.Int32) => Kind.Int32,
            (_, SchemaType.Int64) => Kind.Int64,
            (_, SchemaType.Float32) => Kind.Float32,
            (_, SchemaType.Float64) => Kind.Float64,
            (_, SchemaType.Boolean) => Kind.Boolean,
            (_, SchemaType.String) => Kind.String,
            _ => Kind.Unsupported,
        };

    // Adding zero turns a negative zero into zero, as JsonValues does.
    private static object? ReadValue(ref Utf8JsonReader reader, Kind kind) =>
        (reader.TokenType, kind) switch
        {
            (JsonTokenType.String, Kind.String) => reader.GetString(),
            (JsonTokenType.True, Kind.Boolean) => True,
            (JsonTokenType.False, Kind.Boolean) => False,
            (JsonTokenType.Number, Kind.Int8) when reader.TryGetSByte(out var number) => number,
            (JsonTokenType.Number, Kind.Int16) when reader.TryGetInt16(out var number) => number,
            (JsonTokenType.Number, Kind.Int32) when reader.TryGetInt32(out var number) => number,
            (JsonTokenType.Number, Kind.Int64) when reader.TryGetInt64(out var number) => number,
            (JsonTokenType.Number, Kind.Float32) when reader.TryGetSingle(out var number) && JsonNumber.IsExact(number, reader.ValueSpan) => number + 0f,
            (JsonTokenType.Number, Kind.Float64) when reader.TryGetDouble(out var number) && JsonNumber.IsExact(number, reader.ValueSpan) => number + 0d,
            (JsonTokenType.Number, Kind.Date) when reader.TryGetInt32(out var days) => LogicalTypes.FromDays(days),
            (JsonTokenType.Number, Kind.Time) when reader.TryGetInt32(out var milliseconds) => LogicalTypes.FromMillisecondsOfDay(milliseconds),
            (JsonTokenType.Number, Kind.Timestamp) when reader.TryGetInt64(out var milliseconds) => LogicalTypes.FromMilliseconds(milliseconds),
            _ => null,
        };

    private readonly record struct Column(byte[] Name, Kind Kind, bool AcceptsNull);
}
