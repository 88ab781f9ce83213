namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>A table that rows are written to.</summary>
/// <param name="Name">Its schema-qualified SQL name.</param>
/// <param name="Columns">Its columns, in order.</param>
public sealed record TargetTable(string Name, IReadOnlyList<TargetColumn> Columns)
{
    /// <summary>Whether it is a view, which cannot be extended.</summary>
    public bool IsView { get; init; }

    /// <summary>Whether bulk inserts are possible, because no policies, rules or view triggers intervene.</summary>
    public bool TakesBulk { get; init; }

    /// <summary>A fingerprint of the definition, such as the column types, used to detect changes; empty if not needed.</summary>
    public string Types { get; init; } = "";

    /// <summary>Whether a trigger, rule or view may distinguish a column that an upsert or update omits from one that it sets to its current value.</summary>
    internal bool ObservesAssignments { get; init; }

    /// <summary>Decides which changes the sink may reorder.</summary>
    internal RowDependencies Dependencies { get; init; } = RowDependencies.Unknown;

    /// <summary>The column names of each unique index, if an upsert matches any of them. Otherwise empty.</summary>
    internal IReadOnlyList<string[]> UniqueKeys { get; init; } = [];

    /// <summary>Whether it is known to have no unique index, so that an upsert would insert every row.</summary>
    internal bool LacksUniqueKey { get; init; }

    /// <summary>Whether an upsert must not match a key that is only equal in the column's collation.</summary>
    internal bool HasExactKeys { get; init; }

    /// <summary>Finds the column for a field by exact name, or else by a unique case-insensitive match.</summary>
    public TargetColumn? Find(string name)
    {
        TargetColumn? found = null;
        foreach (var column in Columns)
        {
            if (column.Name == name)
                return column;
            if (!column.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
                continue;
            if (found is not null)
                return null;
            found = column;
        }

        return found;
    }
}

/// <summary>A column that values are written to.</summary>
/// <param name="Name">Its name, as the database has it.</param>
/// <param name="TypeName">The plain type name: the element type for an array, and the base type for a domain.</param>
public sealed record TargetColumn(string Name, string TypeName)
{
    /// <summary>The SQL suffix that casts a value to the column's type.</summary>
    public string Cast { get; init; } = "";

    /// <summary>The array element delimiter, or null if the column is not an array.</summary>
    public char? Delimiter { get; init; }

    /// <summary>Whether it is a generated column, which cannot be written.</summary>
    public bool IsGenerated { get; init; }

    /// <summary>Whether it is an identity column, whose generated value cannot be updated.</summary>
    public bool IsIdentity { get; init; }

    /// <summary>Whether the column is known to be NOT NULL without a default.</summary>
    internal bool IsRequired { get; init; }

    /// <summary>Whether the column is known to reject null.</summary>
    internal bool IsNotNull { get; init; }

    /// <summary>Whether the column is known to be part of the primary key.</summary>
    internal bool IsKey { get; init; }

    /// <summary>The type with its sizes, such as <c>numeric(10,2)</c>; null if the sink must not change it, as for a domain.</summary>
    internal string? DeclaredType { get; init; }

    /// <summary>Whether it is a text column that accepts only JSON, as MariaDB's JSON type is.</summary>
    internal bool HoldsJson { get; init; }

    /// <summary>The SQL expression that has the same effect in an insert as omitting the column, such as <c>NULL</c>; null if none is known.</summary>
    internal string? DefaultSql { get; init; }

    /// <summary>The maximum number of characters, if the dialect has to enforce it.</summary>
    internal int? MaxLength { get; init; }

    /// <summary>The size of a fixed-length binary column, if the dialect checks it.</summary>
    internal int? MaxBytes { get; init; }
}
