using System.Text;
using Barnabas.Connect.Cdc.MySql.Binlog;

namespace Barnabas.Connect.Cdc.MySql.Ddl;

internal enum StatementKind
{
    Other,
    Begin,

    /// <summary>The end of a transaction, also by a rollback.</summary>
    Commit,
    Xa,

    /// <summary>An INSERT, UPDATE or DELETE that was logged as a statement instead of as rows.</summary>
    Dml,
    Truncate,
    Create,
    Alter,
    Drop,
    Database,
}

/// <summary>A parsed statement of the binlog. Parsing never fails: an unknown clause is recorded in <see cref="Problem"/>.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Database">The database that it affects.</param>
/// <param name="Tables">The tables that it affects.</param>
internal sealed record LoggedStatement(StatementKind Kind, string Database, IReadOnlyList<TableName> Tables)
{
    private const int MaxParsedLength = 4 * 1024 * 1024;

    public string Sql { get; init; } = "";

    public StatementContext Context { get; init; }

    /// <summary>The clauses of CREATE TABLE or ALTER TABLE. For a database, only the character set is set.</summary>
    public TableChange Change { get; init; } = TableChange.None;

    /// <summary>The reason why the clauses could not be parsed, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>The renamed tables, in order.</summary>
    public IReadOnlyList<(TableName From, TableName To)> Renames { get; init; } = [];

    /// <summary>The table whose definition CREATE TABLE LIKE copies, or null.</summary>
    public TableName? Like { get; init; }

    /// <summary>Whether it has IF EXISTS or IF NOT EXISTS. Such a statement is logged even if it has no effect.</summary>
    public bool IsConditional { get; init; }

    /// <summary>Whether it has OR REPLACE.</summary>
    public bool Replaces { get; init; }

    public bool CreatesDatabase { get; init; }

    public bool DropsDatabase { get; init; }

    /// <summary>The time of the statement in Unix epoch seconds.</summary>
    public long Seconds { get; init; }

    /// <summary>Whether it can change the columns or the key that a table name refers to.</summary>
    public bool ChangesColumns => ReplacesTables || Change.ChangesColumns;

    /// <summary>Whether it can change which table a name refers to.</summary>
    public bool ReplacesTables =>
        Kind is StatementKind.Create or StatementKind.Drop || DropsDatabase || Renames.Count > 0 || Change.AbsorbsSource || Change.PartitionTarget is not null;

    public bool IsDdl => Kind >= StatementKind.Truncate;

    /// <summary>Parses a query event.</summary>
    public static LoggedStatement Read(in BinlogEvent read, ServerDialect server)
    {
        var query = read.ReadQuery();
        var context = new StatementContext(server, query.Database, SessionSettings.Parse(query.Variables));
        var encoding = Ascii.IsValid(query.Text) ? null : MySqlCharsets.FindEncoding(context.ClientCharset);
        var statement = Parse((encoding ?? Encoding.UTF8).GetString(query.Text), context);

        // MariaDB logs a failed CREATE OR REPLACE because it has dropped the old table.
        return statement switch
        {
            { IsDdl: false } => statement,
            { Kind: StatementKind.Create, Replaces: true } when query.HasFailed => statement with { Kind = StatementKind.Drop, Problem = null },
            _ when query.HasFailed => statement with
            {
                Change = new() { IsOpaque = true, RowChange = "a statement on it failed halfway" },
                Like = null,
            },
            _ => statement with { Seconds = read.Seconds },
        };
    }

    public static LoggedStatement Parse(string sql, StatementContext context)
    {
        var tokens = new SqlTokens(sql, context);
        var statement = context.Session.IsUncommitted ? Of(StatementKind.Other) : Classify();
        return statement with { Sql = sql, Context = context };

        LoggedStatement Classify()
        {
            if (tokens.Accept("SET") && !(tokens.Accept("STATEMENT") && tokens.SkipPast("FOR")))
                return Of(StatementKind.Other);
            var verb = tokens.Take().ToUpperInvariant();
            return verb switch
            {
                "BEGIN" => Of(StatementKind.Begin),
                "COMMIT" => Of(StatementKind.Commit),
                "ROLLBACK" => Of(tokens.Is("TO") ? StatementKind.Other : StatementKind.Commit),
                "XA" => Of(StatementKind.Xa),
                "INSERT" or "REPLACE" or "UPDATE" or "DELETE" or "LOAD" or "WITH" => ParseDml(tokens, verb),
                "TRUNCATE" when tokens.Accept("TABLE") is var _ => Of(StatementKind.Truncate, tokens.TakeTable()),
                "CREATE" or "ALTER" or "DROP" or "RENAME" => ParseDdl(tokens, verb, sql.Length),
                _ => Of(StatementKind.Other),
            };
        }

        LoggedStatement Of(StatementKind kind, params TableName[] tables) => new(kind, tables.FirstOrDefault()?.Namespace ?? context.Database, tables);
    }

