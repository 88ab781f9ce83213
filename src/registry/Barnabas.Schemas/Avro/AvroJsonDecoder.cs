using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Barnabas.Protocol;
using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Schemas.Avro;

/// <summary>Converts Avro's binary encoding to JSON.</summary>
internal sealed class AvroJsonDecoder(Utf8JsonWriter writer, JsonStyle style)
{
    // Limits the work per value. The values of a larger union are always wrapped.
    private const int MaxComparedBranches = 16;

    /// <exception cref="InvalidDataException">The payload does not match the schema, or exceeds a limit.</exception>
    public static string Decode(AvroType type, ReadOnlyMemory<byte> payload, JsonStyle style) =>
        SchemaJson.Print(writer => new AvroJsonDecoder(writer, style).CopyRoot(type, payload.Span));

    private void CopyRoot(AvroType type, ReadOnlySpan<byte> payload)
    {
        CheckSize(payload.Length);
        // Confluent's serializers write top-level bytes without a length.
        if (type.Kind == AvroKind.Bytes)
        {
            WriteBytes(type, payload);
            return;
        }
        var reader = new AvroReader(payload);
        Copy(type, ref reader, 0);
        // Java ignores trailing bytes. Unless they are padding, they suggest a wrong schema, so the value is not fit for display.
        if (style == JsonStyle.Readable && payload[^reader.Remaining..].ContainsAnyExcept((byte)0))
            throw new InvalidDataException($"The Avro data has another schema: {reader.Remaining} bytes remain after the value.");
    }

    private void Copy(AvroType type, ref AvroReader reader, int depth)
    {
        reader.CountValue(depth);
        switch (type.Kind)
        {
            case AvroKind.Null:
                writer.WriteNullValue();
                break;
            case AvroKind.Boolean:
                writer.WriteBooleanValue(reader.ReadBoolean());
                break;
            case AvroKind.Int or AvroKind.Long:
                WriteInteger(type, type.Kind == AvroKind.Int ? reader.ReadInt() : reader.ReadLong());
                break;
            case AvroKind.Float:
                // A cast would print 0.1 as 0.10000000149011612.
                WriteFloatingPoint(double.Parse(reader.ReadFloat().ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture));
                break;
            case AvroKind.Double:
                WriteFloatingPoint(reader.ReadDouble());
                break;
            case AvroKind.String:
                writer.WriteStringValue(reader.ReadString());
                break;
            case AvroKind.Bytes or AvroKind.Fixed:
                WriteBytes(type, type.Kind == AvroKind.Bytes ? reader.ReadBytes() : reader.ReadFixed(type.Size));
                break;
            case AvroKind.Enum:
                writer.WriteStringValue(type.Symbols[reader.ReadIndex(type.Symbols.Count)]);
                break;
            case AvroKind.Union:
                CopyUnion(type, ref reader, depth);
                break;
            case AvroKind.Array:
                writer.WriteStartArray();
                CopyBlocks(type, ref reader, depth);
                writer.WriteEndArray();
                break;
            case AvroKind.Map:
                writer.WriteStartObject();
                CopyBlocks(type, ref reader, depth);
                writer.WriteEndObject();
                break;
            case AvroKind.Record:
                writer.WriteStartObject();
                foreach (var field in type.Fields)
                {
                    writer.WritePropertyName(field.Name);
                    Copy(field.Type, ref reader, depth + 1);
                }
                writer.WriteEndObject();
                break;
        }
        CheckSize(writer.BytesCommitted + writer.BytesPending);
    }

    private void CopyUnion(AvroType union, ref AvroReader reader, int depth)
    {
        var branch = union.Branches[reader.ReadIndex(union.Branches.Count)];
        var isWrapped = branch.Kind != AvroKind.Null && (style == JsonStyle.Standard || IsAmbiguous(union, branch, reader));
        if (isWrapped)
        {
            writer.WriteStartObject();
            writer.WritePropertyName(branch.FullName);
        }
        Copy(branch, ref reader, depth + 1);
        if (isWrapped)
            writer.WriteEndObject();
    }

    // Whether the encoder could select another branch for the next value if it had no wrapper. The reader is a copy, so the value is not consumed.
    private bool IsAmbiguous(AvroType union, AvroType branch, AvroReader reader)
    {
        if (!AvroJsonEncoder.HasAlternatives(union) || branch.Kind is AvroKind.Boolean or AvroKind.Array)
            return false;
        // A map, or a record with one field, can itself look like a wrapper.
        if (branch.Kind == AvroKind.Map || union.Branches.Count > MaxComparedBranches)
            return true;
        if (branch.Kind == AvroKind.Record)
            return union.Branches.Any(other =>
                (other != branch && other.Kind is AvroKind.Record or AvroKind.Map) || (branch.Fields is [var only] && only.Name == other.FullName)
            );
        var text = new ArrayBufferWriter<byte>();
        using (var scalar = new Utf8JsonWriter(text, writer.Options))
            new AvroJsonDecoder(scalar, style).Copy(branch, ref reader, 0);
        using var json = JsonDocument.Parse(text.WrittenMemory);
        return AvroJsonEncoder.SelectBranch(union, json.RootElement) != branch;
    }

    private void CopyBlocks(AvroType type, ref AvroReader reader, int depth)
    {
        while (reader.ReadBlockCount() is > 0 and var count)
        {
            for (var index = 0; index < count; index++)
            {
                if (type.Kind == AvroKind.Map)
                    writer.WritePropertyName(reader.ReadString());
                Copy(type.Items, ref reader, depth + 1);
            }
        }
    }

    private void WriteInteger(AvroType type, long value)
    {
        if (style == JsonStyle.Readable && AvroTimes.Format(type, value) is { } time)
            writer.WriteStringValue(time);
        else
            writer.WriteNumberValue(value);
    }

    private void WriteFloatingPoint(double value) =>
        writer.WriteRawValue(double.IsFinite(value) ? JavaDouble.ToText(value) : $"\"{JavaDouble.ToText(value)}\"");

    private void WriteBytes(AvroType type, ReadOnlySpan<byte> bytes)
    {
        if (style == JsonStyle.Readable && AvroDecimal.Of(type)?.Format(bytes) is { } number)
            writer.WriteRawValue(number);
        else if (style == JsonStyle.Readable && type is { LogicalType: "uuid", Size: 16 })
            writer.WriteStringValue(new Guid(bytes, bigEndian: true));
        else
            writer.WriteStringValue(Encoding.Latin1.GetString(bytes));
    }

    private static void CheckSize(long bytes)
    {
        if (bytes > SchemaLimits.MaxDecodedBytes)
            throw new InvalidDataException($"The decoded Avro data is larger than {SchemaLimits.MaxDecodedBytes >> 20} MiB.");
    }
}
