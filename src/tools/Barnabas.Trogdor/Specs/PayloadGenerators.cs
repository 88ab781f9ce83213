using System.Buffers.Binary;

namespace Barnabas.Trogdor.Specs;

/// <summary>Returns the key or value of the record at a position. Thread-safe. The caller must not modify the result.</summary>
/// <param name="position">The record's index.</param>
/// <param name="time">The clock, for the generators that put a timestamp into the first eight bytes.</param>
internal delegate byte[]? PayloadGenerator(long position, TimeProvider time);

/// <summary>Reads Kafka's payload generators. All numbers in payloads are little-endian.</summary>
internal static class PayloadGenerators
{
    private const string Types =
        "constant, sequential, uniformRandom, null, randomComponent, timestampRandom, timestampConstant, gaussianTimestampRandom or gaussianTimestampConstant";

    public static PayloadGenerator DefaultKeys => Sequential(sizeof(int), 0);

    public static PayloadGenerator DefaultValues => Constant(512, []);

    public static PayloadGenerator? Read(FieldReader spec, string field) =>
        spec.Object(field) is not { } generator
            ? null
            : generator.Text("type") switch
            {
                "null" => (_, _) => null,
                "constant" => Constant(Size(generator, 0), ReadBase64(generator, "value")),
                // Kafka documents "offset" and serializes it as "startOffset".
                "sequential" => Sequential(Size(generator, 0), generator.Long("offset", generator.Long("startOffset"))),
                "uniformRandom" when Size(generator, 0) is var size => UniformRandom(size, generator.Long("seed"), generator.Int("padding", min: 0, max: size)),
                "randomComponent" => RandomComponent(generator),
                "timestampConstant" when Size(generator, sizeof(long)) is var size => (_, time) => Stamp(new byte[size], time),
                "timestampRandom" => TimestampRandom(Size(generator, sizeof(long)), generator.Long("seed")),
                "gaussianTimestampRandom" => Gaussian(generator, isRandom: true),
                "gaussianTimestampConstant" => Gaussian(generator, isRandom: false),
                _ => throw generator.Malformed("type", Types),
            };

    /// <summary>Random bytes, followed by padding that is the same in all records and therefore compresses.</summary>
    public static PayloadGenerator UniformRandom(int size, long seed, int padding) =>
        (position, _) =>
        {
            var payload = new byte[size];
            new JavaRandom(seed + position).Fill(payload.AsSpan(..^padding));
            new JavaRandom(seed).Fill(payload.AsSpan(^padding..));
            return payload;
        };

    private static int Size(FieldReader generator, int min) => generator.Int("size", min: min, max: TrogdorLimits.PayloadBytes);

    private static byte[] ReadBase64(FieldReader generator, string field) =>
        generator.Text(field) is var text && System.Buffers.Text.Base64.IsValid(text)
            ? Convert.FromBase64String(text)
            : throw generator.Malformed(field, "Base64");

    private static PayloadGenerator Constant(int size, byte[] pattern)
    {
        // A coordinator validates specs but generates nothing.
        var payload = new Lazy<byte[]>(() => pattern.Length == 0 ? new byte[size] : [.. Enumerable.Range(0, size).Select(at => pattern[at % pattern.Length])]);
        return (_, _) => payload.Value;
    }

    private static PayloadGenerator Sequential(int size, long offset) =>
        (position, _) =>
        {
            var payload = new byte[size];
            for (var at = 0; at < Math.Min(size, sizeof(long)); at++)
                payload[at] = unchecked((byte)((position + offset) >> (8 * at)));
            return payload;
        };

    private static PayloadGenerator TimestampRandom(int size, long seed) =>
        (position, time) =>
        {
            var payload = new byte[size];
            new JavaRandom(seed + position).Fill(payload.AsSpan(sizeof(long)));
            return Stamp(payload, time);
        };

    private static PayloadGenerator Gaussian(FieldReader generator, bool isRandom)
    {
        var average = generator.Int("messageSizeAverage", max: TrogdorLimits.PayloadBytes);
        var deviation = generator.Double("messageSizeDeviation");
        var period = Math.Max(1, generator.Int("messagesUntilSizeChange"));
        var seed = generator.Long("seed");
        return (position, time) =>
        {
            var payload = new byte[
                new JavaRandom(seed + position - position % period).NextGaussian(average, deviation, sizeof(long), TrogdorLimits.PayloadBytes)
            ];
            if (isRandom)
                new JavaRandom(seed + position).Fill(payload);
            return Stamp(payload, time);
        };
    }

    private static PayloadGenerator RandomComponent(FieldReader generator)
    {
        var seed = generator.Long("seed");
        var byPercent = new List<PayloadGenerator>();
        foreach (var component in generator.ObjectList("components"))
        {
            var payloads = Read(component, "component") ?? throw component.Malformed("component", "a payload generator");
            byPercent.AddRange(Enumerable.Repeat(payloads, component.Int("percent", min: 1, max: 100)));
            generator.Require(byPercent.Count <= 100, "the percent fields must sum to 100");
        }

        generator.Require(byPercent.Count == 100, "the percent fields must sum to 100");
        return (position, time) => byPercent[new JavaRandom(seed + position).NextPercent()](position, time);
    }

    private static byte[] Stamp(byte[] payload, TimeProvider time)
    {
        BinaryPrimitives.WriteInt64LittleEndian(payload, time.GetUtcNow().ToUnixTimeMilliseconds());
        return payload;
    }
}
