using Barnabas.Cli.Framework.Options;
using Barnabas.Fms.Simulation;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>The options of the simulated factory.</summary>
internal sealed class SimulatorOptionSet(OptionParser parser)
{
    private const string SensorsVariable = "BARNABAS_SENSORS";

    private readonly OptionSpec _devices = parser.Value("devices", "Integer: count", "The number of devices, numbered from 1.", "5");
    private readonly OptionSpec _interval = parser.Value("interval-ms", "Integer: ms", "The interval between a device's readings.", "1000");
    private readonly OptionSpec _sensors = parser.Value(
        "sensors",
        "String: directory",
        $"CSV files to replay. Defaults to {SensorsVariable}, or synthetic readings if that is unset."
    );
    private readonly OptionSpec _seed = parser.Value("seed", "Integer: seed", "The random seed for synthetic readings.", "1");

    /// <exception cref="OptionException">A value is not valid.</exception>
    public SimulatorOptions Read(OptionSet options)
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
