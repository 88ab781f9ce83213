using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The schemas of a schemaless record's fields. Their values have any type, whatever the schema's type says.</summary>
internal static class AnyValue
{
    public const string Name = "barnabas.schemaless.Any";
    public const string NestedName = "barnabas.schemaless.Nested";

    /// <summary>A field that has a column.</summary>
    public static Schema Schema { get; } = SchemaBuilder.OfType(SchemaType.String).Named(Name).Optional().Build();

    /// <summary>An object or array, whose new column has a JSON type.</summary>
    public static Schema Nested { get; } = SchemaBuilder.OfType(SchemaType.String).Named(NestedName).Optional().Build();
}

/// <summary>
/// The value of a field that a record lacks. Unlike a null, it gives a new row the column's default, and leaves the column of an existing row
/// unchanged. It lets records with different fields share a statement.
/// </summary>
internal sealed class Absent
{
    private Absent() { }

    public static Absent Value { get; } = new();
}

/// <summary>The rows that can share a statement if some of them lack a column.</summary>
internal enum Omission
{
    /// <summary>None: all rows have the column, or all lack it.</summary>
    Unsupported,

    /// <summary>Those whose value is not null, because a null marks the absence.</summary>
    WithoutNulls,
    Supported,
}
