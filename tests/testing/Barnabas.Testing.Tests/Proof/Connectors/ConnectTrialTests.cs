using System.Collections.Concurrent;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>Runs seeds of <see cref="ConnectTrial"/>. <c>BARNABAS_TRIAL=connect tests/simulate.sh SEEDS FIRST</c> runs any number.</summary>
public sealed class ConnectTrialTests
{
    private const int SeedCount = 24;

    [Fact]
    public void Workers_keep_their_invariants_under_faults()
    {
        var situations = new ConcurrentBag<string>();
        var seeds = TestSeeds.SlowRange(SeedCount);
        TrialTests.RunSeeds(seeds, seed =>
        {
            var trial = new ConnectTrial(seed);
            trial.Run();
            foreach (var situation in trial.Coverage.Keys)
                situations.Add(situation);
        });
        // A shorter range can miss the rare situations.
        if (seeds.Length >= SeedCount)
            Assert.Equal(["offset change", "restart after compaction"], situations.Distinct().Order());
    }

    [Fact]
    public void A_seed_reproduces_its_run_exactly() => TrialTests.RunSeeds([.. TestSeeds.SlowRange(4).Select(seed => seed + 1000)], seed =>
        {
            var (first, second) = (new ConnectTrial(seed), new ConnectTrial(seed));
            if (first.Run() == second.Run())
                return;
            var difference = first.World.LastEvents.Zip(second.World.LastEvents).FirstOrDefault(pair => pair.First != pair.Second);
            throw new TrialException($"seed {seed}: two runs differ: {difference}");
        });
}
