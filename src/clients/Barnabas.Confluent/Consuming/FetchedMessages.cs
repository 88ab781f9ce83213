#nullable enable
using Barnabas.Client.Serialization;

namespace Confluent.Kafka;

/// <summary>The raw bytes of a key or value. Valid until the next fetch.</summary>
internal readonly record struct MessageBytes(ReadOnlyMemory<byte> Bytes, bool IsNull)
{
    /// <summary>The result of an asynchronous deserializer, or null if the bytes have yet to be deserialized.</summary>
    public Deserialized? Result { get; init; }

    public byte[]? ToArray() => IsNull ? null : Bytes.ToArray();
}

/// <summary>
/// Messages that were fetched and not returned yet, with their bytes in a few large blocks. Used by one thread at a time.
/// </summary>
internal sealed class FetchedMessages : Barnabas.Client.Serialization.IDeserializer<MessageBytes>
{
    private const int BlockBytes = 64 * 1024;
    private const int MaxRetainedBlocks = 64;

    private IReadOnlyList<Barnabas.Client.Consumer.ConsumeResult<MessageBytes, MessageBytes>> _messages = [];
    private readonly List<byte[]> _blocks = [];
    private int _next;

    // The number of blocks in use, and the bytes used in the last one.
    private int _filled;
    private int _used = BlockBytes;

    public bool IsEmpty => _next == _messages.Count;

    /// <summary>Receives the raw bytes from the underlying client during a poll.</summary>
    MessageBytes Barnabas.Client.Serialization.IDeserializer<MessageBytes>.Deserialize(
        ReadOnlySpan<byte> data,
        bool isNull,
        Barnabas.Client.Serialization.SerializationContext context
    )
    {
        if (data.Length > BlockBytes)
            return new MessageBytes(data.ToArray(), isNull);
        if (data.Length > BlockBytes - _used)
        {
            if (_filled == _blocks.Count)
                _blocks.Add(new byte[BlockBytes]);
            (_filled, _used) = (_filled + 1, 0);
        }
        if (data.Length == 0)
            return new MessageBytes(default, isNull);
        var bytes = _blocks[_filled - 1].AsMemory(_used, data.Length);
        data.CopyTo(bytes.Span);
        _used += data.Length;
        return new MessageBytes(bytes, isNull);
    }

    /// <summary>Reuses the memory if all messages were consumed. Call before each fetch.</summary>
    public void Recycle()
    {
        if (!IsEmpty)
            return;
        (_filled, _used) = (0, BlockBytes);
        if (_blocks.Count > MaxRetainedBlocks)
            _blocks.RemoveRange(MaxRetainedBlocks, _blocks.Count - MaxRetainedBlocks);
    }

    public void Add(IReadOnlyList<Barnabas.Client.Consumer.ConsumeResult<MessageBytes, MessageBytes>> messages)
    {
        if (messages.Count == 0)
            return;
        _messages = IsEmpty ? messages : [.. _messages.Skip(_next), .. messages];
        _next = 0;
    }

    public Barnabas.Client.Consumer.ConsumeResult<MessageBytes, MessageBytes> Take() => _messages[_next++];

    /// <summary>Discards the buffered messages of a partition.</summary>
    /// <returns>The first discarded offset, or null if there were no messages.</returns>
    public long? Drop(BarnabasPartition partition)
    {
        var left = _messages.Skip(_next).ToLookup(message => message.TopicPartition == partition);
        if (!left[true].Any())
            return null;
        _messages = [.. left[false]];
        _next = 0;
        return left[true].First().Offset;
    }
}
