using Barnabas.Connect.Cdc.MySql.Binlog;

namespace Barnabas.Connect.Cdc.MySql.Definitions;

/// <summary>The knowledge about a table that follows from a later catalog and the statements before it.</summary>
/// <param name="Table">The definition.</param>
internal sealed record Outlook(KnownTable Table)
{
    /// <summary>The outlook of a table that has not been read from the catalog since its last statement.</summary>
    public static Outlook Pending { get; } = new(KnownTable.Unknown) { IsPending = true };

    /// <summary>Whether reading the catalog again can add knowledge.</summary>
    public bool IsPending { get; init; }

    /// <summary>Whether the catalog lacks the table although no statement drops it.</summary>
    public bool IsInvisible { get; init; }

    /// <summary>Whether another table is renamed to this name next.</summary>
    public bool IsReplaced { get; init; }

    /// <summary>The time in Unix epoch seconds at which the table is dropped, unless it is renamed or replaced.</summary>
    public long? DroppedSeconds { get; init; }
}

/// <summary>Tables as the catalog had them at some time between two binlog positions. A table is null if it did not exist.</summary>
/// <param name="Start">The end of the binlog before the read.</param>
/// <param name="End">The end of the binlog after the read.</param>
/// <param name="Tables">The tables.</param>
internal sealed record CatalogRead(BinlogPosition Start, BinlogPosition End, IReadOnlyList<(TableName Name, MySqlTable? Table)> Tables);

/// <summary>
/// The statements and catalog reads ahead of the stream. One pass from the last to the first derives the outlook of all tables before each of them. Does
/// no I/O. Not thread-safe.
/// </summary>
internal sealed class Lookahead(Func<TableName, bool> isRead, IEqualityComparer<string> names)
{
    private const int MaxSteps = 200_000;

    private readonly Queue<Step> _steps = [];
    private readonly TableIndex<Outlook> _none = new(names);

    // The read tables and those that inherit their definitions, with the last step that changes them.
    private TableIndex<Step> _changed = new(names);
    private TableIndex<Step> _unread = new(names);

    /// <summary>The tables that have not been read from the catalog since their last statement.</summary>
    public IEnumerable<TableName> Unread => _unread.Entries.Select(entry => entry.Name);

    /// <summary>The outlooks at the stream's position.</summary>
    public TableIndex<Outlook> Current => _steps.TryPeek(out var next) ? next.Before ?? _none : _none;

    /// <summary>The number of statements that have been undone, which tests check for quadratic growth.</summary>
    public long UndoneStatements { get; private set; }

    public bool IsEmpty => _steps.Count == 0;

    /// <summary>Appends a statement that ends at a position.</summary>
    /// <exception cref="ConnectException">There are too many statements.</exception>
    public void Add(BinlogPosition end, LoggedStatement statement)
    {
        if (!statement.DropsDatabase && !statement.Tables.Append(statement.Like).Any(name => name is not null && (isRead(name) || _changed[name] is not null)))
            return;
        if (_steps.Count >= MaxSteps)
            throw new ConnectException($"The unread binlog has more than {MaxSteps} DDL statements. Exclude their tables, or reset the connector's offsets.");
        var step = new Step(end, statement, []);
        _steps.Enqueue(step);
        if (statement.DropsDatabase)
            (_changed, _unread) = (_changed.WithDatabase(statement.Database, step), _unread.WithDatabase(statement.Database, null));
        foreach (var name in statement.Tables)
            (_changed, _unread) = (_changed.With(name, step), _unread.With(name, statement.Kind == StatementKind.Drop ? null : step));
    }

    /// <summary>Appends a catalog read, after all statements before its end. A table that changed during the read is ignored.</summary>
    public void Add(CatalogRead read)
    {
        var stable = read.Tables.Where(entry => _changed[entry.Name] is not { } step || !read.Start.IsBefore(step.Position)).ToList();
        _steps.Enqueue(new(read.End, null, stable));
        foreach (var (name, _) in stable)
            _unread = _unread.With(name, null);
    }

    /// <summary>Updates the outlooks after additions.</summary>
    public void Derive()
    {
        var outlooks = _none;
        foreach (var step in _steps.Reverse())
        {
            foreach (var (name, table) in step.Tables)
                outlooks = outlooks.With(name, table is null ? new(KnownTable.Unknown) { IsInvisible = true } : new(KnownTable.Of(table)));
            step.Before = outlooks = step.Statement is { } statement ? Undo(outlooks, statement) : outlooks;
        }
    }

    /// <summary>Removes the next step if the stream has reached it, and returns its tables from the catalog. Otherwise returns null.</summary>
    public IReadOnlyList<(TableName Name, MySqlTable? Table)>? Pass(BinlogPosition position)
    {
        if (!_steps.TryPeek(out var next) || position.IsBefore(next.Position))
            return null;
        _steps.Dequeue();
        if (_steps.Count == 0)
            (_changed, _unread) = (new(names), new(names));
        return next.Tables;
    }

    private TableIndex<Outlook> Undo(TableIndex<Outlook> outlooks, LoggedStatement statement)
    {
        UndoneStatements++;
        var dropped = new Outlook(KnownTable.Unknown) { DroppedSeconds = statement.Seconds };
        switch (statement)
        {
            case { DropsDatabase: true }:
                return outlooks.WithDatabase(statement.Database, dropped);
            case { Kind: StatementKind.Drop }:
                return statement.Tables.Aggregate(outlooks, (all, name) => all.With(name, Of(name).IsReplaced ? new(KnownTable.Unknown) : dropped));
            case { Kind: StatementKind.Create, IsConditional: true }:
                return outlooks;
            case { Kind: StatementKind.Create }:
                // The definition of a dropped table can survive in its copy, as in an online schema change.
                if (statement.Like is { } name && (Of(name), Of(statement.Tables[0])) is var (original, copy))
                {
                    var isPending = original.IsPending || copy.IsPending;
                    outlooks = outlooks.With(name, original with { Table = original.Table.Merge(copy.Table) ?? original.Table, IsPending = isPending });
                }
                return outlooks.With(statement.Tables[0], dropped);
        }
        foreach (var (from, to) in statement.Renames.Reverse())
        {
            var moved = Of(to) with { DroppedSeconds = null, IsReplaced = false };
            outlooks = outlooks.With(to, new(KnownTable.Unknown) { IsReplaced = true }).With(from, moved);
        }
        foreach (var other in statement.Change.OtherTables)
            outlooks = outlooks.With(other, new(KnownTable.Unknown));
        return outlooks.With(statement.Tables[0], Of(statement.Tables[0]) with { Table = Of(statement.Tables[0]).Table.Undo(statement.Change) });

        Outlook Of(TableName name) => outlooks[name] ?? Outlook.Pending;
    }

    private sealed class Step(BinlogPosition position, LoggedStatement? statement, IReadOnlyList<(TableName Name, MySqlTable? Table)> tables)
    {
        public BinlogPosition Position => position;

        public LoggedStatement? Statement => statement;

        public IReadOnlyList<(TableName Name, MySqlTable? Table)> Tables => tables;

        public TableIndex<Outlook>? Before { get; set; }
    }
}
