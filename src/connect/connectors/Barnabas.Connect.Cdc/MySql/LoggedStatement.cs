namespace Barnabas.Connect.Cdc.MySql;

internal enum StatementKind
{
    Other,
    Begin,
    Commit,

    /// <summary>A rollback to a savepoint, of changes that are already in the log.</summary>
    Rollback,
    Xa,

    /// <summary>An INSERT, UPDATE or DELETE that was logged as a statement instead of as rows.</summary>
    Dml,
    Truncate,
    Create,
    Alter,
    Drop,
    Database,
}

/// <summary>
/// Classifies a statement of the binlog, and finds the names that it affects. It parses no column definitions: those always come from the catalog or from a
/// table map.
/// </summary>
/// <param name="Kind">The kind.</param>
/// <param name="Database">The database that it affects.</param>
/// <param name="Tables">The tables that it affects.</param>
internal sealed record LoggedStatement(StatementKind Kind, string Database, IReadOnlyList<TableName> Tables)
{
    /// <summary>The clauses of ALTER TABLE, or the column list of CREATE TABLE.</summary>
    public TableChange Change { get; init; } = TableChange.None;

    /// <summary>The renamed tables, in order.</summary>
    public IReadOnlyList<(TableName From, TableName To)> Renames { get; init; } = [];

    /// <summary>The table whose definition CREATE TABLE LIKE copies, or null.</summary>
    public TableName? Like { get; init; }

    /// <summary>Whether it has IF EXISTS or IF NOT EXISTS. Such a statement is logged even if it has no effect.</summary>
    public bool IsConditional { get; init; }

    public bool DropsDatabase { get; init; }

    /// <summary>The time of the statement in Unix epoch seconds.</summary>
    public long Seconds { get; init; }

    /// <summary>Whether it can change the definition that a table name refers to.</summary>
    public bool ChangesDefinitions => Kind is StatementKind.Create or StatementKind.Drop || DropsDatabase || Renames.Count > 0 || !Change.IsEmpty;

    public bool IsDdl => Kind >= StatementKind.Truncate;

    public static LoggedStatement Parse(string sql, string database)
    {
        var tokens = new SqlTokens(sql);
        if (tokens.Accept("SET") && !(tokens.Accept("STATEMENT") && tokens.SkipPast("FOR")))
            return Of(StatementKind.Other);
        var verb = tokens.Take().ToUpperInvariant();
        return verb switch
        {
            "BEGIN" => Of(StatementKind.Begin),
            "COMMIT" => Of(StatementKind.Commit),
            "ROLLBACK" => Of(tokens.Is("TO") ? StatementKind.Rollback : StatementKind.Commit),
            "XA" => Of(StatementKind.Xa),
            "INSERT" or "REPLACE" or "UPDATE" or "DELETE" or "LOAD" or "WITH" => ParseDml(tokens, verb, database),
            "TRUNCATE" => Of(StatementKind.Truncate, Table("TABLE")),
            "CREATE" or "ALTER" or "DROP" or "RENAME" => ParseDdl(tokens, verb, database),
            _ => Of(StatementKind.Other),
        };

        LoggedStatement Of(StatementKind kind, params TableName[] tables) => new(kind, tables.FirstOrDefault()?.Namespace ?? database, tables);

        TableName Table(string noise)
        {
            tokens.Accept(noise);
            return tokens.TakeTable(database);
        }
    }

    // The targets of UPDATE and DELETE can be any of their tables.
    private static LoggedStatement ParseDml(SqlTokens tokens, string verb, string database)
    {
        if (verb == "LOAD")
            tokens.SkipPast("TABLE");
        tokens.Skip("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "IGNORE", "INTO");
        List<TableName> tables = [tokens.TakeTable(database)];
        while (verb is "UPDATE" or "DELETE" or "WITH" && tokens.Current is not null && !tokens.Is("SET", "WHERE"))
            tables.Add(tokens.TakeTable(database));
        return new(StatementKind.Dml, database, tables);
    }

    private static LoggedStatement ParseDdl(SqlTokens tokens, string verb, string database)
    {
        var kind = verb switch
        {
            "CREATE" => StatementKind.Create,
            "DROP" => StatementKind.Drop,
            _ => StatementKind.Alter,
        };
        var replaces = tokens.Skip("OR", "REPLACE");
        tokens.Skip("ONLINE", "OFFLINE", "IGNORE", "FULLTEXT", "SPATIAL");
        var isUnique = tokens.Accept("UNIQUE");
        var target = tokens.Take().ToUpperInvariant();
        var isConditional = tokens.Skip("IF", "NOT", "EXISTS");
        switch (target)
        {
            case "DATABASE" or "SCHEMA":
                var name = tokens.Is("DEFAULT", "CHARACTER", "CHARSET", "COLLATE") ? database : tokens.Take();
                return new(StatementKind.Database, name, []) { DropsDatabase = verb == "DROP" || replaces };
            case "INDEX" when tokens.Take() is var index && tokens.SkipPast("ON") && tokens.TakeTable(database) is var indexed:
                var change = new TableChange { ChangesUniqueKeys = isUnique || replaces || verb == "DROP", DropsPrimaryKey = TableChange.IsPrimary(index) };
                return new(StatementKind.Alter, indexed.Namespace, [indexed]) { Change = change };
            case not ("TABLE" or "TABLES"):
                return new(StatementKind.Other, database, []);
        }

        List<TableName> tables = [tokens.TakeTable(database)];
        while (verb is "DROP" or "RENAME" && tokens.SkipPast(",", "TO"))
            tables.Add(tokens.TakeTable(database));
        var statement = new LoggedStatement(kind, tables[0].Namespace, tables) { IsConditional = isConditional };
        switch (verb)
        {
            case "RENAME":
                return statement with { Renames = [.. tables.Chunk(2).Select(pair => (pair[0], pair[^1]))] };
            case "ALTER":
                var altered = TableChange.ParseAlter(tokens, database);
                tables.AddRange(altered.NewName is { } newName ? [newName] : altered.OtherTables);
                return statement with { Change = altered, Renames = altered.NewName is null ? [] : [(tables[0], tables[1])] };
            case "CREATE":
                var hasList = tokens.Accept("(");
                return tokens.Accept("LIKE")
                    ? statement with
                    {
                        Like = tokens.TakeTable(database),
                    }
                    : statement with
                    {
                        Change = hasList ? TableChange.ParseCreate(tokens) : new() { IsUnknown = true },
                    };
            default:
                return statement;
        }
    }
}
