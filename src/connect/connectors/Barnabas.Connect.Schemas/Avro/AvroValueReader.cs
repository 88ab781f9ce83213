using Barnabas.Connect.Data;
using Barnabas.SchemaRegistry.Formats;
using Barnabas.Schemas.Avro;

namespace Barnabas.Connect.Schemas.Avro;

/// <summary>Decodes Avro's binary encoding to the values of the schema that <see cref="AvroToConnectSchema"/> returned.</summary>
internal ref struct AvroValueReader(ReadOnlySpan<byte> data, bool replacesNull)
{
    private const int ValuesPerEmptyRecord = 7;

    private AvroReader _reader = new(data, ConverterLimits.MaxValues);

    /// <exception cref="InvalidDataException">The data is malformed.</exception>
    /// <exception cref="DataException">Connect cannot represent a value.</exception>
    public static object? Read(ReadOnlySpan<byte> data, AvroType type, Schema schema, bool replacesNull)
    {
        var reader = new AvroValueReader(data, replacesNull);
        var value = reader.Read(type, schema, 0);
        // Remaining bytes suggest that the ID belongs to another registry, so that the decoded value is wrong.
        return reader._reader.Remaining == 0 ? value : throw new InvalidDataException($"{reader._reader.Remaining} bytes remain after the value.");
    }

    public static object FromBytes(ReadOnlySpan<byte> bytes, Schema schema) =>
        schema.Name == LogicalTypes.Decimal ? LogicalTypes.FromBytes(bytes, schema) : bytes.ToArray();

    private object? Read(AvroType type, Schema schema, int depth)
    {
        _reader.CountValue(depth);
        return type.Kind switch
        {
            AvroKind.Null => replacesNull ? schema.DefaultValue : null,
            AvroKind.Boolean => _reader.ReadBoolean(),
            AvroKind.Int or AvroKind.Long => SchemaMapping.FromInteger(schema, _reader.ReadLong()),
            AvroKind.Float => _reader.ReadFloat(),
            AvroKind.Double => _reader.ReadDouble(),
            AvroKind.String => _reader.ReadString(),
            AvroKind.Bytes => FromBytes(_reader.ReadBytes(), schema),
            AvroKind.Fixed => FromBytes(_reader.ReadFixed(type.Size), schema),
            AvroKind.Enum => type.Symbols[_reader.ReadIndex(type.Symbols.Count)],
            AvroKind.Union => ReadUnion(type, schema, depth),
            AvroKind.Record => ReadRecord(type, schema, depth + 1),
            _ => schema.Type == SchemaType.Map ? ReadMap(type, schema, depth + 1) : ReadArray(type, schema, depth + 1),
        };
    }

    private object? ReadUnion(AvroType type, Schema schema, int depth)
    {
        var branches = type.Branches;
        var index = _reader.ReadIndex(branches.Count);
        if (branches[index].Kind == AvroKind.Null || branches is [{ Kind: AvroKind.Null }, _] or [_, { Kind: AvroKind.Null }])
            return Read(branches[index], schema, depth);
        var position = 0;
        for (var i = 0; i < index; i++)
        {
            if (branches[i].Kind != AvroKind.Null)
                position++;
        }
        return new Struct(schema, position, Read(branches[index], schema.Fields[position].Schema, depth));
    }

    private Struct ReadRecord(AvroType type, Schema schema, int depth)
    {
        var (values, remaining) = (new object?[type.Fields.Count], _reader.Remaining);
        for (var i = 0; i < values.Length; i++)
        {
            try
            {
                values[i] = Read(type.Fields[i].Type, schema.Fields[i].Schema, depth);
            }
            catch (DataException error)
            {
                error.PrependField(type.Fields[i].Name);
                throw;
            }
        }
        // A record can occupy no bytes, but takes the memory of several values.
        for (var i = 0; i < ValuesPerEmptyRecord && _reader.Remaining == remaining; i++)
            _reader.CountValue(depth);
        return new Struct(schema, values);
    }

    private List<object?> ReadArray(AvroType type, Schema schema, int depth)
    {
        var items = new List<object?>();
        for (var left = _reader.ReadBlockCount(); left > 0; left = left > 1 ? left - 1 : _reader.ReadBlockCount())
            items.Add(Read(type.Items, schema.ValueSchema!, depth));
        return items;
    }

    private Dictionary<object, object?> ReadMap(AvroType type, Schema schema, int depth)
    {
        var (map, isAvroMap) = (new Dictionary<object, object?>(), type.Kind == AvroKind.Map);
        for (var left = _reader.ReadBlockCount(); left > 0; left = left > 1 ? left - 1 : _reader.ReadBlockCount())
        {
            var key = isAvroMap ? _reader.ReadString() : Read(type.Items.Fields[0].Type, schema.KeySchema!, depth);
            map.AddUnique(key, Read(isAvroMap ? type.Items : type.Items.Fields[1].Type, schema.ValueSchema!, depth));
        }

        return map;
    }
}
