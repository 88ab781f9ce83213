using System.Buffers;
using System.Buffers.Binary;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;
using Barnabas.Streams.Nodes;

namespace Barnabas.Streams.State;

/// <summary>The format of the window suffix in a serialized key.</summary>
internal enum WindowFormat
{
    /// <summary>The start time only. The reader must know the window size.</summary>
    Time,

    /// <summary>The start time and a sequence number that distinguishes duplicates. Used in stores and changelogs.</summary>
    StoredTime,

    /// <summary>The end time followed by the start time.</summary>
    Session,
}

/// <summary>Serializes windowed keys in the same binary format as Kafka Streams for Java.</summary>
/// <param name="keys">The serde of the inner key.</param>
/// <param name="format">The format of the window suffix.</param>
/// <param name="size">The size of a time window, in milliseconds.</param>
internal sealed class WindowedSerde<TKey>(Serde<TKey> keys, WindowFormat format, long size)
    : ISerializer<Windowed<TKey>>,
        IDeserializer<Windowed<TKey>>,
        IWindowedSerde
{
    public WindowFormat Format => format;

    public bool Serialize(Windowed<TKey> data, IBufferWriter<byte> output, SerializationContext context)
    {
        if (!keys.Serializer.Serialize(data.Key, output, context))
            return false;
        var window = output.GetSpan(WindowBytes.Length(format))[..WindowBytes.Length(format)];
        window.Clear();
        BinaryPrimitives.WriteInt64BigEndian(window, format == WindowFormat.Session ? data.Window.End : data.Window.Start);
        if (format == WindowFormat.Session)
            BinaryPrimitives.WriteInt64BigEndian(window[sizeof(long)..], data.Window.Start);
        output.Advance(window.Length);
        return true;
    }

    public Windowed<TKey> Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        var length = data.Length - WindowBytes.Length(format);
        if (length < 0)
            throw new SerializationException($"A windowed key of {data.Length} bytes is too short to contain the window's timestamps.");
        var time = BinaryPrimitives.ReadInt64BigEndian(data[length..]);
        var window =
            format == WindowFormat.Session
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
    public static RecordPartitioner<TKey, TValue>? Partitioner<TKey, TValue>(Serde<TKey>? keys) =>
        keys?.Serializer is not IWindowedSerde windowed
            ? null
            : (_, key) => key.HasValue && key.Span[..^Length(windowed.Format)].ToArray() is var inner ? count => Murmur2.PartitionForKey(inner, count) : null;

    public static int Length(WindowFormat format) =>
        format switch
        {
            WindowFormat.Time => sizeof(long),
            WindowFormat.StoredTime => sizeof(long) + sizeof(int),
            _ => 2 * sizeof(long),
        };

    /// <summary>Creates a window from its start and size. The end saturates at <c>long.MaxValue</c>.</summary>
    public static Window WindowOf(long start, long size) => new(start, start > long.MaxValue - size ? long.MaxValue : start + size);

    /// <summary>Creates the retention of a window store, based on the timestamp in the key suffix.</summary>
    public static Retention Retention(WindowFormat format, TimeSpan time) =>
        new(time == TimeSpan.MaxValue ? long.MaxValue : (long)time.TotalMilliseconds, Length(format));

    public static Serde<Windowed<TKey>> Serde<TKey>(Serde<TKey> keys, WindowFormat format, long size = 0)
    {
        var both = new WindowedSerde<TKey>(keys, format, size);
        return new Serde<Windowed<TKey>>(both, both);
    }
}
