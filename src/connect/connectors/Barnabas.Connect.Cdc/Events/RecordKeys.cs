using System.Text;
using System.Text.Json.Serialization;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Cdc.Events;

/// <summary>
/// Ensures that all events of a row have the same serialized key, and so reach one partition in log order, or that the table is reported. Converters serialize
/// a key's schema with it, so a key gets the earliest of its table's key schemas that can represent it. The schemas are stored in the offset. Does no I/O. Not
/// thread-safe.
/// </summary>
internal sealed partial class RecordKeys
{
    private const string OffsetKey = "key_schemas";

    // An offset must fit into a record.
    private const int MaxTextLength = 150_000;
    private const int MaxTables = 100_000;

    private readonly CdcConfig _config;
    private readonly CaptureStatus _status;
    private readonly Converters.JsonConverter _json = new();
    private readonly Dictionary<TableName, History> _tables = [];
    private (TableSchema? Table, History? History) _last;
    private string? _text;

    /// <exception cref="ConnectException">The offset is invalid.</exception>
    public RecordKeys(CdcConfig config, CaptureStatus status, StoredOffset? offset)
    {
        (_config, _status) = (config, status);
        _json.Configure(new Dictionary<string, string>());
        foreach (var stored in CompressedText.Parse(offset, OffsetKey, KeyJson.Default.StoredKeyArray))
        {
            List<Schema> schemas = [.. stored.Schemas.Select(text => _json.ToConnectData("", ConnectHeaders.Empty, Encoding.UTF8.GetBytes(text)).Schema!)];
            _tables[stored.Table] = new(schemas) { Texts = stored.Schemas };
        }
    }

    /// <summary>Called when the existing rows of a table get other keys.</summary>
    public Action<StaleReport> OnChanged { get; set; } = _ => { };

    /// <summary>Whether a table's latest event had a key, or null if no event is known.</summary>
    public bool? HasKey(TableName table) => _tables.TryGetValue(table, out var history) ? history.Schemas.Count > 0 : null;

    /// <summary>Returns the record key of a row, or null if it has none.</summary>
    public Struct? Of(TableSchema table, object?[] row)
    {
        if (_last.Table != table || !ReferenceEquals(_last.History!.Current, table.KeySchema))
            _last = (table, Track(table, reportsChange: true));
        var (key, history) = (table.Key(row), _last.History!);
        if (key is null || history.IsCurrentFirst || !ReferenceEquals(key.Schema, table.KeySchema))
            return key;
        foreach (var schema in history.Schemas)
            if (KeyTypes.Convert(key, schema) is { } converted)
                return converted;
        history.Schemas.Add(key.Schema);
        (history.Texts, _text) = (null, null);
        return key;
    }

    /// <summary>Records the key of a table that is about to be rebuilt.</summary>
    /// <param name="table">The table.</param>
    /// <param name="isEmptied">Whether sinks are emptied, so that no row has an earlier key.</param>
    public void OnRebuilding(TableSchema table, bool isEmptied) => _last = (table, Track(table, reportsChange: !isEmptied));

    /// <summary>Removes the tables that no longer exist or are no longer captured.</summary>
    public void Retain(IEnumerable<TableName> tables)
    {
        foreach (var table in _tables.Keys.Except(tables).ToList())
        {
            _tables.Remove(table);
            (_last, _text) = (default, null);
        }
    }

    public void Save(Dictionary<string, object?> offset)
    {
        if (_text is null)
        {
            StoredKey[] keys = [.. _tables.Select(table => new StoredKey(table.Key, table.Value.Texts ??= [.. table.Value.Schemas.Select(Format)]))];
            _text = CompressedText.Format(keys, KeyJson.Default.StoredKeyArray);
        }
        if (_text.Length > MaxTextLength)
        {
            _status.Warn(
                "The key schemas are too large for the offset, so altering a key column can move rows to other partitions without a report. "
                    + "Divide the tables among several connectors."
            );
        }
        else if (_text.Length > 0)
        {
            offset[OffsetKey] = _text;
        }
    }

    private static Schema WithFieldsOf(Schema schema, SchemaBuilder builder) =>
        schema.Fields.Aggregate(builder, (result, field) => result.Field(field.Name, field.Schema)).Build();

    private static IEnumerable<string> NamesOf(Schema? schema) => schema?.Fields.Select(field => field.Name) ?? [];

    // The envelope of a null. The struct's name depends only on the configuration, and would hinder compression.
    private string Format(Schema schema) =>
        Encoding.UTF8.GetString(_json.FromConnectData("", ConnectHeaders.Empty, WithFieldsOf(schema, SchemaBuilder.Struct().Optional()), null)!);

    private History Track(TableSchema table, bool reportsChange)
    {
        var (current, history) = (table.KeySchema, _tables.GetValueOrDefault(table.Name));
        if (history is not null && ReferenceEquals(history.Current, current) && current is not null)
            return history;
        if (history is { Schemas.Count: 0 } && current is null)
            return history;
        var first = history?.Schemas.FirstOrDefault();
        var hasSameNames = history is not null && NamesOf(first).SequenceEqual(NamesOf(current));
        if (!hasSameNames || !current!.Fields.All(field => KeyTypes.AreCompatible(first!.Fields[field.Index].Schema, field.Schema)))
        {
            // The comparison of the table's definitions reports a primary key with other columns.
            if (reportsChange && history is not null && (hasSameNames || _config.HasCustomKey(table.Name)))
                OnChanged(new(table.Name, Staleness.Rows, hasSameNames ? "the type of its key changed" : "its key changed"));
            if (_tables.Count >= MaxTables)
                _tables.Clear();
            (_tables[table.Name], _text) = (history = new(current is null ? [] : [current]), null);
        }
        for (var i = 0; i < history!.Schemas.Count; i++)
            history.Schemas[i] = WithFieldsOf(history.Schemas[i], SchemaBuilder.Like(current!));
        (history.Current, history.IsCurrentFirst) = (current, current?.Equals(history.Schemas[0]) == true);
        return history;
    }

    /// <summary>The key schemas that a table's events have had, in the order of their first use. A table without a key has none.</summary>
    private sealed class History(List<Schema> schemas)
    {
        public List<Schema> Schemas => schemas;

        /// <summary>The stored form of the schemas, or null if it is outdated.</summary>
        public string[]? Texts { get; set; }

        /// <summary>The key schema of the table's latest definition.</summary>
        public Schema? Current { get; set; }

        public bool IsCurrentFirst { get; set; }
    }

    private sealed record StoredKey(TableName Table, string[] Schemas);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
    [JsonSerializable(typeof(StoredKey[]))]
    private sealed partial class KeyJson : JsonSerializerContext;
}
