using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>
/// One write for the plans of a table that differ only in the columns that they have, such as those of two versions of a schema. A row is
/// <see cref="Absent"/> in the columns that its plan lacks. Performs no I/O.
/// </summary>
internal sealed class SharedWrite(RowPlan first)
{
    private readonly List<RowPlan> _plans = [first];
    private readonly Dictionary<RowPlan, int[]> _positions = [];

    public TableWrite Write { get; private set; } = first.Write!;

    public bool HasSeveralPlans => _plans.Count > 1;

    /// <summary>Adds a plan if its rows can share the statements of the others. Call it before <see cref="ValuesOf"/>.</summary>
    public bool TryAdd(RowPlan plan, ISinkDialect dialect)
    {
        var other = plan.Write!;
        if (
            plan.IsSchemaless
            || first.IsSchemaless
            || other.Mode != Write.Mode
            || other.Keys.Count != Write.Keys.Count
            || !other.Keys.Zip(Write.Keys, AreAlike).All(isAlike => isAlike)
            || other.Values.Any(column => Find(Write, column) is { } known && !AreAlike(known, column))
        )
            return false;
        var added = other.Values.Where(column => Find(Write, column) is null).ToList();
        var union = new TableWrite(other.Table, Write.Mode, Write.Keys, [.. Write.Values, .. added]);
        var optional = added.Concat(Write.Values.Where(column => Find(other, column) is null));
        if (optional.Any(column => dialect.OmissionOf(union, column.Target) != Omission.Supported))
            return false;
        Write = union;
        _plans.Add(plan);
        return true;
    }

    public object?[] ValuesOf(Row row)
    {
        if (!HasSeveralPlans)
            return row.Values;
        if (!_positions.TryGetValue(row.Plan, out var positions))
        {
            var names = row.Plan.Write!.Columns.Select(column => column.Target.Name).ToList();
            _positions[row.Plan] = positions = [.. Write.Columns.Select(column => names.IndexOf(column.Target.Name))];
        }

        var values = new object?[positions.Length];
        for (var i = 0; i < values.Length; i++)
            values[i] = positions[i] < 0 ? Absent.Value : row.Values[positions[i]];
        return values;
    }

    private static WriteColumn? Find(TableWrite write, WriteColumn column) => write.Values.FirstOrDefault(other => other.Target.Name == column.Target.Name);

    // A schema's default is already in the row.
    private static bool AreAlike(WriteColumn left, WriteColumn right) =>
        left.Target == right.Target
        && (
            left.Schema.Equals(right.Schema)
            || (
                left.Schema is { Name: null, Parameters.Count: 0, Type: not (SchemaType.Struct or SchemaType.Array or SchemaType.Map) }
                && right.Schema is { Name: null, Parameters.Count: 0 }
                && left.Schema.Type == right.Schema.Type
            )
        );
}
