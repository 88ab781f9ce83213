using System.Buffers.Binary;
using System.Text;

namespace Confluent.Kafka;

/// <summary>The default serializers for common types.</summary>
public static class Serializers
{
    /// <summary>Text in UTF-8.</summary>
    public static ISerializer<string> Utf8 = new Of<string>(data => data is null ? null : Encoding.UTF8.GetBytes(data));

    /// <summary>Always produces null.</summary>
    public static ISerializer<Null> Null = new Of<Null>(_ => null);

    /// <summary>A big-endian 64-bit integer.</summary>
    public static ISerializer<long> Int64 = new Of<long>(data => Write(8, data, BinaryPrimitives.WriteInt64BigEndian));

    /// <summary>A big-endian 32-bit integer.</summary>
    public static ISerializer<int> Int32 = new Of<int>(data => Write(4, data, BinaryPrimitives.WriteInt32BigEndian));

    /// <summary>A big-endian IEEE 754 single-precision number.</summary>
    public static ISerializer<float> Single = new Of<float>(data => Write(4, data, BinaryPrimitives.WriteSingleBigEndian));

    /// <summary>A big-endian IEEE 754 double-precision number.</summary>
    public static ISerializer<double> Double = new Of<double>(data => Write(8, data, BinaryPrimitives.WriteDoubleBigEndian));

    /// <summary>Raw bytes.</summary>
    public static ISerializer<byte[]> ByteArray = new Of<byte[]>(data => data);

    /// <summary>Returns the default for a type, or null if the type has no default.</summary>
    internal static ISerializer<T> For<T>() =>
        (ISerializer<T>)
            (object)(
                typeof(T) == typeof(string) ? Utf8
                : typeof(T) == typeof(Null) ? Null
                : typeof(T) == typeof(long) ? Int64
                : typeof(T) == typeof(int) ? Int32
                : typeof(T) == typeof(float) ? Single
                : typeof(T) == typeof(double) ? Double
                : typeof(T) == typeof(byte[]) ? ByteArray
                : null
            );

    private static byte[] Write<T>(int size, T data, Write<T> write)
    {
        var bytes = new byte[size];
        write(bytes, data);
        return bytes;
    }

    private sealed class Of<T>(Func<T, byte[]> serialize) : ISerializer<T>
    {
        public byte[] Serialize(T data, SerializationContext context) => serialize(data);
    }
}

internal delegate void Write<T>(Span<byte> output, T data);
