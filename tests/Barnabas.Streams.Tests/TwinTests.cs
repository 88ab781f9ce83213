namespace Barnabas.Streams.Tests;

/// <summary>What this library answers, and what Kafka's own does.</summary>
public sealed class TwinTests
{
    // For a slow machine that does other things beside.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    // The same programs every time; BARNABAS_SEED begins elsewhere.
    private static readonly int FirstSeed = int.TryParse(Environment.GetEnvironmentVariable("BARNABAS_SEED"), out var given) ? given : 1;

    // In halves, each well within the time that one test may take.
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Random_programs_write_what_Java_writes(int half) =>
        ThrowFirst(await FindDifferencesAsync([.. Enumerable.Range(FirstSeed + 100 * half, 100).Select(seed => Random(seed, isOnDisk: true))]));

    /// <summary>
    /// Thousands, since Java's stores in memory take a tenth of the time. They forget windows sooner than those on disk, which decide where there is a
    /// difference; results at the close of windows are left to them altogether.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Thousands_of_random_programs_write_what_Java_writes(int half)
    {
        var programs = Enumerable.Range(FirstSeed, int.MaxValue - FirstSeed).Select(seed => Random(seed, isOnDisk: false));
        var different = await FindDifferencesAsync(
            [.. programs.Where(program => !program.Steps.Any(step => step.StartsWith("closed", StringComparison.Ordinal))).Skip(1_000 * half).Take(1_000)]);
        // More than a few are a fault, and take long.
        ThrowFirst(different.Count > 20 ? different : await FindDifferencesAsync([.. different.Select(one => Random(one.Seed, isOnDisk: true))]));
    }

    /// <summary>Kept as text, since a seed gives another program whenever the generator learns a step.</summary>
    [Fact]
    public async Task Programs_that_differed_once_write_what_Java_writes()
    {
        var programs = (await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "differed.txt"))).Split("\n\n")
            .Select(text => text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line => !line.StartsWith('#')).ToList());
        ThrowFirst(await FindDifferencesAsync([.. programs.Select(steps => (0, steps))]));
    }

    private static (int Seed, IReadOnlyList<string> Steps) Random(int seed, bool isOnDisk)
    {
        var steps = Programs.Random(new Random(seed));
        return (seed, isOnDisk ? [.. steps, "disk"] : steps);
    }

    private static void ThrowFirst(List<(int Seed, string Message)> different) =>
        Assert.True(different.Count == 0, $"{different.Count} differ. {different.FirstOrDefault().Message}");

    private static async Task<List<(int Seed, string Message)>> FindDifferencesAsync(List<(int Seed, IReadOnlyList<string> Steps)> programs)
    {
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllLinesAsync(file, programs.SelectMany(program => program.Steps.Append("end")));
            var libraries = Path.Combine(Peers.Folder(), "kafka", "libs", "*");
            var twin = await Command.RunAsync(
                "java", ["-Xmx512M", .. JavaTools.Options.Split(' '), "-cp", libraries, Path.Combine(AppContext.BaseDirectory, "StreamsTwin.java"), file],
                patience: Patience);
            var answers = twin.EnsureSuccess().Output.Split("end\n");
            Assert.Equal(programs.Count + 1, answers.Length);
            var different = new List<(int, string)>();
            foreach (var ((seed, steps), answer) in programs.Zip(answers))
            {
                var own = Programs.Run(steps);
                if (own != answer) different.Add((seed, $"BARNABAS_SEED={seed}\n{string.Join('\n', steps)}\n--- Java:\n{answer}\n--- here:\n{own}"));
            }
            return different;
        }
        finally
        {
            File.Delete(file);
        }
    }
}
