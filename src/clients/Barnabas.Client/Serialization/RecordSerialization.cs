using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Serialization;

/// <summary>Converts whole records to and from bytes, for components that store or route records outside a typed client.</summary>
internal static class RecordSerialization
{
    /// <summary>The result has the headers that the serializers left, and shares no memory with <paramref name="record"/>.</summary>
    public static async ValueTask<ProducerRecord<byte[]?, byte[]?>> SerializeAsync<TKey, TValue>(
        ProducerRecord<TKey, TValue> record,
        ISerializer<TKey> keys,
        ISerializer<TValue> values,
        CancellationToken cancellationToken
    )
    {
        OneThread.LeaveCallersContext();
        cancellationToken.ThrowIfCancellationRequested();
        var call = SerializationCall.Start(record, keys, values);
        try
        {
            var serialized = await call.WaitAsync(cancellationToken);
            call.Release();
            return serialized;
        }
        catch (OperationCanceledException error)
        {
            // The caller's timeout expired while the serializer was waiting.
            SerializerOutages.Mark(error);
            throw;
        }
    }

    /// <summary>Throws a deserializer's exception unchanged.</summary>
    public static async ValueTask<ConsumeResult<TKey, TValue>> DeserializeAsync<TKey, TValue>(
        ConsumeResult<byte[]?, byte[]?> raw,
        IDeserializer<TKey> keys,
        IDeserializer<TValue> values,
        CancellationToken cancellationToken
    )
    {
        OneThread.LeaveCallersContext();
        cancellationToken.ThrowIfCancellationRequested();
        var context = new SerializationContext(raw.Topic, IsKey: true) { Headers = raw.Headers as RecordHeader[] ?? [.. raw.Headers] };
        var key = await keys.ReadAsync(raw.Key, raw.Key is null, context, cancellationToken);
        var value = await values.ReadAsync(raw.Value, raw.Value is null, context with { IsKey = false }, cancellationToken);
        return ConsumeResult<TKey, TValue>.FromRaw(raw, key, value);
    }
}
