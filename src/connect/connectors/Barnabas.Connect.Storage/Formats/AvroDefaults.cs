using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Connect.Data;
using Barnabas.Connect.Storage.Schemas;

namespace Barnabas.Connect.Storage.Formats;

/// <summary>
/// Translates the default values of Connect schemas to Avro's JSON notation. Before Avro 1.12, the default of a union must belong to its first branch, so
/// the default also decides the order of the branches. Not thread-safe.
/// </summary>
internal sealed class AvroDefaults
{
    private readonly Dictionary<Schema, JsonNode?> _known = new(ReferenceEqualityComparer.Instance);
    private readonly RowEncoder _encoder = new();

    /// <summary>Returns the default; null if the schema has none, or if an Avro schema cannot express it.</summary>
    public JsonNode? Of(Schema schema) => Find(schema)?.DeepClone();

    /// <summary>The position of null in the union of an optional schema.</summary>
    public int NullBranchOf(Schema schema) => Find(schema) is null ? 0 : 1;

    private JsonNode? Find(Schema schema)
    {
        if (schema.DefaultValue is not { } value)
            return null;
        if (!_known.TryGetValue(schema, out var node))
            _known[schema] = node = Translate(schema, value);
        return node;
    }

    private JsonNode? Translate(Schema schema, object value)
    {
        try
        {
            _encoder.Encode(schema, value);
        }
        catch (DataException)
        {
            // Only the records that need this default are bad records. The others must still be written.
            return null;
        }

        // The defaults of nested schemas reuse the encoder.
        var reader = new RowReader(_encoder.Row.ToArray());
        var isValid = true;
        var node = ReadRequired(schema, ref reader, ref isValid);
        return isValid ? node : null;
    }

    private JsonNode? Read(Schema schema, ref RowReader reader, ref bool isValid)
    {
        var isPresent = !schema.IsOptional || reader.ReadFlag();
        if (schema.IsOptional && isPresent == (NullBranchOf(schema) == 0))
            isValid = false;
        return isPresent ? ReadRequired(schema, ref reader, ref isValid) : null;
    }

    private JsonNode ReadRequired(Schema schema, ref RowReader reader, ref bool isValid)
    {
        switch (schema.Type)
        {
            case SchemaType.Boolean:
                return reader.ReadFlag();
            case SchemaType.String:
                return Encoding.UTF8.GetString(reader.ReadBytes());
            case SchemaType.Bytes:
                return Encoding.Latin1.GetString(reader.ReadBytes());
            case SchemaType.Float32:
                var single = BinaryPrimitives.ReadSingleLittleEndian(reader.ReadFixed(sizeof(float)));
                isValid &= float.IsFinite(single);
                return single;
            case SchemaType.Float64:
                var real = BinaryPrimitives.ReadDoubleLittleEndian(reader.ReadFixed(sizeof(double)));
                isValid &= double.IsFinite(real);
                return real;
            case SchemaType.Struct:
                var (members, names) = (new JsonObject(), new HashSet<string>());
                var count = reader.ReadLong();
                for (var i = 0; i < count; i++)
                    members[AvroSchemas.FieldName(schema.Fields[i].Name, names)] = Read(schema.Fields[i].Schema, ref reader, ref isValid);
                return members;
            case SchemaType.Map when schema.KeySchema!.Type == SchemaType.String:
                var map = new JsonObject();
                for (var left = reader.ReadLong(); left > 0; left--)
                    map[Encoding.UTF8.GetString(reader.ReadBytes())] = Read(schema.ValueSchema!, ref reader, ref isValid);
                return map;
            case SchemaType.Array or SchemaType.Map:
                var items = new JsonArray();
                for (var left = reader.ReadLong(); left > 0; left--)
                {
                    var key = schema.Type == SchemaType.Map ? ReadRequired(schema.KeySchema!, ref reader, ref isValid) : null;
                    var item = Read(schema.ValueSchema!, ref reader, ref isValid);
                    items.Add(key is null ? item : new JsonObject { ["key"] = key, ["value"] = item });
                }

                return items;
            default:
                return reader.ReadLong();
        }
    }
}
