using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Producer;

/// <summary>Per-thread buffers that hold a serialized key and value until they are copied into a batch.</summary>
internal sealed class SerializationScratch
{
    private const int InitialBytes = 1024;
    private const int KeptBytes = 1024 * 1024;

    [ThreadStatic]
    private static SerializationScratch? _ofThread;

    public PooledBuffer Key { get; private set; } = NewBuffer();

    public PooledBuffer Value { get; private set; } = NewBuffer();

    /// <summary>The record's headers, which its serializers can change.</summary>
    public List<RecordHeader> Headers { get; } = [];

    /// <summary>Takes the thread's buffers. A reentrant send from a serializer gets a new instance.</summary>
    public static SerializationScratch Take()
    {
        var scratch = _ofThread ?? new SerializationScratch();
        _ofThread = null;
        return scratch;
    }

    public void Return()
    {
        if (Key.WrittenBytes > KeptBytes)
            Key = Renewed(Key);
        if (Value.WrittenBytes > KeptBytes)
            Value = Renewed(Value);
        Key.Clear();
        Value.Clear();
        Headers.Clear();
        _ofThread = this;
    }

    private static PooledBuffer NewBuffer() => new(BufferPool.Shared, InitialBytes, Array.MaxLength);

    private static PooledBuffer Renewed(PooledBuffer large)
    {
        large.Dispose();
        return NewBuffer();
    }
}
