namespace Barnabas.Connect.Cdc.MySql.Definitions;

/// <param name="Name">The column's name.</param>
/// <param name="Definition">Its definition, which may have another name, or null if it is unknown.</param>
/// <param name="LacksDefault">Whether the default is unknown.</param>
internal sealed record KnownColumn(string Name, MySqlColumn? Definition = null, bool LacksDefault = false)
{
    /// <summary>Whether the column may not exist. Only a table whose columns are not listed has such a column.</summary>
    public bool IsOptional { get; init; }

    /// <summary>The type in the last statement that defined the column, or null. It is not stored.</summary>
    public TypeDeclaration? Declaration { get; init; }

    /// <summary>The next redefinition, if the knowledge comes from later statements. Otherwise null.</summary>
    public Redefinition? Next { get; init; }

    public bool IsComplete => Definition is not null && !LacksDefault;
}

/// <summary>
/// The proven part of a table's definition at one binlog position. It can be carried forward or backward over a statement, which loses the parts that the
/// statement changes. Immutable.
/// </summary>
internal sealed record KnownTable
{
    public static KnownTable Unknown { get; } = new();

    /// <summary>A table without columns, to which CREATE TABLE adds its own.</summary>
    public static KnownTable Empty { get; } =
        new()
        {
            IsListed = true,
            PrimaryKey = [],
            UniqueKey = [],
        };

    public static StringComparer Names => StringComparer.OrdinalIgnoreCase;

    public IReadOnlyList<KnownColumn> Columns { get; init; } = [];

    /// <summary>Whether <see cref="Columns"/> has all columns, in their order.</summary>
    public bool IsListed { get; init; }

    /// <summary>The columns of the primary key, empty if there is none, or null if it is unknown.</summary>
    public IReadOnlyList<string>? PrimaryKey { get; init; }

    /// <summary>The unique key that replaces a missing primary key, or null if it is unknown.</summary>
    public IReadOnlyList<string>? UniqueKey { get; init; }

    /// <summary>The maximum number of hidden columns that MariaDB appends to each row.</summary>
    public int HashColumns { get; init; }

    public bool IsVersioned { get; init; }

    /// <summary>The time in Unix epoch seconds at which the stream created the table under its present name, or null.</summary>
    public long? CreatedSeconds { get; init; }

    public bool IsComplete => IsListed && PrimaryKey is not null && (PrimaryKey.Count > 0 || UniqueKey is not null) && Columns.All(column => column.IsComplete);

    public static KnownTable Of(MySqlTable table) =>
        new()
        {
            Columns = [.. table.Columns.Select(column => new KnownColumn(column.Name, column))],
            IsListed = true,
            PrimaryKey = table.HasPrimaryKey ? table.Key : [],
            UniqueKey = table.HasPrimaryKey ? null : table.Key,
            HashColumns = table.HashColumns,
            IsVersioned = table.IsVersioned,
        };

    /// <summary>Returns null if the definition is incomplete.</summary>
    public MySqlTable? ToTable(TableName name) =>
        IsComplete
            ? new(name, [.. Columns.Select(column => column.Definition! with { Name = column.Name })], PrimaryKey is [_, ..] ? PrimaryKey : UniqueKey!)
            : null;

    /// <summary>Whether this definition is complete and equal to the catalog's.</summary>
    public bool Describes(MySqlTable table) =>
        IsComplete
        && (HashColumns, IsVersioned, PrimaryKey!.Count > 0, Columns.Count) == (table.HashColumns, table.IsVersioned, table.HasPrimaryKey, table.Columns.Count)
        && table.Key.SequenceEqual(table.HasPrimaryKey ? PrimaryKey : UniqueKey!)
        && Columns
            .Zip(table.Columns, (own, other) => (Own: own.Definition! with { Name = own.Name }, Other: other))
            .All(pair => pair.Own with { Labels = pair.Other.Labels } == pair.Other && pair.Own.Labels.SequenceEqual(pair.Other.Labels));

