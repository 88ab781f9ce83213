namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>A column of a table.</summary>
/// <param name="Name">Its name.</param>
/// <param name="TypeName">The database's type name, without schema or sizes.</param>
/// <param name="IsNullable">Whether the column allows null.</param>
/// <param name="IsPrimaryKey">Whether it is part of the primary key.</param>
/// <param name="Precision">The precision of a fixed-precision number; otherwise null.</param>
/// <param name="Scale">The scale, which can be negative; null if it is not fixed.</param>
public sealed record ColumnDefinition(string Name, string TypeName, bool IsNullable, bool IsPrimaryKey, int? Precision, int? Scale)
{
    /// <summary>
    /// The full SQL type, with sizes and schema-qualified if it is not on the search path, such as <c>numeric(10,2)</c> or <c>shop.mood[]</c>.
    /// </summary>
    public string SqlType { get; init; } = TypeName;

    /// <summary>Whether it is a serial or identity column.</summary>
    public bool IsAutoIncrement { get; init; }

    /// <summary>Whether it is a generated column, which cannot be written.</summary>
    public bool IsGenerated { get; init; }

    /// <summary>Whether the connection's user may read it.</summary>
    public bool IsReadable { get; init; } = true;

    /// <summary>The <see cref="ResultColumn.Origin"/> of a query's column.</summary>
    internal (string Table, string Column)? Origin { get; init; }
}
