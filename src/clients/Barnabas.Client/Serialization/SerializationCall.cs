using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Barnabas.Client.Producer;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Serialization;

/// <summary>
/// Serializes one record with serializers that may be asynchronous. Both serializers start at once, so that the caller can reuse the record's objects. If they
/// complete synchronously, nothing is allocated, and <see cref="Release"/> returns the instance to its thread.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and a serializer may still hold its token.")]
internal sealed class SerializationCall
{
    private const int KeptBytes = 1024 * 1024;

    [ThreadStatic]
    private static SerializationCall? _ofThread;

    private readonly ArrayBufferWriter<byte> _key = new();
    private readonly ArrayBufferWriter<byte> _value = new();
    private readonly CancellationTokenSource _abandoned = new();
    private ProducerRecord<byte[]?, byte[]?> _record;
    private Task? _pending;

    /// <summary>Whether both serializers succeeded synchronously. Otherwise, the caller must call <see cref="WaitAsync"/> or <see cref="Abandon"/>.</summary>
    public bool IsReady => _pending is null;

    public bool IsKeyFailure { get; private set; }

    public bool HasKey { get; private set; }

    public bool HasValue { get; private set; }

    public ReadOnlySpan<byte> Key => _key.WrittenSpan;

    public ReadOnlySpan<byte> Value => _value.WrittenSpan;

    public List<RecordHeader> Headers { get; } = [];

    /// <summary>Calls the serializers. Their exceptions are thrown by <see cref="WaitAsync"/>.</summary>
    public static SerializationCall Start<TKey, TValue>(in ProducerRecord<TKey, TValue> record, ISerializer<TKey> keys, ISerializer<TValue> values)
    {
        var call = _ofThread ?? new();
        _ofThread = null;
        var callersContext = SynchronizationContext.Current;
        OneThread.LeaveCallersContext();
        try
        {
            call.Run(record, keys, values);
            return call;
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(callersContext);
        }
    }

    /// <summary>Returns the serialized record, which shares no memory with the original. Cancellation abandons the call.</summary>
    public async ValueTask<ProducerRecord<byte[]?, byte[]?>> WaitAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (_pending is not null)
                await _pending.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            Abandon();
            throw;
        }
        return ToRecord();
    }

    /// <summary>Copies the result of a call that has succeeded.</summary>
    public ProducerRecord<byte[]?, byte[]?> ToRecord() =>
        _record with
        {
            Key = HasKey ? Key.ToArray() : null,
            Value = HasValue ? Value.ToArray() : null,
            Headers = Headers.Count == 0 ? null : [.. Headers.Select(Copy)],
        };

    /// <summary>Cancels serializers that are still running, and ignores their result.</summary>
    public void Abandon()
    {
        if (_pending is not null)
            _ = IgnoreAsync(_pending);
    }

    public void Release()
    {
        if (!IsReady || _key.Capacity > KeptBytes || _value.Capacity > KeptBytes || !_abandoned.TryReset())
            return;
        _key.ResetWrittenCount();
        _value.ResetWrittenCount();
        Headers.Clear();
        _ofThread = this;
    }

    private static RecordHeader Copy(RecordHeader header) => header.Value is { } bytes ? header with { Value = bytes.ToArray() } : header;

    private void Run<TKey, TValue>(in ProducerRecord<TKey, TValue> record, ISerializer<TKey> keys, ISerializer<TValue> values)
    {
        _record = new(record.Topic, null, null) { Partition = record.Partition, Timestamp = record.Timestamp };
        if (record.Headers is { } headers)
            Headers.AddRange(headers);
        var key = SerializeAsync(keys, record.Key, _key, new(record.Topic, IsKey: true) { Headers = Headers });

        // Serializers that run concurrently must not share a list.
        var valueHeaders = key.IsCompleted ? Headers : [.. record.Headers ?? []];
        var value = SerializeAsync(values, record.Value, _value, new(record.Topic, IsKey: false) { Headers = valueHeaders });
        if (valueHeaders == Headers && key.IsCompletedSuccessfully && value.IsCompletedSuccessfully)
            (HasKey, HasValue) = (key.Result, value.Result);
        else
            _pending = FinishAsync(key.AsTask(), value.AsTask(), [.. record.Headers ?? []], valueHeaders);
    }

    private ValueTask<bool> SerializeAsync<T>(ISerializer<T> serializer, T data, IBufferWriter<byte> output, SerializationContext context)
    {
        try
        {
            return serializer is IAsynchronousSerializer<T> asynchronous
                ? asynchronous.SerializeAsync(data, output, context, _abandoned.Token)
                : new(serializer.Serialize(data, output, context));
        }
        catch (Exception error)
        {
            return ValueTask.FromException<bool>(error);
        }
    }

    private async Task FinishAsync(Task<bool> key, Task<bool> value, RecordHeader[] originals, List<RecordHeader> valueHeaders)
    {
        var copies = Array.ConvertAll(originals, Copy);
        await key.Ended();
        IsKeyFailure = !key.IsCompletedSuccessfully;
        if (IsKeyFailure)
            _ = IgnoreAsync(value);
        (HasKey, HasValue) = (await key, await value);
        if (valueHeaders != Headers)
        {
            Headers.RemoveAll(header => originals.Contains(header) && !valueHeaders.Contains(header));
            Headers.AddRange(valueHeaders.Where(header => !originals.Contains(header)));
        }
        for (var i = 0; i < Headers.Count; i++)
        {
            if (Array.IndexOf(originals, Headers[i]) is >= 0 and var original)
                Headers[i] = copies[original];
        }
    }

    private async Task IgnoreAsync(Task pending)
    {
        OneThread.LeaveCallersContext();
        await _abandoned.CancelLaterAsync().Ended();
        await pending.Ended();
    }
}
