using Barnabas.Cli.Framework.Arguments;
using Barnabas.Fms.Simulation;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>The options of the simulated factory.</summary>
internal sealed class SimulatorOptionSet(ArgumentParser parser)
{
    private const string SensorsVariable = "BARNABAS_SENSORS";

    private readonly Argument _devices = parser.Value("--devices", "The number of devices, numbered from 1.", defaultValue: "5", metavar: "N");
    private readonly Argument _interval = parser.Value("--interval-ms", "The interval between a device's readings.", defaultValue: "1000", metavar: "MS");
    private readonly Argument _sensors = parser.Value(
        "--sensors",
        $"CSV files to replay. Defaults to {SensorsVariable}, or synthetic readings if that is unset.",
        metavar: "DIR"
    );
    private readonly Argument _seed = parser.Value("--seed", "The random seed for synthetic readings.", defaultValue: "1", metavar: "N");

    /// <exception cref="OptionException">A value is not valid.</exception>
    public SimulatorOptions Read(ArgumentSet options)
    {
        var folder = options.ValueOf(_sensors)
            ?? (Environment.GetEnvironmentVariable(SensorsVariable) is { Length: > 0 } variable && Directory.Exists(variable) ? variable : null);
        if (folder is not null && !Directory.Exists(folder))
            throw new OptionException($"Invalid value for --sensors: {folder} (No such directory)");
        return new SimulatorOptions
        {
            DeviceCount = FmsRun.Number(options, _devices, 1, 10_000),
            Interval = TimeSpan.FromMilliseconds(FmsRun.Number(options, _interval, 10, 3_600_000)),
            SensorFolder = folder,
            Seed = options.IntOf(_seed),
        };
    }
}
