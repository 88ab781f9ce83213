using System.Buffers;
using Barnabas.Client.Serialization;
using Barnabas.Streams.Processing;

namespace Barnabas.Streams.State;

/// <summary>
/// Serializes table changes for repartition topics in Java's format. The last byte indicates an old value (0), a new value (1) or both (2). With both, the
/// length-prefixed new value comes first.
/// </summary>
internal sealed class ChangeSerde<TValue>(Serde<TValue> values) : ISerializer<Change<TValue>>, IDeserializer<Change<TValue>>
{
    // All stream threads share this serde, because it belongs to the topology.
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? t_buffer;

    public static Serde<Change<TValue>> Of(Serde<TValue> values)
    {
        var both = new ChangeSerde<TValue>(values);
        return new Serde<Change<TValue>>(both, both);
    }

    public bool Serialize(Change<TValue> data, IBufferWriter<byte> output, SerializationContext context)
    {
        // The two values cannot share one record's headers.
        context = context with { Headers = null };
        if (data.New.HasValue && data.Old.HasValue)
        {
            var buffer = t_buffer ??= new();
            buffer.ResetWrittenCount();
            values.Serializer.Serialize(data.New.Value, buffer, context);
            WriteLength(output, buffer.WrittenCount);
            output.Write(buffer.WrittenSpan);
            values.Serializer.Serialize(data.Old.Value, output, context);
            output.Write((ReadOnlySpan<byte>)[2]);
            return true;
        }
        values.Serializer.Serialize(data.New.HasValue ? data.New.Value : data.Old.Value, output, context);
        output.Write((ReadOnlySpan<byte>)[data.New.HasValue ? (byte)1 : (byte)0]);
        return true;
    }

    public Change<TValue> Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        var body = data.IsEmpty ? throw new SerializationException("Invalid table change: the payload is empty.") : data[..^1];
        switch (data[^1])
        {
            case 0:
                return new(default, Read(body, context));
            case 1:
                return new(Read(body, context), default);
            case 2:
                var length = ReadLength(ref body);
                if (length < 0 || length > body.Length)
                    break;
                return new(Read(body[..length], context), Read(body[length..], context));
            // Kafka Streams for Java 3.5 and 3.6 may also write a flag that marks the row as the latest.
            case 3 when !body.IsEmpty:
                return new(default, Read(body[..^1], context));
            case 4 when !body.IsEmpty:
                return new(Read(body[..^1], context), default);
            case 5 when !body.IsEmpty:
                body = body[..^1];
                goto case 2;
            default:
                break;
        }
        throw new SerializationException($"Invalid table change with encoding flag {data[^1]}.");
    }

    private Maybe<TValue> Read(ReadOnlySpan<byte> value, SerializationContext context) =>
        new(values.Deserializer.Deserialize(value, isNull: false, context with { Headers = null }), true);

    // A zigzag varint, as in the record format. A length is never negative.
    private static void WriteLength(IBufferWriter<byte> output, int length)
    {
        var rest = (uint)length << 1;
        for (; rest >= 0x80; rest >>= 7)
            output.Write((ReadOnlySpan<byte>)[(byte)(rest | 0x80)]);
        output.Write((ReadOnlySpan<byte>)[(byte)rest]);
    }

    private static int ReadLength(ref ReadOnlySpan<byte> data)
    {
        var length = 0u;
        for (var shift = 0; shift < 35 && !data.IsEmpty; shift += 7)
        {
            var next = data[0];
            data = data[1..];
            length |= (uint)(next & 0x7f) << shift;
            if (next < 0x80)
                return (int)(length >> 1);
        }
        return -1;
    }
}
