using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Fms.Figures;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>barnabas fms figures.</summary>
internal sealed class FiguresCommand : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser(
            "usage: barnabas fms figures [OPTION...]\nBenchmarks the pipeline on a dedicated node. Exits with code 1 if a performance goal is missed."
        );
        var defaults = new FiguresOptions();
        var readings = parser.Value("--readings", "The number of readings in the throughput test.", defaultValue: Text(defaults.Readings), metavar: "N");
        var rate = parser.Value("--rate", "Readings per second in the latency test.", defaultValue: Text(defaults.PacedPerSecond), metavar: "N");
        var seconds = parser.Value("--seconds", "The duration of the latency test.", defaultValue: Text((int)defaults.PacedDuration.TotalSeconds));
        var stored = parser.Value(
            "--stored",
            "The number of readings in the storage test; 0 skips it.",
            defaultValue: Text(defaults.StoredReadings),
            metavar: "N"
        );
        var devices = parser.Value("--devices", "The number of devices.", defaultValue: Text(defaults.Devices), metavar: "N");
        var partitions = parser.Value("--partitions", "Partitions of each topic.", defaultValue: Text(defaults.Partitions), metavar: "N");
        var options = parser.Parse(arguments);
        const int maximum = 100_000_000;
        var benchmarkOptions = new FiguresOptions
        {
            Readings = FmsRun.Number(options, readings, 1, maximum),
            PacedPerSecond = FmsRun.Number(options, rate, 1, 1_000_000),
            PacedDuration = TimeSpan.FromSeconds(FmsRun.Number(options, seconds, 1, 100)),
            StoredReadings = FmsRun.Number(options, stored, 0, maximum),
            Devices = FmsRun.Number(options, devices, 1, 10_000),
            Partitions = FmsRun.Number(options, partitions, 1, 1_000),
        };
        return await FmsRun.GuardProcessesAsync(context, async stop =>
            await FmsFigures.RunAsync(FmsRun.CreateEnvironment(context), benchmarkOptions, stop) ? 0 : 1
        );
    }

    private static string Text(int number) => number.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
