using Barnabas.Connect.Sql.Engine;

namespace Barnabas.Connect.Sql.Tables;

/// <summary>Decides the columns of a topic's table for one query. Performs no I/O.</summary>
/// <param name="sql">The query.</param>
/// <param name="declared">The columns whose types the user chose.</param>
internal sealed class ColumnInference(string sql, IReadOnlyList<Column> declared)
{
    private readonly Use _ordering = Use.Rank | (QueryPlan.Mentions(sql, "order") ? Use.Sort : Use.None);

    /// <summary>The fields whose types an earlier run has inferred.</summary>
    public IReadOnlyList<Column> Pinned { get; init; } = [];

    /// <summary>The columns that follow the fields.</summary>
    public IReadOnlyList<Column> Metadata { get; init; } = Column.AllMetadata;

    /// <summary>Returns whether no fraction will follow a field's integers.</summary>
    public Func<string, bool> KeepsIntegers { get; init; } = _ => true;

    /// <summary>Whether more records will follow. A field that was only null then has no column yet.</summary>
    public bool IsOpenEnded { get; init; }

    /// <summary>Returns the table's columns.</summary>
    /// <param name="fields">The fields that the records had.</param>
    /// <param name="uses">The query's uses of fields and JSON paths. Null returns a column for every field, with which to find them.</param>
    /// <param name="addsDeclared">Whether a declared column exists even if no record had its field.</param>
    /// <exception cref="QueryException">No type would give the right result.</exception>
    public List<Column> ColumnsOf(IEnumerable<TopicField> fields, Dictionary<(string Field, string Path), Use>? uses, bool addsDeclared)
    {
        List<Column> columns = [.. Pinned.Where(column => !Column.IsNestedName(column.Field))];
        foreach (var field in fields.Where(field => !Column.IsNestedName(field.Name) && !Pinned.Any(column => column.Field == field.Name)))
        {
            var type = field.FindType(KeepsIntegers(field.Name), UseOf(field.Name));
            if (type is not null || !IsOpenEnded || uses is null)
                columns.Add(new(field.Name, type ?? ColumnType.Text));
        }
        // The first records cannot show that a field will never be a number.
        columns = columns.ConvertAll(column =>
            column with
            {
                AcceptsNumbers = IsOpenEnded && (UseOf(column.Field) & _ordering) == 0,
                IsGuessed = (UseOf(column.Field) & (Use.Number | Use.Time | Use.Date | Use.Json)) == 0,
            }
        );
        var metadata = Metadata
            .Select(column => IsPayload(column) && UseOf(column.Name).HasFlag(Use.Number) ? column with { Type = ColumnType.Real } : column)
            .Select(column => column with { LacksCollation = column.Source == ColumnSource.Window && (UseOf(column.Name) & (Use.Rank | Use.Equal)) == 0 })
            .ToList();
        foreach (var column in declared)
        {
            if (metadata.FindIndex(other => IsPayload(other) && other.HasName(column.Name)) is >= 0 and var part)
                metadata[part] = metadata[part] with { Type = column.Type };
            else if (Find(columns, column.Name) is >= 0 and var index)
                columns[index] = columns[index] with { Type = column.Type, IsDeclared = true, IsGuessed = false };
            else if (addsDeclared)
                columns.Add(column with { IsDeclared = true });
        }

        // SQLite ignores case. Of two such names, the one that the query spells exactly stays unchanged.
        var taken = new HashSet<string>(Column.AllMetadata.Concat(Metadata).Select(column => column.Name), StringComparer.OrdinalIgnoreCase);
        var ranked = columns
            .OrderBy(column => !sql.Contains(column.Field, StringComparison.Ordinal))
            .ThenByDescending(column => column.Field, StringComparer.Ordinal);
        var renamed = ranked
            .Where(column => !taken.Add(column.Field))
            .ToList()
            .ToDictionary(column => column.Field, column => Column.Reserve(column.Field, taken));
        return [.. columns.Select(column => column with { Name = renamed.GetValueOrDefault(column.Field, column.Field) }).Concat(metadata).Select(WithPaths)];

        Use UseOf(string field) => uses?.GetValueOrDefault((field, "")) ?? Use.None;

        Column WithPaths(Column column)
        {
            if (column.Type is not (ColumnType.Json or ColumnType.Text) || !UseOf(column.Field).HasFlag(Use.Json) || QueryPlan.Mentions(sql, "json_valid"))
                return column;
            var nested = Column.FormatList(
                uses!
                    .Where(use => use.Key.Field == column.Field && (use.Value & (_ordering | Use.Number)) != 0 && NestedValues.IsPath($"${use.Key.Path}"))
                    .Select(use => new Column($"${use.Key.Path}", FindNestedType(Column.NestedName(column.Field, $"${use.Key.Path}"), use.Value, fields)))
                    .OrderBy(path => path.Name, StringComparer.Ordinal)
            );
            // The values of an inferred JSON column are valid JSON already.
            return (column, nested) is ({ Type: ColumnType.Json, IsDeclared: false } and { Source: ColumnSource.Field or ColumnSource.Headers }, "")
                ? column
                : column with
                {
                    Nested = nested,
                };
        }
    }

    /// <summary>Returns the index of a field's column, preferring the exact case, or -1.</summary>
    public static int Find(List<Column> columns, string name) =>
        columns.FindIndex(column => column.Name == name) is >= 0 and var exact ? exact : columns.FindIndex(column => column.HasName(name));

    private static bool IsPayload(Column column) => column.Source is ColumnSource.Key or ColumnSource.Value;

    private ColumnType FindNestedType(string name, Use use, IEnumerable<TopicField> fields)
    {
        var known = fields.FirstOrDefault(field => field.Name == name) ?? new(name);
        return (Pinned.FirstOrDefault(column => column.Field == name)?.Type ?? known.FindType(keepsIntegers: false, use)) switch
        {
            ColumnType.Timestamp when use.HasFlag(Use.OtherNotation) => throw new QueryException(
                $"{name} is a nested time, which SQLite compares as text. Put the other operand in datetime(), as in datetime('2027-01-10')."
            ),
            null when use.HasFlag(Use.Date) => ColumnType.Text,
            null or ColumnType.Bigint or ColumnType.Boolean => ColumnType.Real,
            { } type => type,
        };
    }
}
