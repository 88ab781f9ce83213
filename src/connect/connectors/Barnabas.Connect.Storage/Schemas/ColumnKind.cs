using System.Text;
using System.Text.Json;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Json;
using Barnabas.Connect.PlainJson;

namespace Barnabas.Connect.Storage.Schemas;

/// <summary>Connect's physical and logical types in one list.</summary>
internal enum ColumnKind
{
    Boolean,
    Int8,
    Int16,
    Int32,
    Int64,
    Float32,
    Float64,
    String,
    Bytes,
    Decimal,
    Date,
    Time,
    Timestamp,
    Array,
    Map,
    Struct,
}

internal static class ColumnSchemas
{
    /// <summary>The maximum precision of a decimal column, which is Spark's, and the precision if the schema declares none.</summary>
    public const int DecimalPrecision = 38;

    /// <summary>The maximum nesting of structs, arrays and maps.</summary>
    public const int MaxDepth = SchemaInference.MaxDepth;

    public static ColumnKind Kind(this Schema schema) =>
        schema.Type switch
        {
            SchemaType.String => ColumnKind.String,
            SchemaType.Float64 => ColumnKind.Float64,
            SchemaType.Int64 => schema.Name == LogicalTypes.Timestamp ? ColumnKind.Timestamp : ColumnKind.Int64,
            SchemaType.Int32 => schema.Name switch
            {
                LogicalTypes.Date => ColumnKind.Date,
                LogicalTypes.Time => ColumnKind.Time,
                _ => ColumnKind.Int32,
            },
            SchemaType.Bytes => schema.Name == LogicalTypes.Decimal ? ColumnKind.Decimal : ColumnKind.Bytes,
            SchemaType.Boolean => ColumnKind.Boolean,
            SchemaType.Int8 => ColumnKind.Int8,
            SchemaType.Int16 => ColumnKind.Int16,
            SchemaType.Float32 => ColumnKind.Float32,
            SchemaType.Array => ColumnKind.Array,
            SchemaType.Map => ColumnKind.Map,
            _ => ColumnKind.Struct,
        };

    public static int PrecisionIn(this Schema schema, DatasetTypes types) =>
        types != DatasetTypes.Plain && LogicalTypes.PrecisionOf(schema) is { } declared ? Math.Min(declared, DecimalPrecision) : DecimalPrecision;

    /// <summary>Returns the unit, as in <see cref="TimeUnits"/>, of a column that is stored as a date or time; otherwise null.</summary>
    public static string? TimeUnitIn(this Schema schema, DatasetTypes types) =>
        (schema.Type, TimeUnits.Of(schema)) switch
        {
            _ when schema.Kind() is ColumnKind.Date or ColumnKind.Time or ColumnKind.Timestamp => TimeUnits.OfName(schema.Name),
            (SchemaType.Int32, "date") or (SchemaType.Int64, "timestamp-millis" or "timestamp-micros") when types != DatasetTypes.Plain => TimeUnits.Of(schema),
            (SchemaType.Int32, "time-millis") or (SchemaType.Int64, "time-micros" or "time-nanos" or "timestamp-nanos") when types == DatasetTypes.All =>
                TimeUnits.Of(schema),
            _ => null,
        };

    public static int CountColumns(this Schema schema) => SchemaInference.CountColumns(schema);

    /// <summary>Checks that a file can be written with a schema, so that its records are rejected before they are buffered.</summary>
    /// <exception cref="DataException">The format cannot represent the schema.</exception>
    public static void Validate(Schema schema, bool isParquet)
    {
        if (isParquet && schema.Type != SchemaType.Struct)
            throw new DataException($"Parquet needs a struct or a JSON object, but the value has the type {schema.Kind()}. Check value.converter.");
        Visit(schema, 0);

        void Visit(Schema? part, int depth)
        {
            if (part is null)
                throw new DataException("The elements of an array or map have no schema.");
            if (depth > MaxDepth)
                throw SchemaInference.TooDeep();
            switch (part.Kind())
            {
                case ColumnKind.Decimal when LogicalTypes.ScaleOf(part) is < 0 or > DecimalPrecision:
                    throw new DataException($"The scale of a decimal must be between 0 and {DecimalPrecision}.");
                case ColumnKind.Map when isParquet && part.KeySchema!.Type is SchemaType.Struct or SchemaType.Array or SchemaType.Map:
                    throw new DataException("The keys of a map must have a primitive type in Parquet.");
            }

            if (part.Type == SchemaType.Map)
                Visit(part.KeySchema, depth + 1);
            if (part.Type is SchemaType.Map or SchemaType.Array)
                Visit(part.ValueSchema, depth + 1);
            if (part.Type != SchemaType.Struct)
                return;
            foreach (var field in part.Fields)
            {
                try
                {
                    Visit(field.Schema, depth + 1);
                }
                catch (DataException error)
                {
                    error.PrependField(field.Name);
                    throw;
                }
            }
        }
    }

    /// <summary>Parses a schema in the notation of JsonConverter's envelope.</summary>
    /// <exception cref="DataException">The text is not a schema.</exception>
    public static Schema Parse(string text)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            return JsonSchemas.Read(json.RootElement, new JsonValues(false, true)) ?? throw new DataException("The schema is null.");
        }
        catch (JsonException error)
        {
            throw new DataException($"The schema is not valid JSON: {error.Message}", error);
        }
    }

    public static string ToJson(Schema schema)
    {
        var json = new JsonText();
        JsonSchemas.Write(json, schema, new JsonValues(false, true));
        return Encoding.UTF8.GetString(json.Written);
    }
}
