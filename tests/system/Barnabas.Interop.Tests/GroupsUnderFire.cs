using System.Globalization;

namespace Barnabas.Interop.Tests;

/// <summary>
/// Repeatedly injects node faults while Kafka's Java client runs a share group, a KIP-848 consumer group and a KIP-1071 streams group, and records what the
/// members observe. Runs once per test class. BARNABAS_STRIKES sets the number of faults.
/// </summary>
public abstract class GroupsUnderFire
{
    private const int Groups = 3;
    private const int AcknowledgedBetweenStrikes = 150;
    private const int MaxFaultDelayMs = 100;
    private Task? _run;

    /// <summary>The worker's output lines, in order.</summary>
    internal List<string> Lines { get; private set; } = [];

    /// <summary>The group descriptions before the first fault and after each recovery.</summary>
    internal List<List<GroupSnapshot>> Seen { get; } = [];

    internal int Seed { get; } = TestSeeds.First;

    /// <summary>The number of records that each group must process.</summary>
    internal int Records { get; private set; }

    private protected abstract Task<FaultTarget> StartNodesAsync(string[] settings);

    internal Task RunAsync() => _run ??= RunOnceAsync();

    private async Task RunOnceAsync()
    {
        Distribution.ApacheKafka();
        TestContext.Current.TestOutputHelper!.WriteLine($"BARNABAS_SEED={Seed}");
        var random = new Random(Seed);
        // Few partitions and short intervals keep restarts fast.
        string[] fast =
        [
            .. new[] { "share", "consumer", "streams" }.SelectMany(kind =>
                new[] { $"group.{kind}.min.heartbeat.interval.ms=300", $"group.{kind}.heartbeat.interval.ms=300" }
            ),
        ];
        await using var nodes = await StartNodesAsync([
            "offsets.topic.num.partitions=3",
            "share.coordinator.state.topic.num.partitions=3",
            "group.streams.initial.rebalance.delay.ms=0",
            .. fast,
        ]);
        var folder = Directory.CreateTempSubdirectory("barnabas-streams-").FullName;
        try
        {
            using var worker = StartWorker(nodes.Bootstrap, folder);
            Lines = worker.Lines;
            await WaitForMembersAsync(worker);
            for (var strike = 0; strike < FaultTarget.FaultCount; strike++)
            {
                var acknowledged = 0;
                await worker.WaitForAsync(line => IsAcknowledged(line) && ++acknowledged == AcknowledgedBetweenStrikes);
                // Inject the fault at a random point while work is in flight.
                await Task.Delay(random.Next(MaxFaultDelayMs), TestContext.Current.CancellationToken);
                TestContext.Current.TestOutputHelper!.WriteLine(await nodes.InjectFaultAsync(random));
                Seen.Add(await DescribeAsync(worker));
            }

            await worker.WriteLineAsync("finish");
            await worker.WaitForAsync(static line => line == "finished");
            Records = int.Parse(
                Assert.Single(Lines, static line => line.StartsWith("produced ", StringComparison.Ordinal)).Split(' ')[1],
                CultureInfo.InvariantCulture
            );
            Assert.DoesNotContain(Lines, static line => line.StartsWith("unwritten ", StringComparison.Ordinal));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static PrintingProcess StartWorker(string bootstrap, string stateFolder) =>
        new(
            "java",
            [
                .. JavaTools.Options.Split(' '),
                "-cp",
                Path.Combine(Distribution.ApacheKafka().Home, "libs", "*"),
                Path.Combine(Distribution.Checkout, "tests", "system", "Barnabas.Interop.Tests", "GroupsWorker.java"),
                bootstrap,
                stateFolder,
            ]
        );

    /// <summary>Waits until all members have joined and reconciled their assignments.</summary>
    private async Task WaitForMembersAsync(PrintingProcess worker)
    {
        List<GroupSnapshot> groups;
        do
        {
            groups = await DescribeAsync(worker);
        } while (
            groups.Count < Groups
            || !groups.All(static group =>
                group.State == "Stable" && group.Members.Count == (group.Name == "streamers" ? 1 : 2) && group.Members.Values.All(epoch => epoch == group.Epoch)
            )
        );
        Seen.Add(groups);
    }

    private static async Task<List<GroupSnapshot>> DescribeAsync(PrintingProcess worker)
    {
        var begin = worker.Lines.Count;
        await worker.WriteLineAsync("describe");
        await worker.WaitForAsync(static line => line == "described");
        var lines = worker.Lines[begin..].Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToList();
        return
        [
            .. lines
                .Where(static words => words[0] == "group")
                .Select(words => new GroupSnapshot(
                    words[1],
                    words[2],
                    Number(words[3]),
                    words[4..].Select(static member => member.Split('=')).ToDictionary(static member => member[0], static member => Number(member[1]))
                )),
        ];
    }

    private static bool IsAcknowledged(string line) =>
        line.StartsWith("accepted ", StringComparison.Ordinal) || line.StartsWith("released ", StringComparison.Ordinal);

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}

/// <summary>One node, killed (kill -9) each time.</summary>
public sealed class GroupsUnderKills : GroupsUnderFire
{
    private protected override Task<FaultTarget> StartNodesAsync(string[] settings) => FaultTarget.StartOneAsync(settings);
}

/// <summary>Three nodes. One at a time is killed, paused or partitioned from the others.</summary>
public sealed class GroupsOfACluster : GroupsUnderFire
{
    private protected override Task<FaultTarget> StartNodesAsync(string[] settings) => FaultTarget.StartThreeAsync(settings);
}

/// <summary>A snapshot of a group's state, group epoch and member epochs.</summary>
internal sealed record GroupSnapshot(string Name, string State, int Epoch, Dictionary<string, int> Members);
