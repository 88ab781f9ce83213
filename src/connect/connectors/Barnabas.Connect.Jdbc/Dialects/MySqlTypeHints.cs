using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// A schema parameter that names the MySQL type of a source column whose values can have different Connect types. The sink uses this hint to create a column
/// that can hold all such values, whichever value arrives first.
/// </summary>
internal static class MySqlTypeHints
{
    public const string Unsigned = "bigint unsigned";
    public const string Year = "year";
    public const string Date = "date";
    public const string Time = "time";
    public const string DateAndTime = "datetime";

    private const string Parameter = "mysql.type";

    public static SchemaBuilder WithHint(this SchemaBuilder schema, string type) => schema.Parameter(Parameter, type);

    public static string? Of(Schema schema) => schema.Parameters.GetValueOrDefault(Parameter);

    /// <summary>Returns the column type for a hint; null if there is none, or if a transform has changed the field's type.</summary>
    public static string? ColumnTypeFor(Schema schema) =>
        (Of(schema), schema.Type, schema.Name) switch
        {
            (Unsigned, SchemaType.Int64, null) or (Unsigned, _, LogicalTypes.Decimal) => "BIGINT UNSIGNED",
            (Year or Date, SchemaType.String, _) => "DATE",
            (Time, SchemaType.String, _) => "TIME(3)",
            (DateAndTime, SchemaType.String, _) => "DATETIME(3)",
            _ => null,
        };
}
