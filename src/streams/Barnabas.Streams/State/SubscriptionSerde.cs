using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Numerics;
using Barnabas.Client.Serialization;
using Barnabas.Streams.Nodes;
using Barnabas.Streams.Processing;

namespace Barnabas.Streams.State;

/// <summary>
/// Serializes foreign-key subscriptions in Java's format: the version (with the high bit set if there is no hash), the instruction, the hash, the primary key
/// and, since version 1, the response partition.
/// </summary>
internal sealed class SubscriptionSerde<TKey>(Serde<TKey> keys, Func<string, string> registrationOf)
    : ISerializer<Subscription<TKey>>,
        IDeserializer<Subscription<TKey>>
{
    private const byte WithPartition = 1;

    private readonly ConcurrentDictionary<string, string> _keyTopics = new(StringComparer.Ordinal);

    public static Serde<Subscription<TKey>> Of(Serde<TKey> keys, Func<string, string> registrationOf)
    {
        var both = new SubscriptionSerde<TKey>(keys, registrationOf);
        return new Serde<Subscription<TKey>>(both, both);
    }

    public bool Serialize(Subscription<TKey> data, IBufferWriter<byte> output, SerializationContext context)
    {
        var writer = new JavaWriter(output);
        writer.Byte((byte)((data.PrimaryPartition is null ? 0 : WithPartition) | (data.Hash is null ? HashBytes.IsMissing : 0)));
        writer.Byte((byte)data.Instruction);
        HashBytes.Write(data.Hash, output);
        keys.Serializer.Serialize(data.PrimaryKey, output, KeyContext(context.Topic));
        if (data.PrimaryPartition is { } partition)
            writer.Int32(partition);
        return true;
    }

    public Subscription<TKey> Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        var reader = new JavaReader(data);
        var version = reader.Byte();
        var instruction = (Instruction)reader.Byte();
        var hash = HashBytes.Read(version, ref reader);
        var number = version & ~HashBytes.IsMissing;
        if (number > WithPartition)
            throw new SerializationException($"A foreign-key join subscription has format version {number}, which is newer than this library supports.");
        var key = number == 0 ? reader.Rest : reader.Rest[..^sizeof(int)];
        return new Subscription<TKey>(
            hash,
            instruction,
            keys.Deserializer.Deserialize(key, isNull: false, KeyContext(context.Topic)),
            number == 0 ? null : BinaryPrimitives.ReadInt32BigEndian(reader.Rest[^sizeof(int)..])
        );
    }

    // The name has the application id, so that applications do not share subjects in a schema registry. The id is unknown when the topology is built, so
    // the name is derived from the topic that the subscription is written to.
    private SerializationContext KeyContext(string topic) =>
        new(_keyTopics.GetOrAdd(topic, static (name, map) => map(name) + "-pk", registrationOf), IsKey: true);
}

/// <summary>Serializes subscription responses in Java's format: the version (with the no-hash bit), the hash, and the right value if there is one.</summary>
internal sealed class SubscriptionResponseSerde<TForeign>(Serde<TForeign> values)
    : ISerializer<SubscriptionResponse<TForeign>>,
        IDeserializer<SubscriptionResponse<TForeign>>
{
    public static Serde<SubscriptionResponse<TForeign>> Of(Serde<TForeign> values)
    {
        var both = new SubscriptionResponseSerde<TForeign>(values);
        return new Serde<SubscriptionResponse<TForeign>>(both, both);
    }

    public bool Serialize(SubscriptionResponse<TForeign> data, IBufferWriter<byte> output, SerializationContext context)
    {
        new JavaWriter(output).Byte(data.Hash is null ? (byte)HashBytes.IsMissing : (byte)0);
        HashBytes.Write(data.Hash, output);
        if (data.Foreign.HasValue)
            values.Serializer.Serialize(data.Foreign.Value, output, context);
        return true;
    }

    public SubscriptionResponse<TForeign> Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        var reader = new JavaReader(data);
        var hash = HashBytes.Read(reader.Byte(), ref reader);
        return new SubscriptionResponse<TForeign>(
            hash,
            reader.Rest.IsEmpty ? default : new(values.Deserializer.Deserialize(reader.Rest, isNull: false, context), true),
            null
        );
    }
}

internal static class HashBytes
{
    /// <summary>The bit that is set in the version byte if there is no hash.</summary>
    public const int IsMissing = 0x80;

    public static void Write(UInt128? hash, IBufferWriter<byte> output)
    {
        if (hash is not { } number)
            return;
        BinaryPrimitives.WriteUInt128BigEndian(output.GetSpan(16), number);
        output.Advance(16);
    }

    public static UInt128? Read(byte version, ref JavaReader reader) =>
        (version & IsMissing) != 0 ? null : new UInt128((ulong)reader.Int64(), (ulong)reader.Int64());
}

/// <summary>The 128-bit Murmur3 hash that Kafka Streams for Java uses to detect changed values.</summary>
internal static class Murmur3
{
    private const ulong Seed = 104729;
    private const ulong First = 0x87c37b91114253d5;
    private const ulong Second = 0x4cf5ad432745937f;

    public static UInt128 Hash(ReadOnlySpan<byte> data)
    {
        var (one, two) = (Seed, Seed);
        var rest = data;
        for (; rest.Length >= 16; rest = rest[16..])
        {
            one = (BitOperations.RotateLeft(one ^ MixFirst(BinaryPrimitives.ReadUInt64LittleEndian(rest)), 27) + two) * 5 + 0x52dce729;
            two = (BitOperations.RotateLeft(two ^ MixSecond(BinaryPrimitives.ReadUInt64LittleEndian(rest[8..])), 31) + one) * 5 + 0x38495ab5;
        }
        Span<byte> last = stackalloc byte[16];
        last.Clear();
        rest.CopyTo(last);
        two ^= MixSecond(BinaryPrimitives.ReadUInt64LittleEndian(last[8..])) ^ (ulong)data.Length;
        one ^= MixFirst(BinaryPrimitives.ReadUInt64LittleEndian(last)) ^ (ulong)data.Length;
        one += two;
        two += one;
        (one, two) = (Finish(one), Finish(two));
        one += two;
        return new UInt128(one, two + one);
    }

    private static ulong MixFirst(ulong part) => BitOperations.RotateLeft(part * First, 31) * Second;

    private static ulong MixSecond(ulong part) => BitOperations.RotateLeft(part * Second, 33) * First;

    private static ulong Finish(ulong hash)
    {
        hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccd;
        hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53;
        return hash ^ (hash >> 33);
    }
}
