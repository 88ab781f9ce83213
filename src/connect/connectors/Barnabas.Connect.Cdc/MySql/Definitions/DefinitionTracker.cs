using Barnabas.Connect.Cdc.MySql.Binlog;

namespace Barnabas.Connect.Cdc.MySql.Definitions;

/// <summary>The server's catalog and the DDL statements of its binlog.</summary>
internal interface IDefinitionSource
{
    /// <summary>Compares the names of databases and tables as the server does.</summary>
    IEqualityComparer<string> Names { get; }

    Task<BinlogPosition> ReadEndAsync(CancellationToken cancellationToken);

    Task<List<TableName>> ListTablesAsync(CancellationToken cancellationToken);

    /// <summary>Returns the tables that exist.</summary>
    /// <param name="names">The tables.</param>
    /// <param name="waits">Whether the result must include every statement logged before the call, and none that is logged after it returns.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task<List<MySqlTable>> ReadTablesAsync(IReadOnlyList<TableName> names, bool waits, CancellationToken cancellationToken);

    /// <summary>Passes each statement between two positions that changes definitions to a callback, with its end.</summary>
    Task ScanAsync(BinlogPosition start, BinlogPosition end, Action<BinlogPosition, LoggedStatement> onStatement, CancellationToken cancellationToken);
}

/// <summary>The definitions at one binlog position.</summary>
/// <param name="Tables">The read tables, and other tables that were renamed or copied from them.</param>
/// <param name="IsComplete">Whether every read table that exists has an entry.</param>
internal sealed record KnownTables(TableIndex<KnownTable> Tables, bool IsComplete);

/// <summary>
/// Knows each read table's definition at the stream's position. It carries the definitions forward over the stream's statements. The parts that a statement
/// changes are established again at once, by carrying the catalog backward over the statements ahead. Not thread-safe.
/// </summary>
internal sealed class DefinitionTracker(IDefinitionSource source, Func<TableName, bool> isRead)
{
    private const int MaxCatalogReads = 5;
    private const long MaxShortLifeSeconds = 24 * 60 * 60;

    private readonly Lookahead _ahead = new(isRead, source.Names);
    private TableIndex<KnownTable> _tables = new(source.Names);
    private bool _isComplete;
    private BinlogPosition? _completeAt;
    private BinlogPosition? _scannedTo;

    /// <summary>The definitions after the last complete transaction.</summary>
    public KnownTables Committed { get; private set; } = new(new(source.Names), false);

    public Lookahead Ahead => _ahead;

    public KnownTable? this[TableName name] => _tables[name];

    /// <summary>Reads all read tables, before a position is chosen.</summary>
    public Task<CatalogRead> ReadAllAsync(CancellationToken cancellationToken) => ReadAsync(null, cancellationToken);

    /// <summary>Starts at a new position. A table that has changed since the start of the catalog read stays unknown until the stream starts.</summary>
    /// <param name="read">The catalog before the position, or null.</param>
    /// <param name="position">The position.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task InitializeAsync(CatalogRead? read, BinlogPosition position, CancellationToken cancellationToken)
    {
        var tables = new TableIndex<KnownTable>(source.Names);
        if (read is not null)
        {
            tables = read.Tables.Aggregate(tables, (all, entry) => all.With(entry.Name, entry.Table is null ? KnownTable.Unknown : KnownTable.Of(entry.Table)));
            var (start, end) = (position.IsBefore(read.Start) ? position : read.Start, position.IsBefore(read.End) ? read.End : position);
            await source.ScanAsync(start, end, Invalidate, cancellationToken);
        }
        Restore(new(tables, IsComplete: read is not null));

        void Invalidate(BinlogPosition end, LoggedStatement statement) =>
            tables = statement.DropsDatabase
                ? tables.WithDatabase(statement.Database, null)
                : statement.Tables.Where(isRead).Aggregate(tables, (all, name) => all.With(name, KnownTable.Unknown));
    }

