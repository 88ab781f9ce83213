#nullable enable
using System.Buffers;
using Barnabas.Client.Producer;
using Barnabas.Protocol.Records;
using Native = Barnabas.Client.Serialization;

namespace Confluent.Kafka;

/// <summary>Calls a serializer of Barnabas.Client synchronously, and applies its changes to the headers.</summary>
internal sealed class SerializerAdapter<T>(Native.ISerializer<T> serializer) : ISerializer<T>
{
    public Native.ISerializer<T> Serializer { get; } = serializer ?? throw new ArgumentNullException(nameof(serializer));

    public byte[]? Serialize(T data, SerializationContext context)
    {
        var scratch = SerializationScratch.Take();
        try
        {
            NativeHeaders.Copy(context.Headers, scratch.Headers);
            var native = new Native.SerializationContext(context.Topic, context.Component == MessageComponentType.Key) { Headers = scratch.Headers };
            var bytes = Serializer.Serialize(data, scratch.Value, native) ? scratch.Value.WrittenSpan.ToArray() : null;
            if (context.Headers is { } headers)
                NativeHeaders.Update(headers, scratch.Headers);
            return bytes;
        }
        finally
        {
            scratch.Return();
        }
    }
}

/// <summary>Calls a deserializer of Barnabas.Client synchronously.</summary>
internal sealed class DeserializerAdapter<T>(Native.IDeserializer<T> deserializer) : IDeserializer<T>
{
    public Native.IDeserializer<T> Deserializer { get; } = deserializer ?? throw new ArgumentNullException(nameof(deserializer));

    public T Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) =>
        Deserialize(data, isNull, context, NativeHeaders.Of(context.Headers));

    public T Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context, RecordHeader[] headers) =>
        Deserializer.Deserialize(data, isNull, new(context.Topic, context.Component == MessageComponentType.Key) { Headers = headers });
}

/// <summary>Writes bytes that one of Confluent's serializers has already produced.</summary>
internal sealed class SerializedBytes<T>(byte[]? bytes) : Native.ISerializer<T>
{
    public bool Serialize(T data, IBufferWriter<byte> output, Native.SerializationContext context)
    {
        output.Write(bytes);
        return bytes is not null;
    }
}

/// <summary>Converts between the headers of the two APIs.</summary>
internal static class NativeHeaders
{
    // "condition ? bytes : null" would convert null to an empty value.
    public static RecordHeader Of(IHeader header) =>
        header.GetValueBytes() is { } bytes ? new RecordHeader(header.Key, bytes) : new RecordHeader(header.Key, default(ReadOnlyMemory<byte>?));

    public static RecordHeader[] Of(Headers? headers) => headers is null or { Count: 0 } ? [] : [.. headers.Select(Of)];

    public static Headers ToHeaders(IReadOnlyList<RecordHeader>? stored)
    {
        var headers = new Headers();
        for (var i = 0; i < stored?.Count; i++)
            headers.Add(stored[i].Key, stored[i].Value?.ToArray());
        return headers;
    }

    public static void Copy(Headers? headers, List<RecordHeader> target)
    {
        for (var i = 0; i < headers?.Count; i++)
            target.Add(Of(headers[i]));
    }

    public static void Update(Headers headers, List<RecordHeader> changed)
    {
        var isSame = headers.Count == changed.Count;
        for (var i = 0; isSame && i < changed.Count; i++)
            isSame = Of(headers[i]) == changed[i];
        if (isSame)
            return;
        while (headers.Count > 0)
            headers.Remove(headers[0].Key);
        foreach (var header in changed)
            headers.Add(header.Key, header.Value?.ToArray());
    }
}
