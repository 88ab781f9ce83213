namespace Barnabas.Fms.Simulation;

/// <summary>Deterministic pseudo-random noise: the same arguments always give the same result, regardless of call order.</summary>
internal static class Noise
{
    /// <summary>Returns a number in [0, 1).</summary>
    public static double Unit(int seed, int device, int stream, long at) =>
        (Mix(Mix(Mix((ulong)(uint)seed, (ulong)(uint)device), (ulong)(uint)stream), (ulong)at) >> 11) * (1.0 / (1UL << 53));

    /// <summary>A number from -<paramref name="width"/> to <paramref name="width"/>.</summary>
    public static double Around(double width, int seed, int device, int stream, long at) => ((Unit(seed, device, stream, at) * 2) - 1) * width;

    // SplitMix64.
    private static ulong Mix(ulong state, ulong value)
    {
        var mixed = state + value + 0x9E3779B97F4A7C15;
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return mixed ^ (mixed >> 31);
    }
}
