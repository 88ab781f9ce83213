namespace Barnabas.Connect.Cdc.Capture;

/// <summary>
/// The entries of <c>rebuild.tables</c>. The offset has those that were carried out, so each takes effect once and can remain in the configuration. Does no
/// I/O. Not thread-safe.
/// </summary>
internal sealed class RebuildRequests
{
    public const string Key = "rebuild.tables";

    private const string OffsetKey = "rebuilt_tables";

    private readonly IReadOnlyList<string> _entries;
    private readonly List<string> _pending;

    public RebuildRequests(CdcConfig config, StoredOffset? offset)
    {
        _entries = [.. config.Values.GetList(Key).Where(entry => entry.Length > 0)];

        // A new connector must not empty a sink because of an old request.
        _pending = offset is null ? [] : [.. _entries.Except(offset.Text(OffsetKey)?.Split(',') ?? [])];
    }

    public IReadOnlyList<string> Pending => _pending;

    public static bool Selects(string entry, TableName table) =>
        Parse(entry).Table is var name && (name == table.ToString() || name == StaleTables.AllTables.ToString());

    /// <summary>Whether a pending request selects a table.</summary>
    public bool Includes(TableName table) => _pending.Exists(entry => Selects(entry, table));

    public void OnStarted(string entry) => _pending.Remove(entry);

    /// <summary>Returns a setting that requests these tables, and whose entries differ from the present ones.</summary>
    public string SettingFor(IEnumerable<TableName> tables)
    {
        var number = _entries.Select(entry => Parse(entry).Number).DefaultIfEmpty().Max() + 1L;
        return $"{Key}={string.Join(',', tables.Select(table => string.Create(CultureInfo.InvariantCulture, $"{table}@{number}")))}";
    }

    public void Save(Dictionary<string, object?> offset)
    {
        if (_entries.Count > _pending.Count)
            offset[OffsetKey] = string.Join(',', _entries.Except(_pending));
    }

    private static (string Table, long Number) Parse(string entry) =>
        entry.LastIndexOf('@') is > 0 and var index && long.TryParse(entry.AsSpan(index + 1), CultureInfo.InvariantCulture, out var number)
            ? (entry[..index], number)
            : (entry, 0);
}
