using Barnabas.Connect.Data;
using Barnabas.SchemaRegistry.Formats;
using Barnabas.Schemas.Avro;

namespace Barnabas.Connect.Schemas.Avro;

/// <summary>Encodes one Connect value as Avro.</summary>
internal delegate void AvroValueWriter(AvroWriter writer, object? value);

/// <summary>Matches a Connect schema with an Avro type once, so that writing a record needs no lookups. Fields are matched by name.</summary>
internal sealed class AvroValueWriters(Schema root, ConfluentDialect dialect, bool replacesNull, bool ignoresUndeclared)
{
    /// <exception cref="DataException">The Avro type cannot hold the values of the schema.</exception>
    public AvroValueWriter Create(AvroType type) => Create(root, type);

    private AvroValueWriter Create(Schema? schema, AvroType type)
    {
        if (schema is null)
            throw new DataException("The elements of an array or map have no schema.");
        var writeNull = Null(type);
        var write = ConfluentDialect.IsUnion(schema) ? Union(schema, type, writeNull) : Branch(schema, type, schema.Name);
        var defaultValue = replacesNull || !schema.IsOptional ? schema.DefaultValue : null;
        return (writer, value) =>
        {
            value ??= defaultValue;
            (value is null ? writeNull : write)(writer, value);
        };
    }

    /// <summary>Writes the items of an array or map as one block.</summary>
    public static void WriteItems<T>(AvroWriter writer, IReadOnlyCollection<T> items, Action<AvroWriter, T> write)
    {
        if (items.Count > 0)
            writer.WriteLong(items.Count);
        foreach (var item in items)
            write(writer, item);
        writer.WriteLong(0);
    }

    private static AvroValueWriter Null(AvroType type) =>
        type.Kind == AvroKind.Union && type.Branches.ToList().FindIndex(branch => branch.Kind == AvroKind.Null) is >= 0 and var index
            ? (writer, _) => writer.WriteLong(index)
            : (_, _) => throw new DataException($"The Avro type {type.FullName} does not allow null.");

    // The Avro types that can hold a Connect type, best match first.
    private static AvroKind[] KindsOf(Schema schema) =>
        schema.Type switch
        {
            SchemaType.Boolean => [AvroKind.Boolean],
            SchemaType.Int8 or SchemaType.Int16 or SchemaType.Int32 => [AvroKind.Int, AvroKind.Long, AvroKind.Double, AvroKind.Float],
            SchemaType.Int64 => [AvroKind.Long, AvroKind.Double, AvroKind.Float],
            SchemaType.Float32 => [AvroKind.Float, AvroKind.Double],
            SchemaType.Float64 => [AvroKind.Double],
            SchemaType.String => [AvroKind.String, AvroKind.Enum, AvroKind.Bytes],
            SchemaType.Bytes => [AvroKind.Bytes, AvroKind.Fixed],
            SchemaType.Array => [AvroKind.Array],
            SchemaType.Map => schema.KeySchema!.Type == SchemaType.String ? [AvroKind.Map, AvroKind.Array] : [AvroKind.Array],
            _ => [AvroKind.Record],
        };

    // The schema of a fixed-size decimal is named after the logical type, so only the field retains the Avro name.
    private static string BranchNameOf(Field field) =>
        field.Schema.Name == LogicalTypes.Decimal && field.Schema.Parameters.ContainsKey(ConfluentDialect.FixedSizeParameter)
            ? field.Name
            : field.Schema.Name ?? field.Name;

    private static bool HasSameMeaning(Schema schema, AvroType type) =>
        (schema.Name == LogicalTypes.Decimal) == (type.LogicalType == "decimal")
        && (TimeUnits.OfName(schema.Name) is null) == (TimeUnits.OfAvroType(type.LogicalType) is null);

    private static DataException Mismatch(Schema schema, AvroType type) => new($"{schema} cannot be written as the Avro type {type.FullName}.");

    private AvroValueWriter Union(Schema schema, AvroType type, AvroValueWriter writeNull)
    {
        var branches = schema.Fields.Select(field => Branch(field.Schema, type, BranchNameOf(field))).ToArray();
        return (writer, value) =>
        {
            if (SchemaMapping.BranchOf((Struct)value!) is { } field)
                branches[field.Index](writer, ((Struct)value!).Get(field));
            else
                writeNull(writer, null);
        };
    }

