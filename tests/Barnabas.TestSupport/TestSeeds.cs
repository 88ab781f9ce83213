using System.Globalization;

namespace Barnabas.Tests.Support;

/// <summary>
/// Provides the seeds of randomized tests, which are the same in every run by default. BARNABAS_SEED replays one seed. BARNABAS_FIRST_SEED moves every range,
/// BARNABAS_SEED_FACTOR scales its length, and BARNABAS_SEEDS replaces its length.
/// </summary>
public static class TestSeeds
{
    /// <summary>Whether a single seed is being replayed.</summary>
    public static bool IsReplay => Setting("BARNABAS_SEED") is not null;

    /// <summary>The seed of a test that runs only one.</summary>
    public static int First => (int)(Setting("BARNABAS_SEED") ?? Setting("BARNABAS_FIRST_SEED") ?? 1);

    /// <summary>The factor by which every range is scaled.</summary>
    public static double Factor => Setting("BARNABAS_SEED_FACTOR") ?? 1;

    /// <summary>Returns consecutive seeds, followed by the regression seeds that are not among them.</summary>
    /// <param name="count">The number of consecutive seeds in <c>./test.sh --all</c>.</param>
    /// <param name="regressions">Seeds that have found a fault.</param>
    public static int[] Range(int count, params int[] regressions) => IsReplay ? [First] : [.. Enumerable.Range(First, Count(count)).Union(regressions)];

    /// <summary>
    /// Like <see cref="Range"/>, for seeds that take seconds each. A run without the long scenarios has an eighth of the consecutive seeds, and at least one,
    /// unless BARNABAS_SEED_FACTOR is set.
    /// </summary>
    public static int[] SlowRange(int count, params int[] regressions) =>
        Range(LongScenario.IsIncluded || Setting("BARNABAS_SEED_FACTOR") is not null ? count : Math.Max(1, count / 8), regressions);

    /// <summary>Returns the length of a range that has the given length in <c>./test.sh --all</c>.</summary>
    public static int Count(int count) => IsReplay ? 1 : (int)(Setting("BARNABAS_SEEDS") ?? Math.Ceiling(count * Factor));

    internal static double? Setting(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? double.Parse(text, CultureInfo.InvariantCulture) : null;
}
