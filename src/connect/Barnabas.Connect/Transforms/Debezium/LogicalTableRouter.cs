using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Transforms.Debezium;

/// <summary>Routes the events of several tables to one topic, renames their schemas, and adds the original table to their keys.</summary>
/// <param name="keyField">The default name of the added key field.</param>
internal sealed class LogicalTableRouter(string keyField) : ITransformation
{
    private const int MaxSchemas = 1000;

    private readonly Dictionary<(Schema Schema, string Topic), Schema> _schemas = [];
    private TopicPattern _topics = null!;
    private TopicPattern? _identifiers;
    private string? _keyField;
    private string _adjustment = "";

    public ConfigDef Config { get; } =
        new ConfigDef()
            .Text("topic.regex", ConnectKey.Required, "The regular expression that the entire topic name must match.")
            .Text("topic.replacement", ConnectKey.Required, "The new topic name. $1 refers to the first capture group.")
            .Flag("key.enforce.uniqueness", true, "Whether a field that identifies the original table is added to each key.")
            .Text("key.field.name", keyField, "The name of that field.")
            .Text("key.field.regex", "", "A regular expression for the original topic, from which key.field.replacement builds the field's value.")
            .Text("key.field.replacement", "", "The field's value. Defaults to the original topic.")
            .Choice("schema.name.adjustment.mode", ["none", "avro", "avro_unicode"], "How characters that Avro does not allow are replaced in schema names.");

    public void Configure(IReadOnlyDictionary<string, string> configs)
    {
        var values = Config.Parse(configs);
        _topics = new TopicPattern(values, "topic.regex", "topic.replacement");
        if (values.GetString("key.field.regex").Length > 0)
        {
            _identifiers =
                values.GetString("key.field.replacement").Length > 0
                    ? new TopicPattern(values, "key.field.regex", "key.field.replacement")
                    : throw new ConfigException("key.field.replacement", "", "It is required if key.field.regex is set");
        }
        _keyField = values.GetBoolean("key.enforce.uniqueness") ? values.GetString("key.field.name") : null;
        _adjustment = values.GetChoice("schema.name.adjustment.mode");
    }

    public bool Routes(string topic) => _topics.Replace(topic) is { Length: > 0 };

    public ConnectRecord? Apply(ConnectRecord record)
    {
        if (_topics.Replace(record.Topic) is not { Length: > 0 } topic)
            return record;
        var table = _identifiers?.Replace(record.Topic) ?? record.Topic;
        if (record is { KeySchema: null, Key: IReadOnlyDictionary<object, object?> fields })
        {
            if (_keyField is not null)
                record = record with { Key = new OrderedDictionary<object, object?>(fields) { [_keyField] = table } };
        }
        else if (record.Key is not null)
        {
            var old = RecordParts.RequireStruct(record.Key, "routing by logical table");
            var key = Copy(old, Cached(old.Schema, topic, RenameKey));
            if (_keyField is not null)
                key.Put(_keyField, table);
            record = record with { KeySchema = key.Schema, Key = key };
        }
        if (ChangeEvents.EnvelopeOf(record) is not Struct envelope)
            return record with { Topic = topic };
        var value = Copy(envelope, Cached(envelope.Schema, topic, RenameEnvelope));
        return record with { Topic = topic, ValueSchema = value.Schema, Value = value };
    }

    private static Struct Copy(Struct old, Schema schema)
    {
        var copy = new Struct(schema);
        foreach (var field in old.Schema.Fields)
        {
            var (target, value) = (schema.Fields[field.Index], old.Get(field));
            copy.Put(target, value is Struct nested && !nested.Schema.Equals(target.Schema) ? Copy(nested, target.Schema) : value);
        }
        return copy;
    }

    private Schema Cached(Schema schema, string topic, Func<Schema, string, Schema> create)
    {
        if (_schemas.Count >= MaxSchemas)
            _schemas.Clear();
        return _schemas.TryGetValue((schema, topic), out var known) ? known : _schemas[(schema, topic)] = create(schema, topic);
    }

    private Schema RenameKey(Schema key, string topic)
    {
        var builder = SchemaBuilder.Copy(key).Named(NameOf(topic, "Key"));
        return (_keyField is null ? builder : builder.Field(_keyField, Schema.String)).Build();
    }

    private Schema RenameEnvelope(Schema envelope, string topic)
    {
        var builder = SchemaBuilder.Like(envelope).Named(NameOf(topic, "Envelope"));
        foreach (var (name, _, schema) in envelope.Fields)
            builder.Field(
                name,
                name is "before" or "after" && schema.Type == SchemaType.Struct ? SchemaBuilder.Copy(schema).Named(NameOf(topic, "Value")).Build() : schema
            );
        return builder.Build();
    }

    private string NameOf(string topic, string suffix) => AvroNames.Adjust($"{topic}.{suffix}", _adjustment, isField: false);
}
