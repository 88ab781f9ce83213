namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>
/// Finds a transaction that gives a row a deferrable key before another row has lost it. The second change then deletes the first row in a sink. Does no I/O.
/// Not thread-safe.
/// </summary>
internal sealed class DeferredKeys
{
    private const int MaxKeys = 100_000;

    private readonly HashSet<(TableName Table, Struct? Key)> _added = [];

    public void OnTransaction() => _added.Clear();

    /// <summary>Returns whether a change removes a key that its transaction may have given to another row.</summary>
    public bool Collides(TableSchema table, object?[]? before, object?[]? after)
    {
        if (before is not null && after is not null && !table.ChangesKey(before, after))
            return false;
        var collides = before is not null && (_added.Count >= MaxKeys || _added.Contains((table.Name, table.Key(before))));
        if (after is not null && _added.Count < MaxKeys)
            _added.Add((table.Name, table.Key(after)));
        return collides;
    }
}
