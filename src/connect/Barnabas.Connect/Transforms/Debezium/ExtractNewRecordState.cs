using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using static Barnabas.Connect.Transforms.Debezium.ChangeEvents;

namespace Barnabas.Connect.Transforms.Debezium;

/// <summary>Replaces a change event with its row. A truncate event becomes a marker if deletes become tombstones, and other records pass unchanged.</summary>
internal sealed class ExtractNewRecordState : ITransformation
{
    private const string ModeKey = "delete.tombstone.handling.mode";

    private static readonly ConfigDef Definition = new ConfigDef()
        .Choice(
            ModeKey,
            ["tombstone", "drop", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"],
            "Whether a delete becomes a tombstone, is dropped, or is rewritten as its old row with __deleted=true."
        )
        .Choice("delete.handling.mode", ["drop", "none", "rewrite"], $"The older setting for deletes, which applies if {ModeKey} is unset.")
        .Flag("drop.tombstones", true, $"The older setting for tombstones, which applies if {ModeKey} is unset.")
        .List("add.fields", "The envelope's fields to add to the row, such as op,table,source.ts_ms:time.")
        .Text("add.fields.prefix", "__", "The prefix of the added fields.")
        .List("add.headers", "The envelope's fields to add as headers.")
        .Text("add.headers.prefix", "__", "The prefix of the added headers.")
        .List("add.source.fields", "The older setting for fields of source to add.")
        .Flag("operation.header", false, "The older setting that adds the header __debezium-operation.")
        .Text("route.by.field", "", "The column whose value is the new topic.")
        .Flag("replace.null.with.default", false, "Whether the rewrite modes replace nulls with the fields' defaults.")
        .Text("drop.fields.header.name", "", "Not supported: must be empty.");

    private readonly Dictionary<Schema, Schema> _schemas = [];
    private List<Reference> _fields = [];
    private List<Reference> _headers = [];
    private string _deletes = "";
    private string _routeField = "";
    private bool _keepsTombstones;
    private bool _replacesNull;

    public ConfigDef Config => Definition;

    public bool RoutesByField => _routeField.Length > 0;

    private bool Rewrites => _deletes == "rewrite";

    public void Configure(IReadOnlyDictionary<string, string> configs)
    {
        var values = Definition.Parse(configs);
        if (values.GetString("drop.fields.header.name") is { Length: > 0 } header)
            throw new ConfigException("drop.fields.header.name", header, "Not supported");
        (_deletes, _keepsTombstones) = values.GetChoice(ModeKey) switch
        {
            _ when !values.IsGiven(ModeKey) && (values.IsGiven("delete.handling.mode") || values.IsGiven("drop.tombstones")) => (
                values.GetChoice("delete.handling.mode"),
                !values.GetBoolean("drop.tombstones")
            ),
            "drop" => ("drop", false),
            "rewrite" => ("rewrite", false),
            "rewrite-with-tombstone" => ("rewrite", true),
            _ => ("none", false),
        };
        _fields = References(values.GetList("add.fields").Concat(values.GetList("add.source.fields")), values.GetString("add.fields.prefix"));
        _headers = References(values.GetList("add.headers"), values.GetString("add.headers.prefix"));
        if (values.GetBoolean("operation.header"))
            _headers.Add(new(null, "op", "__debezium-operation"));
        (_routeField, _replacesNull) = (values.GetString("route.by.field"), values.GetBoolean("replace.null.with.default") && Rewrites);
    }

    public ConnectRecord? Apply(ConnectRecord record)
    {
        // A truncation is dropped if deletes are. With route.by.field, the table's rows have no common destination.
        if (Truncations.IsMarker(record) || (EnvelopeOf(record) is not null && Truncations.Matches(record)))
            return (_deletes == "none" || _keepsTombstones) && !RoutesByField ? Truncations.ToMarker(record) : null;
        if (record.Value is null)
        {
            var operations = _headers.Where(header => header.Field == "op").Select(header => new ConnectHeader(header.Name, Schema.String, "d"));
            return _keepsTombstones ? record with { Headers = new([.. record.Headers, .. operations]) } : null;
        }
        if (EnvelopeOf(record) is not { } envelope)
            return record;
        var after = FindRow(envelope, "after");
        var row = after ?? FindRow(envelope, "before");
        if ((row is null && Find(envelope, "op") is not "d") || (after is null && _deletes == "drop"))
            return null;

        var headers = record.Headers;
        foreach (var header in _headers)
        {
            if (envelope is Struct typed && header.SchemaIn(typed.Schema) is { } schema)
                headers = headers.Add(header.Name, new(schema, header.ValueIn(envelope)));
            else if (envelope is not Struct && header.IsIn(envelope))
                headers = headers.Add(header.Name, WithSchema(header.ValueIn(envelope)));
        }
        var topic = _routeField.Length == 0 || row is null ? null : RouteOf(row);
        var value = row is null || (after is null && !Rewrites) ? null : Extend(row, envelope, isDeleted: after is null);
        return record with
        {
            Topic = string.IsNullOrWhiteSpace(topic) ? record.Topic : topic,
            Headers = headers,
            ValueSchema = (value as Struct)?.Schema,
            Value = value,
        };
    }

    private static List<Reference> References(IEnumerable<string> entries, string prefix) =>
        [
            .. from entry in entries
            let parts = entry.Split(':', 2, StringSplitOptions.TrimEntries)
            let path = parts[0].Split('.', 2)
            let parent = path switch
            {
                [var named, _] => named,
                ["op" or "ts_ms" or "ts_us" or "ts_ns"] => null,
                ["id" or "total_order" or "data_collection_order"] => "transaction",
                _ => "source",
            }
            select new Reference(parent, path[^1], prefix + (parts.Length > 1 ? parts[1] : string.Join('_', path))),
        ];

    private string? RouteOf(object row) => Require(row, _routeField, "route.by.field").Value as string;

    private object Extend(object row, object envelope, bool isDeleted) =>
        !Rewrites && _fields.Count == 0 ? row
        : row is Struct typed ? ExtendStruct(typed, (Struct)envelope, isDeleted)
        : ExtendMap((IReadOnlyDictionary<object, object?>)row, envelope, isDeleted);

    private OrderedDictionary<object, object?> ExtendMap(IReadOnlyDictionary<object, object?> row, object envelope, bool isDeleted)
    {
        var extended = new OrderedDictionary<object, object?>(row);
        if (Rewrites)
            RecordParts.Insert(extended, "__deleted", isDeleted ? "true" : "false");
        foreach (var added in _fields)
            if (added.IsIn(envelope))
                RecordParts.Insert(extended, added.Name, added.ValueIn(envelope));
        return extended;
    }

    private Struct ExtendStruct(Struct row, Struct envelope, bool isDeleted)
    {
        var extended = new Struct(SchemaFor(row.Schema, envelope.Schema));
        foreach (var field in row.Schema.Fields)
            extended.Put(extended.Schema.Fields[field.Index], row.Get(field, _replacesNull));
        if (Rewrites)
            extended.Put("__deleted", isDeleted ? "true" : "false");
        foreach (var added in _fields)
            if (extended.Schema.Field(added.Name) is { } field)
                extended.Put(field, added.ValueIn(envelope));
        return extended;
    }

    // One task transforms the events of many tables.
    private Schema SchemaFor(Schema row, Schema envelope)
    {
        const int MaxSchemas = 1000;
        if (_schemas.TryGetValue(envelope, out var known))
            return known;
        var builder = SchemaBuilder.Copy(row).Optional(false);
        if (Rewrites)
            builder.Field("__deleted", Schema.OptionalString);
        foreach (var added in _fields)
            if (added.SchemaIn(envelope) is { } schema)
                builder.Field(added.Name, schema);
        if (_schemas.Count >= MaxSchemas)
            _schemas.Clear();
        return _schemas[envelope] = builder.Build();
    }

    /// <summary>A field of a struct in the envelope, or else of the envelope itself, and its new name.</summary>
    private sealed record Reference(string? Parent, string Field, string Name)
    {
        public Schema? SchemaIn(Schema envelope) =>
            (Nested(envelope) ?? envelope.Field(Field)) is { } found ? SchemaBuilder.Copy(found.Schema).Optional().Default(null).Build() : null;

        public bool IsIn(object envelope) => IsNested(envelope) || Has(envelope, Field);

        public object? ValueIn(object envelope) => Find(IsNested(envelope) ? Find(envelope, Parent!) : envelope, Field);

        // Without a schema, a null parent has every field.
        private bool IsNested(object envelope) =>
            envelope is Struct typed
                ? Nested(typed.Schema) is not null
                : Parent is not null && Has(envelope, Parent) && (Find(envelope, Parent) is not { } parent || Has(parent, Field));

        private Field? Nested(Schema envelope) => Parent is null ? null : envelope.Field(Parent)?.Schema.Field(Field);
    }
}
