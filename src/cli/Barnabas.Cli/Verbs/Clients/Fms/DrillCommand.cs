using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Fms.Drill;
using Barnabas.Fms.Machinery;
using Barnabas.Fms.Simulation;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>barnabas fms drill.</summary>
internal sealed class DrillCommand : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser(
            "usage: barnabas fms drill [OPTION...]\nStarts a dedicated pipeline, takes down the API, the broker (kill -9) and the database in "
                + "turn, and counts lost readings. Exits with code 1 if any were lost."
        );
        var outage = parser.Value("--outage", "How long each outage lasts.", defaultValue: "3", metavar: "SECONDS");
        var interval = parser.Value("--interval-ms", "The interval between a device's readings.", defaultValue: "50", metavar: "MS");
        var devices = parser.Value("--devices", "The number of devices.", defaultValue: "5", metavar: "N");
        var sqlite = parser.Flag("--sqlite", "Use SQLite even if PostgreSQL is installed.");
        var options = parser.Parse(arguments);
        var drill = new DrillOptions
        {
            Outage = TimeSpan.FromSeconds(FmsRun.Number(options, outage, 1, 600)),
            Plant = new DemoPipelineOptions
            {
                Port = 0,
                ConnectPort = 0,
                SimulatorPort = 0,
                PrefersSqlite = options.Has(sqlite),
                CollectInterval = TimeSpan.FromMilliseconds(200),
                Simulator = new SimulatorOptions
                {
                    DeviceCount = FmsRun.Number(options, devices, 1, 100),
                    Interval = TimeSpan.FromMilliseconds(FmsRun.Number(options, interval, 10, 10_000)),
                },
            },
        };
        return await FmsRun.GuardProcessesAsync(context, async stop => await FmsDrill.RunAsync(FmsRun.CreateEnvironment(context), drill, stop) ? 0 : 1);
    }
}
