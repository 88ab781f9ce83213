using System.Globalization;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>
/// Lists the kinds of fields whose meaning a column keeps. Any other pair is a mismatch, such as a time in a numeric column. The sink does not resolve a
/// mismatch, because the column may store epoch times on purpose, and its values have no counterpart in the field's type. Performs no I/O.
/// </summary>
internal static class ColumnMismatch
{
    /// <summary>Returns the test for a value that would lose its meaning, or null if no value of the schema would.</summary>
    /// <param name="column">The column.</param>
    /// <param name="schema">The field's schema.</param>
    /// <param name="mayWiden">Whether the sink may widen the column, as from a date to a timestamp.</param>
    public static Func<object, bool>? For(TargetColumn column, Schema schema, bool mayWiden)
    {
        if (column.IsGenerated || schema.Name is AnyValue.Name or AnyValue.NestedName)
            return null;
        var (kind, isArray) = TypeKinds.Of(schema);
        if (column.Delimiter is not null && !isArray)
            return _ => true;
        if (column.TypeName == "interval" && ProtobufDuration.Matches(column.Delimiter is null ? schema : ElementOf(schema)))
            return null;
        if (kind == FieldKind.Text && !isArray && (TypeKinds.Of(column) is ColumnKind.Date or ColumnKind.Time || column.TypeName == "interval"))
            return value => value is string text && !KeepsText(column, schema, text);
        if (kind == FieldKind.Bytes && TypeKinds.Of(column) == ColumnKind.Uuid)
            return value => value is not byte[] { Length: 16 };
        return Keeps(column, ElementOf(schema), isArray && column.Delimiter is null ? FieldKind.Nested : kind, mayWiden) ? null : _ => true;
    }

    /// <summary>Whether the field is a time whose count exceeds the integer column, so that the column cannot be meant for it.</summary>
    public static bool IsTooNarrow(TargetColumn column, Schema schema) =>
        ElementOf(schema).Type == SchemaType.Int64
        && TypeKinds.Of(schema).Kind is FieldKind.Time or FieldKind.Timestamp
        && TypeKinds.Of(column) == ColumnKind.Integer
        && column.TypeName is not ("int8" or "bigint");

    private static Schema ElementOf(Schema schema) => schema is { Type: SchemaType.Array, ValueSchema: { } element } ? ElementOf(element) : schema;

    private static bool Keeps(TargetColumn column, Schema schema, FieldKind field, bool mayWiden)
    {
        // The sink itself stores durations and nanoseconds as integers.
        var isCount = field == FieldKind.Duration || TimeUnits.Of(schema) is "time-nanos" or "timestamp-nanos";
        return (TypeKinds.Of(column), column.TypeName) switch
        {
            (ColumnKind.Text, _) => true,
            (ColumnKind.Integer or ColumnKind.Fraction, _) when isCount => column.TypeName is "int8" or "bigint"
                || column.DeclaredType is "numeric" or "numeric[]"
                || (field == FieldKind.Duration && mayWiden),
            (ColumnKind.Boolean or ColumnKind.Integer or ColumnKind.Fraction, _) => field is FieldKind.Boolean or FieldKind.Number or FieldKind.Text,
            (ColumnKind.Json, _) => field is FieldKind.Boolean or FieldKind.Number or FieldKind.Text or FieldKind.Nested,
            (ColumnKind.Uuid, _) => field == FieldKind.Text,
            (_, "date") => field is FieldKind.Date or FieldKind.Text || (field == FieldKind.Timestamp && mayWiden),
            (ColumnKind.Date, _) => field is FieldKind.Date or FieldKind.Timestamp or FieldKind.Text,
            (ColumnKind.Time, _) => field is FieldKind.Time or FieldKind.Text,
            (_, "interval") => field is FieldKind.Time or FieldKind.Duration or FieldKind.Text,
            (ColumnKind.Binary, _) => field == FieldKind.Bytes,
            (_, "binary" or "varbinary" or "tinyblob" or "blob" or "mediumblob" or "longblob") => field is FieldKind.Bytes or FieldKind.Text,
            (_, "money" or "year" or "oid") => field is FieldKind.Number or FieldKind.Text,
            (_, "bit" or "varbit") => field is FieldKind.Boolean or FieldKind.Bytes or FieldKind.Text,
            (_, "enum" or "set" or "char" or "bpchar" or "citext" or "inet" or "cidr" or "macaddr" or "xml") => field == FieldKind.Text,

            // Spatial types, hstore and the types of extensions.
            _ => field is FieldKind.Text or FieldKind.Bytes or FieldKind.Nested,
        };
    }

    // Databases read a number as a time, and drop the part of a zoned time that the column lacks.
    private static bool KeepsText(TargetColumn column, Schema schema, string text) =>
        schema.Name switch
        {
            "io.debezium.time.ZonedTimestamp" => TypeKinds.Of(column) == ColumnKind.Date,
            "io.debezium.time.ZonedTime" => TypeKinds.Of(column) == ColumnKind.Time,
            "io.debezium.data.Json" or "io.debezium.data.Uuid" => false,
            _ => MySqlTypeHints.Of(schema) is not null
                || !(double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number)),
        };
}
