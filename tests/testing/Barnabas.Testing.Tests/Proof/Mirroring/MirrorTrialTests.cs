using System.Collections.Concurrent;

namespace Barnabas.Testing.Tests.Proof.Mirroring;

/// <summary>Runs seeds of <see cref="MirrorTrial"/>. <c>BARNABAS_TRIAL=mirror tests/simulate.sh SEEDS FIRST</c> runs any number.</summary>
public sealed class MirrorTrialTests
{
    private const int SeedCount = 9;

    // TopicDirectionTests covers the fault of 1323 and 1401 directly, and SyncedOffsetTests that of 99426760.
    private static readonly int[] s_regressions = LongScenario.IsIncluded ? [19, 54, 1236, 1323, 1401, 1611, 99426760] : [19, 54, 1236, 1611];

    [Fact]
    public void Disaster_recovery_skips_and_loops_no_record_under_faults()
    {
        var situations = new ConcurrentBag<string>();
        var seeds = TestSeeds.SlowRange(SeedCount, s_regressions);
        TrialTests.RunSeeds(seeds, seed =>
        {
            var trial = new MirrorTrial(seed);
            trial.Run();
            foreach (var situation in trial.Coverage)
                situations.Add(situation);
        });
        // A shorter range can miss a situation.
        if (seeds.Except(s_regressions).Count() >= SeedCount)
            Assert.Superset(new HashSet<string> { "drill", "planned switch", "site loss", "switch without commands" }, situations.ToHashSet());
    }
}
