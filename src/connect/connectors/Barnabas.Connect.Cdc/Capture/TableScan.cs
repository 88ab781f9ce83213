namespace Barnabas.Connect.Cdc.Capture;

/// <summary>Builds the queries that read a table in the order of its key, so that a snapshot can continue after any row.</summary>
internal sealed class TableScan
{
    private readonly IDatabase _database;
    private readonly string _select;
    private readonly string _from;
    private readonly string? _rowFilter;
    private readonly TableColumn[] _key;
    private readonly int[] _keyPositions;

    /// <param name="database">The database.</param>
    /// <param name="table">The table.</param>
    /// <param name="key">The positions of the columns that identify a row.</param>
    /// <param name="query">A custom query that replaces the table, or null.</param>
    public TableScan(IDatabase database, TableSchema table, int[] key, string? query = null)
    {
        var columns = table.Definition.Columns;
        var isPageable = query is null && Array.TrueForAll(key, index => !columns[index].IsOptional && database.IsPageable(columns[index]));
        (_database, _keyPositions) = (database, isPageable ? key : []);
        _key = Array.ConvertAll(_keyPositions, index => columns[index]);
        var expressions = columns.Select((column, index) => table.IsNeeded(index) || key.Contains(index) ? database.SelectExpression(column) : "NULL");
        _select = string.Join(", ", expressions);
        _from = query is null ? database.From(table.Name) : $"({query}) AS custom_query";
        _rowFilter = query is null && table.Definition.RowFilter is { } rowFilter ? $"({rowFilter})" : null;

        // A cursor stores the key as text, and a custom query may change the type of a column.
        IsPrimitive = [.. columns.Select((column, index) => column.Type.IsPrimitive && query is null && table.IsNeeded(index) && !key.Contains(index))];
    }

    /// <summary>Whether the table can be read in pages. Otherwise <see cref="Page"/> reads all rows.</summary>
    public bool IsPageable => _key.Length > 0;

    /// <summary>For each column, whether it can be read as a number or a boolean instead of text.</summary>
    public bool[] IsPrimitive { get; }

    /// <summary>The names of the key's columns. A stored key is valid only while they are unchanged.</summary>
    public string KeyColumns => string.Join(',', _key.Select(column => $"{column.Name} {column.TypeName}"));

    /// <summary>Returns the query for the rows after one key and up to another, each of which may be null.</summary>
    public string Page(IReadOnlyList<string>? after, IReadOnlyList<string>? last, string? filter, int rows)
    {
        string?[] conditions =
        [
            after is null ? null : _database.IsGreater(_key, after),
            last is null ? null : $"NOT {_database.IsGreater(_key, last)}",
            _rowFilter,
            filter is null ? null : $"({filter}\n)",
        ];
        var where = string.Join(" AND ", conditions.OfType<string>());
        return $"SELECT {_select} FROM {_from}{(where.Length > 0 ? " WHERE " : "")}{where}{(IsPageable ? Order("", rows) : "")}";
    }

    /// <summary>Returns a query that only checks whether the rows may be read.</summary>
    public string NoRows() => $"SELECT {_select} FROM {_from} LIMIT 0";

    /// <summary>Returns the query for the row with the greatest key.</summary>
    public string LastRow() => $"SELECT {_select} FROM {_from}{(_rowFilter is null ? "" : " WHERE ")}{_rowFilter}{Order(" DESC", 1)}";

    /// <summary>Returns the key of a row that has not been converted yet.</summary>
    public string[] KeyOf(object?[] row)
    {
        var key = new string[_keyPositions.Length];
        for (var i = 0; i < key.Length; i++)
            key[i] = row[_keyPositions[i]] as string ?? Convert.ToHexString((byte[])row[_keyPositions[i]]!);
        return key;
    }

    private string Order(string direction, int rows) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $" ORDER BY {string.Join(", ", _key.Select(column => _database.Quote(column.Name) + direction))} LIMIT {rows}"
        );
}
