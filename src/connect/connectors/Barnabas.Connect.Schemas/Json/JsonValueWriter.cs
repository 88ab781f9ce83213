using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Json;

namespace Barnabas.Connect.Schemas.Json;

/// <summary>Writes Connect values as JsonConverter does, except that unions are unwrapped and map entries are objects. Not thread-safe.</summary>
internal sealed class JsonValueWriter(JsonMappingOptions options)
{
    private readonly JsonValues _scalars = new(options.IsDecimalNumeric, options.ReplacesNull);
    private readonly JsonText _json = new();

    /// <summary>Returns UTF-8 text that is valid until the next call.</summary>
    public ReadOnlySpan<byte> Serialize(Schema? schema, object value, JsonTarget? target = null)
    {
        _json.Reset();
        Write(schema, value, target);
        return _json.Written;
    }

    private void Write(Schema? schema, object? value, JsonTarget? target)
    {
        if (schema is not null && (options.ReplacesNull || !schema.IsOptional))
            value ??= schema.DefaultValue;
        switch (value)
        {
            case Struct { Schema.Name: ConnectToJsonSchema.OneOfName } union:
                if (SchemaMapping.BranchOf(union) is { } branch)
                    Write(branch.Schema, union.Get(branch), target?.Member(branch.Name));
                else
                    _scalars.Write(_json, union.Schema, null);
                break;
            case Struct record:
                _json.BeginObject();
                foreach (var field in record.Schema.Fields)
                    WriteMember(field.Name, field.Schema, record.Get(field), target);
                _json.EndObject();
                break;
            case IReadOnlyDictionary<object, object?> map when schema is not null:
                WriteMap(schema, map, target);
                break;
            case IReadOnlyList<object?> items when schema is not null:
                _json.BeginArray();
                foreach (var item in items)
                    Write(schema.ValueSchema, item, target?.Element);
                _json.EndArray();
                break;
            case not null when target is { IsAmbiguous: true }:
                throw new DataException($"A reader could not distinguish {schema} from another type of its union, because both have the same JSON notation.");
            case double and not (>= double.MinValue and <= double.MaxValue) when target is { AcceptsText: true }:
            case float and not (>= float.MinValue and <= float.MaxValue) when target is { AcceptsText: true }:
                throw new DataException("The number is not finite, and would be read as a string.");
            case string text:
                _json.Text(LossChecks.RequireUnicode(text));
                break;
            case BigDecimal number when schema is not null && (!options.IsDecimalNumeric || target?.Decimal is not null):
                var registered = target?.Decimal ?? schema;
                _scalars.Write(_json, registered, number.WithScale(LogicalTypes.ScaleOf(registered)));
                break;
            default:
                _scalars.Write(_json, schema, value);
                break;
        }
    }

    private void WriteMap(Schema schema, IReadOnlyDictionary<object, object?> map, JsonTarget? target)
    {
        if (ConnectToJsonSchema.IsObject(schema))
        {
            _json.BeginObject();
            foreach (var (key, value) in map)
                WriteMember(LossChecks.RequireUnicode((string)key), schema.ValueSchema, value, target);
            _json.EndObject();
            return;
        }

        _json.BeginArray();
        foreach (var (key, value) in map)
        {
            _json.BeginObject();
            WriteMember("key", schema.KeySchema, key, target);
            WriteMember("value", schema.ValueSchema, value, target);
            _json.EndObject();
        }

        _json.EndArray();
    }

    private void WriteMember(string name, Schema? schema, object? value, JsonTarget? parent)
    {
        try
        {
            _json.Name(name);
            Write(schema, value, parent?.Member(name));
        }
        catch (DataException error)
        {
            error.PrependField(name);
            throw;
        }
    }
}
