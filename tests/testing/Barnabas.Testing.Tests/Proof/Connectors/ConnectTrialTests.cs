using System.Collections.Concurrent;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>The seeds of <see cref="ConnectTrial"/> that every build runs. <c>BARNABAS_TRIAL=connect tests/simulate.sh SEEDS FIRST</c> runs others.</summary>
public sealed class ConnectTrialTests
{
    [Fact]
    public void Workers_keep_their_invariants_under_faults()
    {
        var situations = new ConcurrentBag<string>();
        TrialTests.RunSeeds(1, 50, seed =>
        {
            var trial = new ConnectTrial(seed);
            trial.Run();
            foreach (var situation in trial.Coverage.Keys)
                situations.Add(situation);
        });
        Assert.Equal(["offset change", "restart after compaction"], situations.Distinct().Order());
    }

    [Fact]
    public void A_seed_reproduces_its_run_exactly() => TrialTests.RunSeeds(1001, 6, seed =>
        {
            var (first, second) = (new ConnectTrial(seed), new ConnectTrial(seed));
            if (first.Run() == second.Run())
                return;
            var difference = first.World.LastEvents.Zip(second.World.LastEvents).FirstOrDefault(pair => pair.First != pair.Second);
            throw new TrialException($"seed {seed}: two runs differ: {difference}");
        });
}