    public void Restore(KnownTables stored) => (Committed, _tables, _isComplete) = (stored, stored.Tables, stored.IsComplete);

    /// <summary>Establishes the tables that are unknown or differ from the catalog. The binlog is not scanned if there is none.</summary>
    /// <param name="findPosition">Returns the stream's position on this server.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task StartAsync(Func<Task<BinlogPosition>> findPosition, CancellationToken cancellationToken)
    {
        var names = (await source.ListTablesAsync(cancellationToken)).Union(_tables.Entries.Select(entry => entry.Name)).Where(isRead).ToList();
        var current = Index(await source.ReadTablesAsync(names, waits: false, cancellationToken));
        var changed = names.FindAll(name => current[name] is not { } table || _tables[name]?.Describes(table) != true);
        if (changed.Count == 0 && _isComplete)
            return;
        var position = await findPosition();
        await LookAheadAsync(changed, position, cancellationToken);
        _completeAt = _scannedTo;
        Complete(position);
    }

    /// <summary>Applies a statement of the stream.</summary>
    /// <param name="statement">The statement.</param>
    /// <param name="start">Its position.</param>
    /// <param name="end">The position after it.</param>
    public void Apply(LoggedStatement statement, BinlogPosition start, BinlogPosition end)
    {
        Advance(start);
        _tables = statement switch
        {
            { DropsDatabase: true } => _tables.WithDatabase(statement.Database, null),
            { Kind: StatementKind.Drop } => statement.Tables.Aggregate(_tables, (all, name) => all.With(name, null)),
            { Kind: StatementKind.Create } => Create(statement, statement.Tables[0]),
            _ => Alter(statement, statement.Tables[0]),
        };
        Advance(end);
        foreach (var name in statement.Tables)
            Learn(name);
    }

    /// <summary>Establishes the read tables that an applied statement has left incomplete. Returns whether that needed the catalog.</summary>
    public async Task<bool> EstablishAsync(LoggedStatement statement, BinlogPosition end, CancellationToken cancellationToken)
    {
        // An earlier pass has covered the statements before its end, except those that ran during its last catalog read.
        var incomplete = statement.Tables.Where(name => isRead(name) && _tables[name] is { IsComplete: false } && OutlookOf(name).IsPending).ToList();
        if (incomplete.Count == 0)
            return false;
        await LookAheadAsync(incomplete, end, cancellationToken);
        return true;
    }

    /// <summary>Marks the end of a transaction.</summary>
    public void Complete(BinlogPosition end)
    {
        Advance(end);
        if (Committed.Tables != _tables || Committed.IsComplete != _isComplete)
            Committed = new(_tables, _isComplete);
    }

    /// <summary>Resolves a table map without column names that ends at a position.</summary>
    /// <returns>The table, or null if its columns cannot be established.</returns>
    /// <exception cref="IOException">Statements kept changing the table while it was read. A later attempt can succeed.</exception>
    public async Task<MySqlTable?> ResolveAsync(
        TableName name,
        TableMap map,
        BinlogPosition end,
        ColumnResolution resolution,
        CancellationToken cancellationToken
    )
    {
        if (Resolve(OutlookOf(name).Table) is var table && (table is not null || IsShortLived(name)))
            return table;
        await LookAheadAsync([name], end, cancellationToken);
        return Resolve(OutlookOf(name).Table)
            ?? (OutlookOf(name).IsPending && !IsShortLived(name) ? throw new IOException($"The definition of {name} kept changing while it was read") : null);

        MySqlTable? Resolve(KnownTable later) => resolution.FromDefinitions(name, map, _tables[name] ?? KnownTable.Unknown, later);
    }

    public Outlook OutlookOf(TableName name) => _ahead.Current[name] ?? Outlook.Pending;

