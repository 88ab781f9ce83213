using System.Buffers.Binary;
using System.Text;

namespace Confluent.Kafka;

/// <summary>The default deserializers for common types.</summary>
public static class Deserializers
{
    /// <summary>Text in UTF-8.</summary>
    public static IDeserializer<string> Utf8 = new Of<string>((data, isNull) => isNull ? null : Encoding.UTF8.GetString(data));

    /// <summary>Accepts only null.</summary>
    public static IDeserializer<Null> Null = new Of<Null>((_, isNull) => isNull ? null : throw new ArgumentException("Expected null data."));

    /// <summary>Ignores the data and returns null.</summary>
    public static IDeserializer<Ignore> Ignore = new Of<Ignore>((_, _) => null);

    /// <summary>A big-endian 64-bit integer.</summary>
    public static IDeserializer<long> Int64 = new Of<long>((data, isNull) => BinaryPrimitives.ReadInt64BigEndian(Sized(data, isNull, 8, "Int64")));

    /// <summary>A big-endian 32-bit integer.</summary>
    public static IDeserializer<int> Int32 = new Of<int>((data, isNull) => BinaryPrimitives.ReadInt32BigEndian(Sized(data, isNull, 4, "Int32")));

    /// <summary>A big-endian IEEE 754 single-precision number.</summary>
    public static IDeserializer<float> Single = new Of<float>((data, isNull) => BinaryPrimitives.ReadSingleBigEndian(Sized(data, isNull, 4, "Single")));

    /// <summary>A big-endian IEEE 754 double-precision number.</summary>
    public static IDeserializer<double> Double = new Of<double>((data, isNull) => BinaryPrimitives.ReadDoubleBigEndian(Sized(data, isNull, 8, "Double")));

    /// <summary>Raw bytes.</summary>
    public static IDeserializer<byte[]> ByteArray = new Of<byte[]>((data, isNull) => isNull ? null : data.ToArray());

    private delegate T Read<T>(ReadOnlySpan<byte> data, bool isNull);

    /// <summary>Returns the default for a type, or null if the type has no default.</summary>
    internal static IDeserializer<T> For<T>() =>
        (IDeserializer<T>)
            (object)(
                typeof(T) == typeof(string) ? Utf8
                : typeof(T) == typeof(Null) ? Null
                : typeof(T) == typeof(Ignore) ? Ignore
                : typeof(T) == typeof(long) ? Int64
                : typeof(T) == typeof(int) ? Int32
                : typeof(T) == typeof(float) ? Single
                : typeof(T) == typeof(double) ? Double
                : typeof(T) == typeof(byte[]) ? ByteArray
                : null
            );

    private static ReadOnlySpan<byte> Sized(ReadOnlySpan<byte> data, bool isNull, int size, string type)
    {
        if (isNull)
            throw new ArgumentNullException(nameof(data), $"Cannot deserialize null as {type}.");
        return data.Length == size ? data : throw new ArgumentException($"{type} requires {size} bytes, but the data has {data.Length}.");
    }

    private sealed class Of<T>(Read<T> read) : IDeserializer<T>
    {
        public T Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) => read(data, isNull);
    }
}
