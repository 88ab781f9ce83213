using System.Globalization;
using Barnabas.Connect.Converters.AvroMapping;
using Barnabas.Connect.Data;
using Barnabas.SchemaRegistry.Formats;
using Barnabas.Schemas;
using Barnabas.Schemas.Avro;

namespace Barnabas.Connect.Schemas.Avro;

/// <summary>Encodes values without a Connect schema as Confluent's <c>Anything</c> record, which has one optional field per type.</summary>
internal static class SchemalessAvro
{
    private const string Name = AvroSchemaWriter.DefaultNamespace + ".Anything";

    private static readonly AvroKind[] Fields =
    [
        AvroKind.Boolean,
        AvroKind.Bytes,
        AvroKind.Double,
        AvroKind.Float,
        AvroKind.Int,
        AvroKind.Long,
        AvroKind.String,
        AvroKind.Array,
        AvroKind.Map,
    ];

    public static string SchemaText { get; } = $$"""{"type":"record","name":"{{Name}}","fields":[{{string.Join(',', Fields.Select(Define))}}]}""";

    public static bool Matches(AvroType type) => type.FullName == Name && type.Fields.Select(field => field.Name).SequenceEqual(Fields.Select(NameOf));

    public static void Write(AvroWriter writer, object? value) => Write(writer, value, 0);

    public static object? Read(ReadOnlySpan<byte> data)
    {
        var reader = new AvroReader(data, ConverterLimits.MaxValues);
        var value = Read(ref reader, 0);
        return reader.Remaining == 0 ? value : throw new InvalidDataException($"{reader.Remaining} bytes remain after the value.");
    }

    private static string NameOf(AvroKind kind) => kind.ToString().ToLowerInvariant();

    private static string Define(AvroKind kind)
    {
        const string Entry = """{"type":"record","name":"MapEntry","fields":[{"name":"key","type":"Anything"},{"name":"value","type":"Anything"}]}""";
        var type = kind switch
        {
            AvroKind.Array => """{"type":"array","items":"Anything"}""",
            AvroKind.Map => $$"""{"type":"array","items":{{Entry}} }""",
            _ => $"\"{NameOf(kind)}\"",
        };
        return $$"""{"name":"{{NameOf(kind)}}","type":["null",{{type}}],"default":null}""";
    }

    private static void Write(AvroWriter writer, object? value, int depth)
    {
        if (depth >= SchemaLimits.MaxDataDepth)
            throw new DataException($"The value is nested more than {SchemaLimits.MaxDataDepth} levels deep.");
        (AvroKind Kind, Action? Write) present = value switch
        {
            null => (AvroKind.Null, null),
            bool flag => (AvroKind.Boolean, () => writer.WriteBoolean(flag)),
            byte[] bytes => (AvroKind.Bytes, () => writer.WriteBytes(bytes)),
            double number => (AvroKind.Double, () => writer.WriteDouble(number)),
            float number => (AvroKind.Float, () => writer.WriteFloat(number)),
            sbyte or short or int => (AvroKind.Int, () => writer.WriteLong(Convert.ToInt64(value, CultureInfo.InvariantCulture))),
            long number => (AvroKind.Long, () => writer.WriteLong(number)),
            string text => (AvroKind.String, () => writer.WriteString(LossChecks.RequireUnicode(text))),
            IReadOnlyList<object?> items => (AvroKind.Array, () => AvroValueWriters.WriteItems(writer, items, (_, item) => Write(writer, item, depth + 1))),
            IReadOnlyDictionary<object, object?> map => (AvroKind.Map, () => AvroValueWriters.WriteItems(writer, map, WriteEntry)),
            _ => throw new DataException($"A value of {ConnectValues.JavaName(value)} requires a schema."),
        };
        foreach (var field in Fields)
        {
            writer.WriteLong(field == present.Kind ? 1 : 0);
            if (field == present.Kind)
                present.Write!();
        }

        void WriteEntry(AvroWriter output, KeyValuePair<object, object?> entry)
        {
            Write(output, entry.Key, depth + 1);
            Write(output, entry.Value, depth + 1);
        }
    }

    private static object? Read(ref AvroReader reader, int depth)
    {
        reader.CountValue(depth);
        object? value = null;
        foreach (var field in Fields)
        {
            if (reader.ReadIndex(2) == 0)
                continue;
            value = field switch
            {
                _ when value is not null => throw new DataException("An Anything record has more than one value."),
                AvroKind.Boolean => reader.ReadBoolean(),
                AvroKind.Bytes => reader.ReadBytes().ToArray(),
                AvroKind.Double => reader.ReadDouble(),
                AvroKind.Float => reader.ReadFloat(),
                AvroKind.Int => reader.ReadInt(),
                AvroKind.Long => reader.ReadLong(),
                AvroKind.String => reader.ReadString(),
                AvroKind.Array => ReadArray(ref reader, depth + 1),
                _ => ReadMap(ref reader, depth + 1),
            };
        }

        return value;
    }

    private static List<object?> ReadArray(ref AvroReader reader, int depth)
    {
        var items = new List<object?>();
        for (var left = reader.ReadBlockCount(); left > 0; left = left > 1 ? left - 1 : reader.ReadBlockCount())
            items.Add(Read(ref reader, depth));
        return items;
    }

    private static Dictionary<object, object?> ReadMap(ref AvroReader reader, int depth)
    {
        var map = new Dictionary<object, object?>();
        for (var left = reader.ReadBlockCount(); left > 0; left = left > 1 ? left - 1 : reader.ReadBlockCount())
            map.AddUnique(Read(ref reader, depth), Read(ref reader, depth));
        return map;
    }
}
