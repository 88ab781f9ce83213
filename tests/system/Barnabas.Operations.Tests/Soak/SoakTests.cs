using System.Globalization;

namespace Barnabas.Operations.Tests.Soak;

/// <summary>
/// Real processes with shortened timers, so that background jobs run concurrently with each other, the load and an operator.
/// BARNABAS_SOAK_ROUNDS sets the number of 30-second rounds, which all use the same cluster. BARNABAS_SEED sets the seed.
/// </summary>
public sealed class SoakTests(SoakCluster soak) : IClassFixture<SoakCluster>
{
    private static readonly TimeSpan RoundLength = TimeSpan.FromSeconds(30);

    public static TheoryData<int> Rounds() => [.. Enumerable.Range(1, Number("BARNABAS_SOAK_ROUNDS", 1))];

    [Theory]
    [MemberData(nameof(Rounds))]
    [LongScenario]
    public async Task Every_replica_matches_the_model_after_a_round_of_operations(int round)
    {
        var log = TestContext.Current.TestOutputHelper!;
        log.WriteLine($"Seed {SoakCluster.Seed}, round {round}");
        await soak.RunRoundAsync(RoundLength, log.WriteLine);
    }

    internal static int Number(string variable, int defaultValue) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : defaultValue;
}
