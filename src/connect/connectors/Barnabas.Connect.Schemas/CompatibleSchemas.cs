using System.Globalization;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas;

/// <summary>
/// Keeps a source's schema backward compatible with the subject's latest version. It can change because a column is added as NOT NULL, or
/// because a plugin derives it from each value.
/// </summary>
internal static class CompatibleSchemas
{
    // Avro promotes each of these to the later ones.
    private static readonly SchemaType[] Numbers =
    [
        SchemaType.Int8,
        SchemaType.Int16,
        SchemaType.Int32,
        SchemaType.Int64,
        SchemaType.Float32,
        SchemaType.Float64,
    ];

    /// <summary>
    /// Returns the schema in which each field that is missing or optional in the earlier version is optional, unless it is new and has a default. A field
    /// keeps its earlier type if that type is wider, or if it has no values other than null and the new type is not.
    /// </summary>
    public static Schema Adapt(Schema schema, Schema? earlier, IReadOnlyList<object> values)
    {
        // The default of a struct is bound to its schema.
        if (schema.DefaultValue is Struct)
            return schema;
        var isOptional = schema.IsOptional || (earlier?.IsOptional ?? schema.DefaultValue is null);
        if (earlier is not null && schema.DefaultValue is null && (IsWider(earlier, schema) || (values.Count == 0 && !CanRead(schema.Type, earlier.Type))))
            return earlier.IsOptional == isOptional ? earlier : WithFields(SchemaBuilder.Like(earlier).Optional(isOptional), earlier, field => field.Schema);
        if (schema.Type == SchemaType.Array && earlier?.Type == SchemaType.Array && schema.DefaultValue is null)
        {
            var item = Adapt(
                schema.ValueSchema!,
                earlier.ValueSchema,
                [.. values.OfType<IReadOnlyList<object?>>().SelectMany(items => items).OfType<object>()]
            );
            if (!item.Equals(schema.ValueSchema))
                return SchemaBuilder.Array(item).Named(schema.Name).Optional(isOptional).Build();
        }

        return WithFields(SchemaBuilder.Like(schema).Optional(isOptional), schema, field =>
            earlier is null
                ? field.Schema
                : Adapt(field.Schema, earlier.Field(field.Name)?.Schema, [.. values.OfType<Struct>().SelectMany(row => ValuesOf(row, field))])
        );
    }

    /// <summary>Converts a value to the adapted schema. A value of another type is kept, and fails validation.</summary>
    public static object? Project(object? value, Schema target)
    {
        switch (value, target.Type)
        {
            case (Struct source, SchemaType.Struct):
                var projected = new Struct(target);
                foreach (var field in source.Schema.Fields)
                    projected.Put(field.Name, Project(source.Get(field), target.Field(field.Name)?.Schema ?? field.Schema));
                return projected;
            case (IReadOnlyList<object?> items, SchemaType.Array):
                return items.Select(item => Project(item, target.ValueSchema!)).ToList();
            case (sbyte or short or int, SchemaType.Int64):
                return Convert.ToInt64(value, CultureInfo.InvariantCulture);
            case (sbyte or short or int, SchemaType.Float64):
                return Convert.ToDouble(value, CultureInfo.InvariantCulture);
            case (long number and >= -InferredTypes.MaxExactDouble and <= InferredTypes.MaxExactDouble, SchemaType.Float64):
                return (double)number;
            case (float number, SchemaType.Float64):
                return (double)number;
            case (BigDecimal number, SchemaType.Bytes) when target.Name == LogicalTypes.Decimal:
                return number.WithScale(LogicalTypes.ScaleOf(target));
            default:
                return value;
        }
    }

    // Fields of one record type, such as the row before and after a change, must be adapted alike, because Avro allows one definition per name.
    private static IEnumerable<object> ValuesOf(Struct parent, Field field) =>
        (field.Schema is { Type: SchemaType.Struct, Name: not null } ? parent.Schema.Fields.Where(other => other.Schema.Equals(field.Schema)) : [field])
            .Select(parent.GetWithoutDefault)
            .OfType<object>();

    private static bool CanRead(SchemaType reader, SchemaType writer) =>
        reader == writer || (Array.IndexOf(Numbers, writer) is >= 0 and var rank && Array.IndexOf(Numbers, reader) > rank);

    private static bool IsWider(Schema earlier, Schema schema) =>
        (schema.Name, earlier.Name) switch
        {
            (LogicalTypes.Decimal, LogicalTypes.Decimal) => LogicalTypes.ScaleOf(earlier) > LogicalTypes.ScaleOf(schema)
                && LogicalTypes.PrecisionOf(earlier) is null,
            (null, null) => TimeUnits.Of(earlier) is null
                && TimeUnits.Of(schema) is null
                && (schema.Type, earlier.Type)
                    is
                        (SchemaType.Int8 or SchemaType.Int16 or SchemaType.Int32, SchemaType.Int64)
                        or
                        (SchemaType.Int8 or SchemaType.Int16 or SchemaType.Int32 or SchemaType.Int64 or SchemaType.Float32, SchemaType.Float64),
            _ => false,
        };

    private static Schema WithFields(SchemaBuilder builder, Schema schema, Func<Field, Schema> schemaOf)
    {
        foreach (var field in schema.Fields)
            builder.Field(field.Name, schemaOf(field));
        return builder.Build();
    }
}