    // The targets of UPDATE and DELETE can be any of their tables.
    private static LoggedStatement ParseDml(SqlTokens tokens, string verb)
    {
        if (verb == "LOAD")
            tokens.SkipPast("TABLE");
        tokens.Skip("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "IGNORE", "INTO");
        HashSet<TableName> tables = [tokens.TakeTable()];
        while (verb is "UPDATE" or "DELETE" or "WITH" && tokens.Current is not null && !tokens.Is("SET", "WHERE"))
            tables.Add(tokens.TakeTable());
        return new(StatementKind.Dml, tokens.Context.Database, [.. tables]);
    }

    private static LoggedStatement ParseDdl(SqlTokens tokens, string verb, int length)
    {
        var replaces = tokens.AcceptAll("OR", "REPLACE");
        tokens.Skip("ONLINE", "OFFLINE");
        var ignoresErrors = tokens.Accept("IGNORE");
        tokens.Skip("ONLINE", "FULLTEXT", "SPATIAL", "VECTOR");
        var (isUnique, target, isConditional) = (tokens.Accept("UNIQUE"), tokens.Take().ToUpperInvariant(), tokens.AcceptCondition());
        var change = new TableChange();
        var statement = new LoggedStatement(StatementKind.Other, tokens.Context.Database, [])
        {
            Change = change,
            IsConditional = isConditional,
            Replaces = replaces,
        };
        switch (target)
        {
            case "DATABASE" or "SCHEMA":
                return ParseDatabase(tokens, verb, statement);
            case "INDEX" when tokens.Take() is var index && tokens.SkipPast("ON"):
                change.DroppedIndexes.AddRange(verb == "DROP" || replaces ? [index] : []);
                statement = On(StatementKind.Alter, tokens.TakeTable()) with { Replaces = false };
                return verb == "DROP" ? statement : ParseClauses(parser => parser.ReadKeyParts(index, isUnique, isConditional));
            case "TABLE" when verb == "CREATE":
                statement = On(StatementKind.Create, tokens.TakeTable());
                return tokens.Accept("LIKE") || tokens.AcceptAll("(", "LIKE")
                    ? statement with
                    {
                        Like = tokens.TakeTable(),
                    }
                    : ParseClauses(parser => parser.ReadCreate());
            case "TABLE" when verb == "ALTER":
                var altered = tokens.TakeTable();
                statement = On(StatementKind.Alter, altered);
                statement = ParseClauses(parser => parser.ReadAlter());
                change.RowChange ??= ignoresErrors ? "ALTER IGNORE TABLE may have deleted rows" : null;
                var others = new[] { change.NewName, change.PartitionSource, change.PartitionTarget }.OfType<TableName>();
                return statement with { Tables = [altered, .. others], Renames = change.NewName is { } name ? [(altered, name)] : [] };
            case "TABLE" or "TABLES":
                List<TableName> tables = [tokens.TakeTable()];
                while (tokens.SkipPast(",", "TO"))
                    tables.Add(tokens.TakeTable());
                statement = On(verb == "DROP" ? StatementKind.Drop : StatementKind.Alter, [.. tables]);
                return verb == "DROP" ? statement : statement with { Renames = [.. tables.Chunk(2).Select(pair => (pair[0], pair[^1]))] };
            default:
                return statement;
        }

        LoggedStatement On(StatementKind kind, params TableName[] names) => statement with { Kind = kind, Database = names[0].Namespace, Tables = names };

        LoggedStatement ParseClauses(Action<TableParser> read)
        {
            try
            {
                if (length > MaxParsedLength)
                    throw new UnknownSyntaxException($"it is longer than {MaxParsedLength} characters");
                read(new(tokens, change));
                return statement;
            }
            catch (UnknownSyntaxException error)
            {
                change.IsOpaque = true;
                return statement with { Problem = error.Message };
            }
        }
    }

    private static LoggedStatement ParseDatabase(SqlTokens tokens, string verb, LoggedStatement statement)
    {
        var name = verb == "ALTER" && tokens.Is("DEFAULT", "CHARACTER", "CHARSET", "COLLATE") ? statement.Database : tokens.Take();
        while (tokens.SkipTo("CHARACTER", "CHAR", "CHARSET", "COLLATE"))
        {
            var isCharset = tokens.AcceptCharset();
            tokens.Skip("COLLATE", "=");
            var isDefault = isCharset && tokens.Is("DEFAULT");
            var charset = tokens.Context.Server.CharsetOfCollation(tokens.Take());
            statement.Change.Charset = isDefault ? tokens.Context.ServerCharset : charset ?? statement.Change.Charset;
        }
        return statement with
        {
            Kind = StatementKind.Database,
            Database = tokens.Context.Server.Spell(name),
            CreatesDatabase = verb == "CREATE",
            DropsDatabase = verb == "DROP" || statement.Replaces,
        };
    }
}