    /// <summary>Returns the definition after a statement.</summary>
    public KnownTable Apply(TableChange change)
    {
        if (change.IsEmpty)
            return this;
        if (!IsListed || change.IsUnknown || ApplyToColumns(change) is not { } columns)
            return Unknown with { CreatedSeconds = CreatedSeconds, IsVersioned = IsVersioned && !change.IsUnknown };
        var primaryKey = change.DropsPrimaryKey ? [] : Follow(PrimaryKey);
        return this with
        {
            Columns = columns,
            PrimaryKey = primaryKey is [_, ..] ? primaryKey : change.PrimaryKey ?? primaryKey,
            UniqueKey = change.ChangesUniqueKeys || change.DropsPrimaryKey ? null : Follow(UniqueKey),
        };

        IReadOnlyList<string>? Follow(IReadOnlyList<string>? key)
        {
            var clauses = key?.Select(name =>
                (Name: name, Clause: change.Columns.Find(other => other.Action != ColumnAction.Add && Names.Equals(other.OldName, name)))
            );
            return clauses?.Any(entry => entry.Clause?.Action == ColumnAction.Drop) == false
                ? [.. clauses.Select(entry => entry.Clause?.Name ?? entry.Name)]
                : null;
        }
    }

    /// <summary>Returns the definition before a statement.</summary>
    public KnownTable Undo(TableChange change)
    {
        if (change.IsEmpty)
            return this;
        if (change.IsUnknown || HasOverlap(change) || change.Columns.Exists(clause => clause.IsConditional && !Names.Equals(clause.OldName, clause.Name)))
            return Unknown;
        var clauses = change.Columns.Where(clause => clause.Action != ColumnAction.Drop).ToDictionary(clause => clause.Name, Names);
        List<KnownColumn> columns = [];

        // An optional column did not exist after a statement that freed its name.
        var freed = change.Columns.Select(clause => clause.OldName).Where(name => !clauses.ContainsKey(name)).ToHashSet(Names);
        foreach (var column in Columns.Where(column => !freed.Contains(column.Name)))
        {
            // If a column existed before ADD COLUMN IF NOT EXISTS, its definition was the same.
            var clause = clauses.GetValueOrDefault(column.Name);
            if (clause is not { Action: ColumnAction.Add, IsConditional: false })
            {
                var isOptional = column.IsOptional || clause?.Action == ColumnAction.Add;
                columns.Add(Carry(column, clause, clause?.OldName, change) with { IsOptional = isOptional, Next = NextOf(column, clause, change) });
            }
        }

        if (HasDuplicates(columns.Select(column => column.Name)))
            return Unknown;

        // A dropped column may have been a part of the key.
        var drops = change.Columns.Exists(clause => clause.Action == ColumnAction.Drop);
        var moves = change.Columns.Exists(clause =>
            clause is { Action: ColumnAction.Redefine, After: not null } or { Action: ColumnAction.Add, IsConditional: true }
        );
        return this with
        {
            Columns = columns,
            IsListed = IsListed && !drops && !moves,
            PrimaryKey =
                drops || change.DropsPrimaryKey ? null
                : change.PrimaryKey is null ? Follow(PrimaryKey)
                : [],
            UniqueKey = Follow(UniqueKey),
        };

        IReadOnlyList<string>? Follow(IReadOnlyList<string>? key) => key?.Select(name => clauses.GetValueOrDefault(name)?.OldName ?? name).ToList();
    }

    /// <summary>Adds the knowledge from another source about the same position. Returns null if the two conflict, which an unlogged statement causes.</summary>
    public KnownTable? Merge(KnownTable other)
    {
        var (main, rest) = IsListed || !other.IsListed ? (this, other) : (other, this);
        var (positions, columns) = (main.Columns.Index().ToDictionary(entry => entry.Item.Name, entry => entry.Index, Names), main.Columns.ToList());
        if (rest.IsListed && !rest.Columns.Select(column => column.Name).SequenceEqual(columns.Select(column => column.Name), Names))
            return null;
        foreach (var column in rest.Columns)
        {
            if (!positions.TryGetValue(column.Name, out var at))
            {
                if (main.IsListed && !column.IsOptional)
                    return null;
                if (!main.IsListed)
                    columns.Add(column);
            }
            else if ((columns[at].Definition, column.Definition) is ({ } own, { } added) && !(own.DecodesLike(added) && added.DecodesLike(own)))
            {
                return null;
            }
            else if (!columns[at].IsComplete && column.Definition is not null)
            {
                columns[at] = column with { IsOptional = columns[at].IsOptional };
            }
            else if (columns[at] is { Definition: null, Declaration: { } declaration } && declaration.DeriveFrom(column.Next) is { } derived)
            {
                columns[at] = columns[at] with { Definition = derived, LacksDefault = true };
            }
        }
        return this with
        {
            Columns = columns.SequenceEqual(Columns) ? Columns : columns,
            IsListed = main.IsListed,
            PrimaryKey = PrimaryKey ?? other.PrimaryKey,
            UniqueKey = UniqueKey ?? other.UniqueKey,
            HashColumns = Math.Max(HashColumns, other.HashColumns),
            IsVersioned = IsVersioned || other.IsVersioned,
        };
    }

