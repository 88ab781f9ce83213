using Barnabas.Connect.Cdc.MySql.Binlog;
using Barnabas.Connect.Cdc.MySql.Definitions;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>A table whose columns at the current position are established.</summary>
/// <param name="Schema">The conversion to events.</param>
/// <param name="Decoder">The decoder of its rows.</param>
internal sealed record MappedTable(TableSchema Schema, RowDecoder Decoder);

/// <summary>Resolves the stream's table maps, caches the results, and stores the definitions with the position. Not thread-safe.</summary>
internal sealed class BinlogTables(MySqlDatabase database, CdcConfig config, CaptureStatus status)
{
    private const int MaxCachedTables = 100_000;

    private static readonly string[] FilterKeys =
    [
        .. "database.include.list database.exclude.list table.include.list table.exclude.list table.ignore.builtin signal.data.collection".Split(' '),
    ];

    private readonly Dictionary<TableName, (byte[] Description, KnownTable? Known, MappedTable? Table)> _mapped = [];
    private readonly Dictionary<string, CharacterTable> _characters = [];
    private readonly StoredDefinitions _stored = new(string.Join('\n', FilterKeys.Select(config.Values.Originals.GetValueOrDefault)));

    /// <summary>Available once the database is open.</summary>
    public DefinitionTracker Definitions => field ??= new(Server, config.IsRead);

    private ServerDefinitions Server => field ??= new(database);

    // With column names in the binlog, the definitions are not worth a second pass over it.
    private bool LogsNames => database.Variables.GetValueOrDefault("binlog_row_metadata") == "FULL";

    private string Prevention => $"To prevent this, run: {MySqlChecks.Set(database, "binlog_row_metadata", "FULL")}";

    public void Restore(StoredOffset offset)
    {
        try
        {
            if (_stored.Load(offset, Server.Names) is { } stored)
                Definitions.Restore(stored);
        }
        catch (InvalidDataException error)
        {
            status.Warn($"Ignored the invalid field {StoredDefinitions.Key} of the offset, and read the catalog instead: {error.Message}");
        }
    }

    /// <summary>Adds the definitions to an offset that has its position.</summary>
    public void Save(Dictionary<string, object?> offset)
    {
        if (!_stored.Save(Definitions.Committed, offset) && !LogsNames)
            status.Warn($"The table definitions are too large for the offset, so a schema change while the task is stopped can fail it. {Prevention}");
    }

    public Task StartAsync(BinlogPosition position, GtidSet? gtids, CancellationToken cancellationToken) =>
        LogsNames ? Task.CompletedTask : Definitions.StartAsync(() => Server.FindAsync(position, gtids, cancellationToken), cancellationToken);

    /// <summary>Finds the result for an equal table map of the same definition. The table is null if its rows are skipped.</summary>
    public bool TryFind(TableName name, ReadOnlySpan<byte> description, out MappedTable? table)
    {
        var isCached = _mapped.TryGetValue(name, out var mapped) && description.SequenceEqual(mapped.Description);
        table = mapped.Table;
        return isCached && ReferenceEquals(mapped.Known, Definitions[name]);
    }

    /// <summary>Resolves a table map that ends at a position.</summary>
    /// <returns>The table, or else the reason why its rows cannot be read. Both are null for a short-lived table whose columns are unknown.</returns>
    public async Task<(MappedTable? Table, string? Problem)> ResolveAsync(
        TableName name,
        byte[] description,
        BinlogPosition end,
        CancellationToken cancellationToken
    )
    {
        var map = TableMap.Parse(description, database.IsMariaDb);
        var resolution = new ColumnResolution(await database.Catalog.ReadCharsetsAsync(cancellationToken), database.IsMariaDb);
        var current = map.HasNames && await ReadCurrentAsync(name, cancellationToken) is { } found ? KnownTable.Of(found) : KnownTable.Unknown;
        var table = map.HasNames
            ? resolution.FromNames(name, map, current, Definitions[name] ?? KnownTable.Unknown)
            : await Definitions.ResolveAsync(name, map, end, resolution, cancellationToken);
        var isVersioned = current.IsVersioned || Definitions[name]?.IsVersioned == true || Definitions.OutlookOf(name).Table.IsVersioned;
        var mapped = table is null || isVersioned ? null : await MapAsync(table, map, cancellationToken);
        if (_mapped.Count >= MaxCachedTables)
            _mapped.Clear();
        _mapped[name] = (description, Definitions[name], mapped);
        return (mapped, mapped is null ? Explain(name, isVersioned) : null);
    }

