namespace Barnabas.Storage.Tests.Simulation;

public class CrashTests(ITestOutputHelper output)
{
    private const int CrashesPerSeed = 5;

    [Fact]
    public void Acknowledged_records_survive_a_crash_at_any_point()
    {
        var seeds = TestSeeds.Range(400);
        var crashes = seeds.Sum(RunSeed);
        output.WriteLine($"{crashes} crash points over {seeds.Length} seeds");
        Assert.True(TestSeeds.IsReplay || crashes >= seeds.Length, $"only {crashes} crash points over {seeds.Length} seeds");
    }

    private static int RunSeed(int seed)
    {
        using var simulation = new CrashSimulation(seed);
        try
        {
            simulation.Run(CrashesPerSeed);
        }
        catch (Exception e)
        {
            throw new InvariantViolation(
                $"seed {seed}, crash {simulation.Crashes} (replay with BARNABAS_SEED={seed}): {e.Message}\n"
                    + $"{string.Join('\n', simulation.Trace.TakeLast(40))}\n{e}"
            );
        }

        return simulation.Crashes;
    }
}
