using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>How rows are written to a table.</summary>
public enum WriteMode
{
    /// <summary>Inserts rows.</summary>
    Insert,

    /// <summary>Inserts rows or updates existing ones.</summary>
    Upsert,

    /// <summary>Updates existing rows.</summary>
    Update,

    /// <summary>Deletes rows.</summary>
    Delete,
}

/// <summary>A write operation that applies to a batch of rows.</summary>
/// <param name="Table">The table.</param>
/// <param name="Mode">The write mode.</param>
/// <param name="Keys">The primary key's columns.</param>
/// <param name="Values">The other columns.</param>
public sealed record TableWrite(TargetTable Table, WriteMode Mode, IReadOnlyList<WriteColumn> Keys, IReadOnlyList<WriteColumn> Values)
{
    /// <summary>All columns in row order: keys, then values.</summary>
    public IReadOnlyList<WriteColumn> Columns { get; } = [.. Keys, .. Values];

    /// <summary>
    /// Whether this write is still valid for a newer definition of the table: the name, bulk insert support, dependencies and written columns are unchanged.
    /// </summary>
    internal bool IsValidFor(TargetTable current) =>
        current.Name == Table.Name
        && current.TakesBulk == Table.TakesBulk
        && current.ObservesAssignments == Table.ObservesAssignments
        && current.Dependencies == Table.Dependencies
        && Columns.All(column => current.Columns.Contains(column.Target));

    /// <summary>The result of <see cref="ISinkDialect.OmissionOf"/> for a dialect whose statements can test a flag for each row and column.</summary>
    internal Omission OmissionWithFlags(TargetColumn column) =>
        (Mode == WriteMode.Update || column.DefaultSql is not null) && (Mode == WriteMode.Insert || !Table.ObservesAssignments)
            ? Omission.Supported
            : Omission.Unsupported;
}

/// <summary>A column that is written.</summary>
/// <param name="Target">The column.</param>
/// <param name="Schema">The schema of its values.</param>
public sealed record WriteColumn(TargetColumn Target, Schema Schema)
{
    /// <summary>Whether some rows have <see cref="Absent"/> as its value.</summary>
    internal bool IsSometimesAbsent { get; init; }
}

/// <summary>A write with its rows.</summary>
internal readonly record struct WriteRun(TableWrite Write, IReadOnlyList<object?[]> Rows);
