using System.Collections.Concurrent;
using System.Globalization;
using Barnabas.Testing.Tests.Proof.Connectors;
using Barnabas.Testing.Tests.Proof.Operations;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// Runs seeds on all processors, one thread each. BARNABAS_SEED is the first of them and BARNABAS_SEEDS how many there are; a single seed is run by
/// naming it with BARNABAS_SEEDS=1. A failed seed prints its last events. Odd seeds run a <see cref="FaultTrial"/> and even seeds an
/// <see cref="OperationsTrial"/>, unless BARNABAS_TRIAL is <c>faults</c>, <c>operations</c> or <c>connect</c> (<see cref="ConnectTrial"/>).
/// BARNABAS_MAX_FAILURES limits the failures of each test, and BARNABAS_FAILURES_DIR names a directory for the events of every failed seed.
/// </summary>
public sealed class TrialTests
{
    private const int DefaultMaxFailures = 5;
    private const int MaxSeedsPerTest = 50;
    private const int SeedsOfEachBuild = 1600;

    /// <summary>The seeds, in batches small enough for each test to finish well within its timeout.</summary>
    public static TheoryData<int, int> Seeds()
    {
        var (first, count) = (Number("BARNABAS_SEED", 1), Number("BARNABAS_SEEDS", SeedsOfEachBuild));
        var parts = new TheoryData<int, int>();
        for (var done = 0; done < count; done += MaxSeedsPerTest)
            parts.Add(first + done, Math.Min(MaxSeedsPerTest, count - done));
        return parts;
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Cluster_keeps_acknowledged_records_and_recovers_under_random_faults(int first, int count) =>
        RunSeeds(first, count, seed => NewTrial(seed).Run());

    /// <summary>Runs seeds on all processors, and fails with the last events of the lowest seed that failed.</summary>
    internal static void RunSeeds(int first, int count, Action<int> runSeed)
    {
        var failed = new ConcurrentDictionary<int, string>();
        var next = first - 1;
        var maxFailures = Number("BARNABAS_MAX_FAILURES", DefaultMaxFailures);
        var threads = Enumerable.Range(0, Math.Min(count, Environment.ProcessorCount)).Select(_ => new Thread(Run)).ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());
        if (failed.IsEmpty)
            return;
        var shown = failed.MinBy(failure => failure.Key);
        Assert.Fail(
            $"{string.Join(Environment.NewLine, failed.OrderBy(failure => failure.Key).Select(failure => failure.Value.Split('\n')[0]))}{Environment.NewLine}The last events of seed {shown.Key}:{Environment.NewLine}{shown.Value}"
        );

        void Run()
        {
            while (Interlocked.Increment(ref next) is var seed && seed < first + count && failed.Count < maxFailures)
            {
                try
                {
                    runSeed(seed);
                }
                catch (TrialException e)
                {
                    failed[seed] = e.Message;
                    if (Environment.GetEnvironmentVariable("BARNABAS_FAILURES_DIR") is { Length: > 0 } directory)
                        File.WriteAllText(Path.Combine(Directory.CreateDirectory(directory).FullName, $"{seed}.txt"), e.Message);
                }
            }
        }
    }

    private static Trial NewTrial(int seed) =>
        Environment.GetEnvironmentVariable("BARNABAS_TRIAL") switch
        {
            null or "" => seed % 2 == 0 ? new OperationsTrial(seed) : new FaultTrial(seed),
            "faults" => new FaultTrial(seed),
            "operations" => new OperationsTrial(seed),
            "connect" => new ConnectTrial(seed),
            var other => throw new InvalidOperationException($"BARNABAS_TRIAL must be faults, operations or connect, not {other}."),
        };

    private static int Number(string name, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : otherwise;
}