    // The servers have special rules for several clauses on one column. Only DROP COLUMN with a new column of the same name is simple.
    private static bool HasOverlap(TableChange change)
    {
        var dropped = change.Columns.Where(clause => clause.Action == ColumnAction.Drop).Select(clause => clause.Name);
        return HasDuplicates(change.Columns.Where(clause => clause.Action != ColumnAction.Add).Select(clause => clause.OldName))
            || HasDuplicates(change.Columns.Where(clause => clause.Action != ColumnAction.Drop).Select(clause => clause.Name))
            || change.Columns.Exists(clause => clause is { Action: ColumnAction.Add, IsConditional: true } && dropped.Contains(clause.Name, Names));
    }

    private static bool HasDuplicates(IEnumerable<string> names) => names.CountBy(name => name, Names).Any(entry => entry.Value > 1);

    private static Redefinition? NextOf(KnownColumn later, ColumnChange? clause, TableChange change) =>
        change.SetsCharset ? null
        : clause?.Action != ColumnAction.Redefine ? later.Next
        : clause.Declaration is { } declaration && (later.Definition ?? declaration.DeriveFrom(later.Next)) is { } column ? new(declaration, column)
        : null;

    private static KnownColumn Carry(KnownColumn column, ColumnChange? clause, string? name, TableChange change)
    {
        // The values of an enum do not depend on its character set, unless the conversion changes its labels.
        var isConverted =
            change.ConvertsText
            && column.Definition is { Charset: not null, Labels: var labels }
            && (labels.Count == 0 || !labels.All(label => System.Text.Ascii.IsValid(label)));
        return clause?.Action switch
        {
            ColumnAction.Redefine => new(name!),
            _ when isConverted => new(clause?.Action == ColumnAction.Rename ? name! : column.Name),
            ColumnAction.SetDefault => column with { Definition = column.Definition is { } old ? old with { Default = null } : null, LacksDefault = true },
            ColumnAction.Rename => column with { Name = name! },
            _ => column,
        };
    }

    // As in the servers, the existing columns change in place, and then the clauses add and move columns in their order.
    private List<KnownColumn>? ApplyToColumns(TableChange change)
    {
        var names = Columns.Select(column => column.Name).ToHashSet(Names);
        var effective = change.Columns.FindAll(clause => !clause.IsConditional || names.Contains(clause.OldName) != (clause.Action == ColumnAction.Add));
        if (HasOverlap(change) || effective.Exists(clause => clause.Action != ColumnAction.Add && !names.Contains(clause.OldName)))
            return null;
        var clauses = effective.Where(clause => clause.Action != ColumnAction.Add).ToDictionary(clause => clause.OldName, Names);
        List<KnownColumn> columns =
        [
            .. from column in Columns
            let clause = clauses.GetValueOrDefault(column.Name)
            where clause?.Action != ColumnAction.Drop
            select Carry(column, clause, clause?.Name, change) with
            {
                Declaration = clause?.Action == ColumnAction.Redefine ? Declared(clause) : (change.SetsCharset ? null : column.Declaration),
                Next = null,
            },
        ];
        foreach (var clause in effective.Where(clause => clause.Action == ColumnAction.Add || clause.After is not null))
        {
            if (clause.Action != ColumnAction.Add)
                columns.RemoveAll(column => Names.Equals(column.Name, clause.Name));
            var at = clause.After is null ? columns.Count : columns.FindIndex(column => Names.Equals(column.Name, clause.After)) + 1;
            if (at == 0 && clause.After is { Length: > 0 })
                return null;
            columns.Insert(at, new(clause.Name) { Declaration = Declared(clause) });
        }
        return HasDuplicates(columns.Select(column => column.Name)) ? null : columns;

        TypeDeclaration? Declared(ColumnChange clause) => change.ConvertsText ? null : clause.Declaration;
    }
}
