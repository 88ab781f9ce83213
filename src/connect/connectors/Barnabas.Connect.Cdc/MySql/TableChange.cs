namespace Barnabas.Connect.Cdc.MySql;

internal enum ColumnAction
{
    Add,
    Drop,

    /// <summary>MODIFY or CHANGE.</summary>
    Redefine,
    Rename,
    SetDefault,
}

/// <summary>A clause on one column.</summary>
/// <param name="Action">The action.</param>
/// <param name="OldName">The column's name before the statement.</param>
/// <param name="Name">Its name afterwards.</param>
/// <param name="IsConditional">Whether the clause has IF EXISTS or IF NOT EXISTS.</param>
/// <param name="After">The column that it is placed after, empty for FIRST, or null.</param>
internal sealed record ColumnChange(ColumnAction Action, string OldName, string Name, bool IsConditional, string? After)
{
    /// <summary>The type in ADD, MODIFY or CHANGE, or null.</summary>
    public TypeDeclaration? Declaration { get; init; }
}

/// <summary>The names in the clauses of ALTER TABLE or CREATE TABLE. Types are not parsed: they always come from the catalog or from a table map.</summary>
internal sealed class TableChange
{
    private static readonly string[] Indexes = ["INDEX", "KEY", "UNIQUE", "CONSTRAINT", "PRIMARY", "FOREIGN", "FULLTEXT", "SPATIAL", "CHECK"];

    private static readonly string[] Options =
    [
        .. "ALGORITHM LOCK ENGINE COMMENT AUTO_INCREMENT ROW_FORMAT FORCE DISABLE ENABLE DEFAULT CHARACTER CHARSET COLLATE TABLESPACE COMPRESSION".Split(' '),
        .. "ENCRYPTION REMOVE STATS_PERSISTENT STATS_AUTO_RECALC STATS_SAMPLE_PAGES KEY_BLOCK_SIZE PARTITION DISCARD IMPORT".Split(' '),
    ];

    public static TableChange None { get; } = new();

    public List<ColumnChange> Columns { get; } = [];

    /// <summary>Whether a clause was not understood, so that any column may have changed.</summary>
    public bool IsUnknown { get; set; }

    /// <summary>Whether it changes the character set of all text columns.</summary>
    public bool ConvertsText { get; private set; }

    /// <summary>Whether it may change the table's default character set, on which the meaning of a declaration depends.</summary>
    public bool SetsCharset { get; private set; }

    /// <summary>The columns of an added primary key, or null.</summary>
    public List<string>? PrimaryKey { get; private set; }

    public bool DropsPrimaryKey { get; set; }

    public bool ChangesUniqueKeys { get; set; }

    /// <summary>Whether it removes rows for which the log has no events, like DROP PARTITION.</summary>
    public bool RemovesRows { get; private set; }

    public TableName? NewName { get; private set; }

    /// <summary>The table that MariaDB converts from or to a partition, if any.</summary>
    public List<TableName> OtherTables { get; } = [];

    /// <summary>Whether the columns and keys stay the same.</summary>
    public bool IsEmpty => Columns.Count == 0 && PrimaryKey is null && !(IsUnknown || SetsCharset || DropsPrimaryKey || ChangesUniqueKeys);

    public static bool IsPrimary(string index) => index.Equals("PRIMARY", StringComparison.OrdinalIgnoreCase);

    /// <summary>Reads the tokens after the table's name.</summary>
    public static TableChange ParseAlter(SqlTokens tokens, string database)
    {
        var change = new TableChange();
        if (!tokens.Accept("NOWAIT") && tokens.Accept("WAIT"))
            tokens.Take();
        while (change.ReadClause(tokens, database) && tokens.SkipPast(",")) { }
        return change;
    }

    /// <summary>Reads the tokens after the opening parenthesis.</summary>
    public static TableChange ParseCreate(SqlTokens tokens)
    {
        var change = new TableChange { IsUnknown = tokens.Is("SELECT", "WITH", "(") };
        change.ReadList(tokens, isConditional: false);

        // A query adds and reorders columns.
        for (; tokens.Current is not null; tokens.Take())
            change.IsUnknown |= tokens.Is("SELECT", "TABLE", "VERSIONING");
        return change;
    }

