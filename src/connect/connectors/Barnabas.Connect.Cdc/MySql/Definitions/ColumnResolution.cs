using Barnabas.Connect.Cdc.MySql.Binlog;

namespace Barnabas.Connect.Cdc.MySql.Definitions;

/// <summary>Establishes the columns of a table map from the binlog's metadata and the known definition. It never guesses. Does no I/O.</summary>
/// <param name="charsets">The character sets by collation ID.</param>
/// <param name="isMariaDb">Whether the server is MariaDB.</param>
internal sealed class ColumnResolution(IReadOnlyDictionary<long, string> charsets, bool isMariaDb)
{
    /// <summary>Resolves a table map with column names. The definitions, in order of precedence, only add defaults and exact type names.</summary>
    public MySqlTable? FromNames(TableName name, TableMap map, params KnownTable[] hints)
    {
        var known = hints.SelectMany(hint => hint.Columns).ToLookup(column => column.Name, column => column.Definition);
        List<MySqlColumn> columns = [];
        foreach (var stored in map.Columns.TakeWhile(stored => !stored.Name!.StartsWith("DB_ROW_HASH_", StringComparison.Ordinal)))
        {
            var charset = CharsetOf(stored);
            if (MySqlColumn.From(stored.Name!, stored, charset) is not { } logged)
                return null;
            var hint = known[stored.Name!].FirstOrDefault(column => column?.Matches(stored, charset) == true);
            columns.Add(hint is null ? logged : hint.With(stored, charset) with { Name = logged.Name });
        }
        var uniqueKey = hints.Select(hint => hint.UniqueKey).FirstOrDefault(key => key is not null);
        return new(name, columns, map.PrimaryKey.Count > 0 ? map.PrimaryKey.ConvertAll(index => map.Columns[index].Name!) : uniqueKey ?? []);
    }

    /// <summary>Resolves a table map without names. Returns null if the columns cannot be established.</summary>
    /// <param name="name">The table.</param>
    /// <param name="map">The table map.</param>
    /// <param name="earlier">The definition that follows from the statements before the table map.</param>
    /// <param name="later">The definition that follows from the catalog and the statements after the table map.</param>
    public MySqlTable? FromDefinitions(TableName name, TableMap map, KnownTable earlier, KnownTable later)
    {
        if (earlier.Merge(later) is { } merged && Verify(name, map, merged) is { } table)
            return table;

        // An unlogged statement has changed the table, and only the table map can show on which side of it the rows are.
        return (Verify(name, map, earlier), Verify(name, map, later)) switch
        {
            ({ } before, { } after) => before.Columns.Zip(after.Columns, (old, next) => old.Name == next.Name && next.DecodesLike(old)).All(same => same)
                ? after
                : null,
            var (before, after) => before ?? after,
        };
    }

    private MySqlTable? Verify(TableName name, TableMap map, KnownTable known)
    {
        var hidden = map.Columns.Length - known.Columns.Count;
        if (!known.IsListed || known.PrimaryKey is null || hidden < 0 || hidden > known.HashColumns)
            return null;
        List<MySqlColumn> columns = [];
        foreach (var (stored, column) in map.Columns.Zip(known.Columns))
        {
            var charset = CharsetOf(stored);

            // MariaDB logs UUID, INET4 and INET6 like BINARY.
            var isAmbiguous = isMariaDb && stored is { Type: BinlogType.Char, Size: 4 or 16 } && charset == MySqlCharsets.Binary;
            var resolved = column.Definition switch
            {
                null => isAmbiguous ? null : MySqlColumn.From(column.Name, stored, charset),
                var definition => definition.Matches(stored, charset) ? definition.With(stored, charset) with { Name = column.Name } : null,
            };
            if (resolved is null)
                return null;
            columns.Add(resolved);
        }

        // A statement may spell a name in another case.
        var key = (known.PrimaryKey.Count > 0 ? known.PrimaryKey : known.UniqueKey ?? []).Select(part =>
            columns.Find(column => KnownTable.Names.Equals(column.Name, part))?.Name ?? part
        );
        return map.Columns[columns.Count..].All(column => column.Type == BinlogType.LongLong) ? new(name, columns, [.. key]) : null;
    }

    private string? CharsetOf(BinlogColumn stored) => stored.Collation is { } collation ? charsets.GetValueOrDefault(collation) : null;
}
