using System.Buffers.Binary;

namespace Barnabas.Trogdor.Specs;

/// <summary>The generator that <c>java.util.Random</c> specifies, so that a seed gives the same payloads on either implementation's agent.</summary>
internal struct JavaRandom(long seed)
{
    private const long Multiplier = 0x5DEECE66D;
    private const long Mask = (1L << 48) - 1;

    private long _state = (seed ^ Multiplier) & Mask;

    public void Fill(Span<byte> bytes)
    {
        Span<byte> word = stackalloc byte[sizeof(int)];
        for (; bytes.Length >= word.Length; bytes = bytes[word.Length..])
            BinaryPrimitives.WriteInt32LittleEndian(bytes, Next(32));
        if (bytes.IsEmpty)
            return;
        BinaryPrimitives.WriteInt32LittleEndian(word, Next(32));
        word[..bytes.Length].CopyTo(bytes);
    }

    public int NextPercent() => Next(31) % 100;

    /// <summary>Returns a normally distributed integer, clamped to a range.</summary>
    public int NextGaussian(int average, double deviation, int min, int max)
    {
        while (true)
        {
            var (x, y) = (2 * NextDouble() - 1, 2 * NextDouble() - 1);
            if (x * x + y * y is > 0 and < 1 and var square)
                return (int)Math.Clamp(Math.Truncate(x * Math.Sqrt(-2 * Math.Log(square) / square) * deviation) + average, min, max);
        }
    }

    private double NextDouble() => (((long)Next(26) << 27) + Next(27)) / (double)(1L << 53);

    private int Next(int bits)
    {
        _state = unchecked(_state * Multiplier + 0xB) & Mask;
        return unchecked((int)(_state >> (48 - bits)));
    }
}