    /// <summary>Whether the stream has created a table that is dropped within a day, and that is neither renamed nor replaced by a renamed one.</summary>
    public bool IsShortLived(TableName name) => OutlookOf(name).DroppedSeconds - _tables[name]?.CreatedSeconds <= MaxShortLifeSeconds;

    private TableIndex<KnownTable> Create(LoggedStatement statement, TableName name)
    {
        if (statement.IsConditional && (_tables[name] is not null || !isRead(name)))
            return _tables;
        if (statement.IsConditional && !_isComplete)
            return _tables.With(name, KnownTable.Unknown);
        var table =
            statement.Like is { } original ? _tables[original]
            : isRead(name) ? KnownTable.Empty.Apply(statement.Change)
            : null;
        return _tables.With(name, Track(name, table) is { } created ? created with { CreatedSeconds = statement.Seconds } : null);
    }

    private TableIndex<KnownTable> Alter(LoggedStatement statement, TableName name)
    {
        var tables = _tables.With(name, _tables[name]?.Apply(statement.Change));
        foreach (var (from, to) in statement.Renames)
            tables = tables.With(from, null).With(to, Track(to, tables[from] is { } table ? table with { CreatedSeconds = null } : null));
        return statement.Change.OtherTables.Aggregate(tables, (all, other) => all.With(other, Track(other, null)));
    }

    private TableIndex<MySqlTable> Index(List<MySqlTable> tables) =>
        tables.Aggregate(new TableIndex<MySqlTable>(source.Names), (all, table) => all.With(table.Name, table));

    private KnownTable? Track(TableName name, KnownTable? table) => table ?? (isRead(name) ? KnownTable.Unknown : null);

    // At its own position, the catalog replaces the derived definition. That also corrects it after an unlogged statement.
    private void Advance(BinlogPosition position)
    {
        while (_ahead.Pass(position) is { } tables)
        {
            foreach (var (name, table) in tables)
            {
                if (_tables[name] is var known && (known is not null || isRead(name)) && (table is null || known?.Describes(table) != true))
                    _tables = _tables.With(name, table is null ? null : KnownTable.Of(table) with { CreatedSeconds = known?.CreatedSeconds });
            }
        }
        if (_completeAt is { } listed && !position.IsBefore(listed))
            (_isComplete, _completeAt) = (true, null);
    }

    private void Learn(TableName name)
    {
        // If all tables are known, one without an entry does not exist yet.
        var (known, later) = (_tables[name], OutlookOf(name).Table);
        if (known is not null ? !known.IsComplete : !_isComplete && isRead(name) && later.Columns.Count > 0)
            _tables = _tables.With(name, (known ?? KnownTable.Unknown).Merge(later) ?? known);
    }

    private async Task LookAheadAsync(List<TableName> wanted, BinlogPosition position, CancellationToken cancellationToken)
    {
        var start = _scannedTo is { } scanned && position.IsBefore(scanned) ? scanned : position;

        // The scan can find further tables, and statements that ran during the read.
        var names = wanted;
        for (var attempt = 0; attempt == 0 || (attempt < MaxCatalogReads && names.Count > 0); attempt++, names = [.. _ahead.Unread])
        {
            var read = await ReadAsync(names, cancellationToken);
            await source.ScanAsync(start, read.End, _ahead.Add, cancellationToken);
            _ahead.Add(read);
            _scannedTo = start = read.End;
        }
        _ahead.Derive();
        foreach (var (name, _) in _ahead.Current.Entries)
            Learn(name);
    }

    private async Task<CatalogRead> ReadAsync(List<TableName>? names, CancellationToken cancellationToken)
    {
        var start = await source.ReadEndAsync(cancellationToken);
        names ??= (await source.ListTablesAsync(cancellationToken)).FindAll(name => isRead(name));
        var found = Index(await source.ReadTablesAsync(names, waits: true, cancellationToken));
        return new(start, await source.ReadEndAsync(cancellationToken), names.ConvertAll(name => (name, found[name])));
    }
}
