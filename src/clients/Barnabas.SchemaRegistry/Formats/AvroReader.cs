using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Reads untrusted data in Avro's binary encoding. Every method throws <see cref="InvalidDataException"/> if the data is malformed.</summary>
internal ref struct AvroReader(ReadOnlySpan<byte> data, int maxValues = int.MaxValue)
{
    public const int MaxDepth = 200;

    private ReadOnlySpan<byte> _data = data;

    // Nulls and records occupy no bytes, so the payload's length alone does not bound the work.
    private long _remainingValues = Math.Min(maxValues, 100_000 + (8L * data.Length));

    public readonly int Remaining => _data.Length;

    /// <summary>Enforces the limits on nesting and on the number of values. Call it once per value.</summary>
    public void CountValue(int depth)
    {
        if (depth > MaxDepth || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new InvalidDataException($"The Avro data is nested more than {MaxDepth} levels deep.");
        if (--_remainingValues < 0)
            throw TooManyValues();
    }

    public bool ReadBoolean() =>
        ReadFixed(1)[0] switch
        {
            0 => false,
            1 => true,
            var other => throw new InvalidDataException($"Invalid Avro boolean {other}."),
        };

    public int ReadInt()
    {
        var value = ReadLong();
        return value is >= int.MinValue and <= int.MaxValue ? (int)value : throw new InvalidDataException($"The Avro int {value} is out of range.");
    }

    public long ReadLong()
    {
        ulong zigzag = 0;
        for (var shift = 0; ; shift += 7)
        {
            var next = ReadFixed(1)[0];
            if (shift == 63 && next > 1)
                throw new InvalidDataException("An Avro integer has more than 64 bits.");
            zigzag |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
        }
    }

    public float ReadFloat() => BinaryPrimitives.ReadSingleLittleEndian(ReadFixed(sizeof(float)));

    public double ReadDouble() => BinaryPrimitives.ReadDoubleLittleEndian(ReadFixed(sizeof(double)));

    public string ReadString() =>
        ReadBytes() is var bytes && Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : throw new InvalidDataException("An Avro string is not valid UTF-8.");

    public ReadOnlySpan<byte> ReadBytes() => ReadFixed(ReadInt());

    public ReadOnlySpan<byte> ReadFixed(int size)
    {
        if ((uint)size > (uint)_data.Length)
            throw new InvalidDataException($"The Avro data is truncated or has another schema: a value needs {size} bytes, but {_data.Length} remain.");
        var bytes = _data[..size];
        _data = _data[size..];
        return bytes;
    }

    /// <summary>Reads the index of a union branch or an enum symbol.</summary>
    public int ReadIndex(int count)
    {
        var index = ReadInt();
        return (uint)index < (uint)count ? index : throw new InvalidDataException($"The index {index} is invalid for an Avro union or enum of size {count}.");
    }

    /// <summary>Reads the number of items in the next block of an array or a map. Zero marks the end.</summary>
    public int ReadBlockCount()
    {
        long count = ReadInt();
        // A negative count is followed by the block's size in bytes.
        if (count < 0)
            ReadLong();
        count = Math.Abs(count);
        return count <= Math.Min(_remainingValues, int.MaxValue) ? (int)count : throw TooManyValues();
    }

    private static InvalidDataException TooManyValues() => new("The Avro data expands to too many values.");
}
