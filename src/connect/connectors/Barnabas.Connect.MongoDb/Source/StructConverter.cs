using System.Text;
using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>Converts BSON values to Connect values of a given schema.</summary>
internal static class StructConverter
{
    /// <exception cref="DataException">The value does not fit the schema.</exception>
    public static object? Convert(Schema schema, BsonValue value, JsonFormat format) =>
        (schema.Type, value) switch
        {
            (_, BsonNull) when schema.IsOptional => null,
            (SchemaType.String, _) => TextOf(value, format),
            (SchemaType.Boolean, BsonBoolean flag) => flag.Value,
            (SchemaType.Int64, _) when schema.Name == LogicalTypes.Timestamp && IntegerOf(value) is { } time => DateTimeOffset
                .FromUnixTimeMilliseconds(time)
                .UtcDateTime,
            (SchemaType.Int64, BsonDateTime or BsonTimestamp) => ToDeclaredUnit(IntegerOf(value)!.Value, schema),
            (SchemaType.Int64, _) when IntegerOf(value) is { } number => number,
            (SchemaType.Int32, _) when IntegerOf(value) is >= int.MinValue and <= int.MaxValue and var number => (int)number,
            (SchemaType.Float64, { IsNumeric: true }) => value.ToDouble(),
            (SchemaType.Float32, { IsNumeric: true }) => (float)value.ToDouble(),
            (SchemaType.Bytes, _) when schema.Name == LogicalTypes.Decimal && DecimalOf(value) is { } number => number.WithScale(LogicalTypes.ScaleOf(schema)),
            (SchemaType.Bytes, BsonBinaryData binary) => binary.Bytes,
            (SchemaType.Bytes, BsonString text) => Encoding.UTF8.GetBytes(text.Value),
            (SchemaType.Bytes, BsonDocument document) => document.ToBytes(),
            (SchemaType.Array, BsonArray array) => array.Select(item => Convert(schema.ValueSchema!, item, format)).ToList(),
            (SchemaType.Map, BsonDocument map) => map.DistinctBy(entry => entry.Name)
                .ToDictionary(entry => (object)entry.Name, entry => Convert(schema.ValueSchema!, entry.Value, format)),
            (SchemaType.Struct, BsonDocument document) => ToStruct(schema, document, format),
            _ => throw new DataException($"A value of the BSON type {value.BsonType} does not fit {schema}"),
        };

    /// <summary>Returns a finite Decimal128 as a decimal, and null for any other value.</summary>
    public static BigDecimal? DecimalOf(BsonValue value) =>
        value is BsonDecimal128 { Value: var number } && !Decimal128.IsNaN(number) && !Decimal128.IsInfinity(number)
            ? BigDecimal.Parse(number.ToString())
            : null;

    private static long? IntegerOf(BsonValue value) =>
        value switch
        {
            BsonInt32 or BsonInt64 => value.ToInt64(),
            BsonDouble { Value: > -9e18 and < 9e18 and var number } when double.IsInteger(number) => (long)number,
            BsonDateTime date => date.MillisecondsSinceEpoch,
            BsonTimestamp timestamp => (uint)timestamp.Timestamp * 1000L,
            _ => null,
        };

    private static long ToDeclaredUnit(long milliseconds, Schema schema)
    {
        var unit = TimeUnits.Of(schema);
        var count = unit switch
        {
            "timestamp-micros" => (Int128)milliseconds * 1000,
            "timestamp-nanos" => (Int128)milliseconds * 1_000_000,
            _ => milliseconds,
        };
        return count >= long.MinValue && count <= long.MaxValue ? (long)count : throw new DataException($"The date is outside the range of {unit}");
    }

    private static string TextOf(BsonValue value, JsonFormat format) =>
        value is BsonString text ? text.Value
        : JsonFormatter.Format(value, format) is var json && json.StartsWith('"') ? json[1..^1]
        : json;

    private static Struct ToStruct(Schema schema, BsonDocument document, JsonFormat format)
    {
        var result = new Struct(schema);
        foreach (var field in schema.Fields)
        {
            try
            {
                result.Put(field, document.FieldAt(field.Name) is { } value ? Convert(field.Schema, value, format) : field.Schema.DefaultValue);
            }
            catch (DataException error)
            {
                throw new DataException($"Field {field.Name}: {error.Message}");
            }
        }

        return result;
    }
}