    /// <returns>False after a clause on partitions, whose commas separate their names.</returns>
    private bool ReadClause(SqlTokens tokens, string database)
    {
        if (tokens.Current is null || tokens.Is(Options))
        {
            SetsCharset |= tokens.SkipTo(",", "CHARACTER", "CHAR", "CHARSET", "COLLATE") && !tokens.Is(",");
            return true;
        }
        var action = tokens.Take().ToUpperInvariant();
        switch (action)
        {
            case "CONVERT" when tokens.Accept("TO"):
                tokens.Skip("CHARACTER", "CHAR", "SET", "CHARSET");
                ConvertsText = SetsCharset = true;
                IsUnknown |= tokens.Take().ToUpperInvariant() is "BINARY" or "DEFAULT";
                break;
            case "CONVERT" when tokens.SkipPast("TABLE"):
                OtherTables.Add(tokens.TakeTable(database));
                IsUnknown = true;
                break;
            case var _ when tokens.Is("PARTITION"):
                RemovesRows = action is "DROP" or "TRUNCATE" or "EXCHANGE";
                return false;
            case "RENAME" when !tokens.Is("COLUMN", "INDEX", "KEY"):
                tokens.Skip("TO", "AS", "=");
                NewName = tokens.TakeTable(database);
                break;
            case "ADD" or "DROP" or "RENAME" or "ALTER" when tokens.Is(Indexes):
                ReadIndex(tokens, action);
                break;
            case "ADD" or "DROP" or "RENAME" or "ALTER" or "MODIFY" or "CHANGE":
                tokens.Accept("COLUMN");
                var isConditional = tokens.Skip("IF", "NOT", "EXISTS");
                if (action == "ADD" && tokens.Accept("("))
                    ReadList(tokens, isConditional);
                else
                    ReadColumn(tokens, action, isConditional);
                break;
            default:
                IsUnknown = true;
                break;
        }
        return true;
    }

    private void ReadList(SqlTokens tokens, bool isConditional)
    {
        do
        {
            if (tokens.Is(Indexes))
                ReadIndex(tokens, "ADD");
            else
                ReadColumn(tokens, "ADD", isConditional);
        } while (tokens.SkipTo(",", ")") && tokens.Take() == ",");
    }

    private void ReadIndex(SqlTokens tokens, string action)
    {
        if (action != "ADD")
        {
            ChangesUniqueKeys |= tokens.Skip("INDEX", "KEY", "CONSTRAINT", "IF", "EXISTS") && action != "ALTER";
            DropsPrimaryKey |= action == "DROP" && IsPrimary(tokens.Current ?? "");
            return;
        }
        tokens.SkipTo("PRIMARY", "UNIQUE", ",", ")");
        ChangesUniqueKeys |= tokens.Is("UNIQUE");
        if (!tokens.Is("PRIMARY") || !tokens.SkipPast("("))
            return;
        PrimaryKey = [];
        do PrimaryKey.Add(tokens.Take());
        while (tokens.SkipTo(",", ")") && tokens.Take() == ",");
    }

    private void ReadColumn(SqlTokens tokens, string verb, bool isConditional)
    {
        var oldName = tokens.Take();
        tokens.Accept("TO");
        var name = verb is "CHANGE" or "RENAME" ? tokens.Take() : oldName;

        // PERIOD FOR, SYSTEM VERSIONING and VECTOR INDEX are not columns. A name is garbled if the client's character set was not UTF-8.
        IsUnknown |= tokens.Is("FOR", "VERSIONING", "INDEX", "KEY", "(", ".") || (oldName + name).Contains('\uFFFD', StringComparison.Ordinal);
        var declaration = verb is "ADD" or "MODIFY" or "CHANGE" ? TypeDeclaration.Read(tokens) : null;
        string? after = null;
        while (tokens.SkipTo(",", ")", "FIRST", "AFTER", "UNIQUE", "SERIAL", "KEY", "REFERENCES", "PARTITION", "COLLATE") && !tokens.Is(",", ")", "PARTITION"))
        {
            switch (tokens.Take().ToUpperInvariant())
            {
                case "FIRST":
                    after = "";
                    break;
                case "AFTER":
                    after = tokens.Take();
                    break;
                case "KEY":
                    PrimaryKey = [name];
                    break;
                case "COLLATE":
                    declaration = declaration?.With($"COLLATE {tokens.Take()}");
                    break;
                case "REFERENCES":
                    tokens.TakeTable("");
                    break;
                default:
                    tokens.Accept("KEY");
                    ChangesUniqueKeys = true;
                    break;
            }
        }
        var action = verb switch
        {
            "ADD" => ColumnAction.Add,
            "DROP" => ColumnAction.Drop,
            "RENAME" => ColumnAction.Rename,
            "ALTER" => ColumnAction.SetDefault,
            _ => ColumnAction.Redefine,
        };
        Columns.Add(new(action, oldName, name, isConditional, after) { Declaration = declaration });
    }
}