    private AvroValueWriter Branch(Schema schema, AvroType type, string? name)
    {
        var kinds = KindsOf(schema);
        if (type.Kind != AvroKind.Union)
            return kinds.Contains(type.Kind) ? Required(schema, type) : throw Mismatch(schema, type);
        var candidates = type.Branches.Index().Where(branch => kinds.Contains(branch.Item.Kind)).GroupBy(branch => Rank(branch.Item));
        if (candidates.MinBy(group => group.Key)?.ToList() is not [var (index, best)])
            throw new DataException(
                $"{schema} does not match exactly one of the Avro types {string.Join(", ", type.Branches.Select(branch => branch.FullName))}."
            );
        var write = Required(schema, best);
        return (writer, value) =>
        {
            writer.WriteLong(index);
            write(writer, value);
        };

        int Rank(AvroType branch) =>
            branch.FullName == name ? -2
            : name is not null && (branch.Name == name || branch.Properties.GetValueOrDefault("connect.name").AsText() == name) ? -1
            : Array.IndexOf(kinds, branch.Kind) + (HasSameMeaning(schema, branch) ? 0 : kinds.Length);
    }

    private AvroValueWriter Required(Schema schema, AvroType type)
    {
        switch (schema.Type)
        {
            case SchemaType.Struct:
                return Record(schema, type);
            case SchemaType.Array:
                Action<AvroWriter, object?> writeItem = Create(schema.ValueSchema, type.Items).Invoke;
                return (writer, value) => WriteItems(writer, (IReadOnlyList<object?>)value!, writeItem);
            case SchemaType.Map when type.Kind == AvroKind.Map:
                return Map((writer, key) => writer.WriteString(LossChecks.RequireUnicode((string)key!)), Create(schema.ValueSchema, type.Items));
            case SchemaType.Map:
                return ConfluentDialect.IsMapEntry(type.Items)
                    ? Map(Create(schema.KeySchema, type.Items.Fields[0].Type), Create(schema.ValueSchema, type.Items.Fields[1].Type))
                    : throw Mismatch(schema, type);
            default:
                return AvroScalarWriters.Create(schema, type);
        }
    }

    private static AvroValueWriter Map(AvroValueWriter writeKey, AvroValueWriter writeValue)
    {
        Action<AvroWriter, KeyValuePair<object, object?>> writeEntry = (writer, entry) =>
        {
            writeKey(writer, entry.Key);
            writeValue(writer, entry.Value);
        };
        return (writer, value) => WriteItems(writer, (IReadOnlyDictionary<object, object?>)value!, writeEntry);
    }

    private AvroValueWriter Record(Schema schema, AvroType type)
    {
        var sources = dialect.FieldNamesOf(schema).Zip(schema.Fields).ToDictionary();
        var fields = type.Fields.Select(field => Field(field, sources)).ToArray();
        if (ReferenceEquals(schema, root) && sources.Count > 0 && Array.TrueForAll(fields, field => field.Source is null))
            throw new DataException($"The Avro type {type.FullName} has none of the record's fields. Field names are case-sensitive.");
        List<Field> undeclared = ignoresUndeclared ? [] : [.. schema.Fields.Except(fields.Select(field => field.Source).OfType<Field>())];
        return (writer, value) =>
        {
            LossChecks.RequireUnset((Struct)value!, undeclared, replacesNull);
            foreach (var (name, source, write) in fields)
            {
                try
                {
                    write(writer, source is null ? null : ((Struct)value!).Get(source));
                }
                catch (DataException error)
                {
                    error.PrependField(name);
                    throw;
                }
            }
        };
    }

    private (string Name, Field? Source, AvroValueWriter Write) Field(AvroField field, Dictionary<string, Field> sources)
    {
        try
        {
            if (field.Aliases.Prepend(field.Name).FirstOrDefault(sources.ContainsKey) is { } name)
                return (field.Name, sources[name], Create(sources[name].Schema, field.Type));
            var json = field.Default ?? throw new DataException("The record lacks a field that has no default in the Avro schema.");
            var encoded = AvroJsonEncoder.EncodeDefault(field.Type, json);
            return (field.Name, null, (writer, _) => writer.WriteFixed(encoded));
        }
        catch (DataException error)
        {
            error.PrependField(field.Name);
            throw;
        }
    }
}