    public bool Contains(TableName name) => Definitions[name] is not null || _mapped.ContainsKey(name);

    /// <summary>Returns a table's schema for an event without rows, or null if the table is unknown and no longer exists.</summary>
    public async Task<TableSchema?> FindForTruncateAsync(TableName name, CancellationToken cancellationToken) =>
        _mapped.GetValueOrDefault(name).Table?.Schema
        ?? ((await ReadCurrentAsync(name, cancellationToken) ?? Definitions[name]?.ToTable(name)) is { } table ? SchemaOf(table) : null);

    /// <summary>Applies a DDL statement of the stream. Returns whether a definition was established from the catalog.</summary>
    public async Task<bool> ApplyAsync(LoggedStatement statement, BinlogPosition start, BinlogPosition end, CancellationToken cancellationToken)
    {
        if (!statement.ChangesDefinitions)
            return false;
        foreach (var name in statement.Tables)
            _mapped.Remove(name);
        Definitions.Apply(statement, start, end);
        return !LogsNames && await Definitions.EstablishAsync(statement, end, cancellationToken);
    }

    /// <summary>Marks the end of a transaction.</summary>
    public void Complete(BinlogPosition end) => Definitions.Complete(end);

    /// <summary>Reads a table's current definition, or returns null if it does not exist.</summary>
    public async Task<MySqlTable?> ReadCurrentAsync(TableName name, CancellationToken cancellationToken) =>
        (await database.Catalog.ReadAsync([name], cancellationToken)).Find(table => Server.Names.Equals(table.Name.Name, name.Name));

    private async Task<MappedTable> MapAsync(MySqlTable table, TableMap map, CancellationToken cancellationToken)
    {
        foreach (var charset in table.Columns.Select(column => column.Charset).OfType<string>().Where(CharacterTable.IsNeeded))
            if (!_characters.ContainsKey(charset))
                _characters[charset] = await CharacterTable.ReadAsync(database.Sql, charset, cancellationToken);
        var lossy = table.Columns.FirstOrDefault(column => column.Labels.Any(label => SupplementaryText.MayBeLossy(column, label)));
        if (!map.HasNames && lossy is not null && database.Catalog.SupplementaryText.WasDenied)
        {
            status.Warn(
                $"If a label of {table.Name}.{lossy.Name} has an emoji, its events have '?' instead, as the catalog does. "
                    + $"{Prevention} Alternatively, grant CREATE TEMPORARY TABLES on {table.Name.Namespace} and restart the task."
            );
        }
        var schema = SchemaOf(table);
        return new(schema, new RowDecoder(map, table.Columns, schema.IsNeeded, _characters));
    }

    private TableSchema SchemaOf(MySqlTable table) => new(database.Types.Define(table), config, status);

    private string? Explain(TableName name, bool isVersioned)
    {
        if (isVersioned)
            return $"{name} is system-versioned, which is not supported. Add it to table.exclude.list.";
        if (Definitions.OutlookOf(name).IsInvisible)
            return $"Failed to establish the columns of {name}: the user cannot see it. Grant SELECT on it, or add it to table.exclude.list.";
        if (!(Definitions.IsShortLived(name) || SchemaChangeCopies.OriginalsOf(name).Any()) || IsListedByName(name))
            return $"Failed to establish the columns of {name}: the binlog has no column names, and the table has since been altered or dropped. {Prevention}";
        status.SetWarning("scratch", $"Skipped the rows of {name}, a temporary table or copy whose columns cannot be established. {Prevention}");
        status.Skip($"The columns of {name}, a temporary table or copy, cannot be established.");
        return null;
    }

    private bool IsListedByName(TableName name) =>
        (config.Values.FindString("table.include.list") ?? "")
            .Replace("\\", "", StringComparison.Ordinal)
            .Split(',', StringSplitOptions.TrimEntries)
            .Contains(name.ToString(), StringComparer.OrdinalIgnoreCase);
}
