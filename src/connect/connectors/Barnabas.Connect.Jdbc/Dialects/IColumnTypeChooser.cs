using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>A sink dialect in which the type of a new column depends on more than the field's schema.</summary>
internal interface IColumnTypeChooser
{
    /// <summary>The type for a field in <c>timestamp.fields.list</c>, which is more precise than Connect's Timestamp.</summary>
    string PreciseTimestampType { get; }

    /// <summary>Returns the type of a primary key column, or null if there is none.</summary>
    /// <param name="schema">The column's schema.</param>
    /// <param name="key">The schemas of all columns of the primary key.</param>
    string? KeyTypeFor(Schema schema, IReadOnlyList<Schema> key);
}
