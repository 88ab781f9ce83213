using System.Buffers;
using System.Buffers.Binary;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;
using Barnabas.Streams.Nodes;

namespace Barnabas.Streams.State;

/// <summary>What stands behind a key for its window.</summary>
internal enum WindowFormat
{
    /// <summary>The start: who reads it knows the size.</summary>
    Time,

    /// <summary>The start and a number, as in stores and changelogs, where the number tells records of the same time apart.</summary>
    StoredTime,

    /// <summary>The end and the start.</summary>
    Session,
}

/// <summary>Keys with their windows, byte for byte as Java's library writes them.</summary>
/// <param name="keys">The bytes of keys.</param>
/// <param name="format">What stands behind them.</param>
/// <param name="size">How long a time window is, in milliseconds.</param>
internal sealed class WindowedSerde<TKey>(Serde<TKey> keys, WindowFormat format, long size) : ISerializer<Windowed<TKey>>, IDeserializer<Windowed<TKey>>,
IWindowedSerde
{
    public WindowFormat Format => format;

    public bool Serialize(Windowed<TKey> data, IBufferWriter<byte> output, SerializationContext context)
    {
        if (!keys.Serializer.Serialize(data.Key, output, context)) return false;
        var window = output.GetSpan(WindowBytes.Length(format))[..WindowBytes.Length(format)];
        window.Clear();
        BinaryPrimitives.WriteInt64BigEndian(window, format == WindowFormat.Session ? data.Window.End : data.Window.Start);
        if (format == WindowFormat.Session) BinaryPrimitives.WriteInt64BigEndian(window[sizeof(long)..], data.Window.Start);
        output.Advance(window.Length);
        return true;
    }

    public Windowed<TKey> Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        var length = data.Length - WindowBytes.Length(format);
        if (length < 0) throw new SerializationException($"{data.Length} bytes are too few for a key with its window.");
        var time = BinaryPrimitives.ReadInt64BigEndian(data[length..]);
        var window = format == WindowFormat.Session
            ? new Window(BinaryPrimitives.ReadInt64BigEndian(data[(length + sizeof(long))..]), time)
            : WindowBytes.WindowOf(time, size);
        return new Windowed<TKey>(keys.Deserializer.Deserialize(data[..length], isNull: false, context), window);
    }
}

internal interface IWindowedSerde
{
    WindowFormat Format { get; }
}

internal static class WindowBytes
{
    /// <summary>Sends all windows of a key to that key's partition, as Java's WindowedStreamPartitioner; null for keys without windows.</summary>
    public static RecordPartitioner<TKey, TValue>? Partitioner<TKey, TValue>(Serde<TKey>? keys) => keys?.Serializer is not IWindowedSerde windowed ? null
        : (_, key) => key.IsThere && key.Span[..^Length(windowed.Format)].ToArray() is var inner ? count => Murmur2.PartitionForKey(inner, count) : null;

    public static int Length(WindowFormat format) => format switch
    {
        WindowFormat.Time => sizeof(long),
        WindowFormat.StoredTime => sizeof(long) + sizeof(int),
        _ => 2 * sizeof(long),
    };

    /// <summary>A window by its start and size; one without an end ends with time itself.</summary>
    public static Window WindowOf(long start, long size) => new(start, start > long.MaxValue - size ? long.MaxValue : start + size);

    /// <summary>How long a store keeps its windows, by the time that stands behind their keys.</summary>
    public static Retention Retention(WindowFormat format, TimeSpan time) =>
        new(time == TimeSpan.MaxValue ? long.MaxValue : (long)time.TotalMilliseconds, key => BinaryPrimitives.ReadInt64BigEndian(key[^Length(format)..]));

    public static Serde<Windowed<TKey>> Serde<TKey>(Serde<TKey> keys, WindowFormat format, long size = 0)
    {
        var both = new WindowedSerde<TKey>(keys, format, size);
        return new Serde<Windowed<TKey>>(both, both);
    }
}
