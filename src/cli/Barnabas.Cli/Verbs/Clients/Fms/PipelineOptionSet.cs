using Barnabas.Cli.Framework.Arguments;
using Barnabas.Fms.Machinery;
using Barnabas.Fms.Storing;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>Command-line options for the demo pipeline.</summary>
internal sealed class PipelineOptionSet(ArgumentParser parser)
{
    private readonly Argument _port = parser.Value("--port", "The node's port; 0 picks a free port.", defaultValue: "9092");
    private readonly Argument _connectPort = parser.Value(
        "--connect-port",
        "The port of Kafka Connect's REST API; 0 picks a free port.",
        defaultValue: "8083",
        metavar: "PORT"
    );
    private readonly Argument _consolePort = parser.Value(
        "--console-port",
        "The port of the web console; 0 picks a free port.",
        defaultValue: "8080",
        metavar: "PORT"
    );
    private readonly Argument _simulatorPort = parser.Value(
        "--simulator-port",
        "The simulator's port; 0 picks a free port.",
        defaultValue: "8000",
        metavar: "PORT"
    );
    private readonly Argument _data = parser.Value("--data", "The node's data directory. Defaults to a temporary directory.", metavar: "DIR");
    private readonly Argument _database = parser.Value(
        "--database",
        "jdbc:postgresql://HOST:PORT/NAME or jdbc:sqlite:FILE. Defaults to a dedicated PostgreSQL instance, or SQLite if PostgreSQL is not installed.",
        metavar: "URL"
    );
    private readonly Argument _user = parser.Value("--database-user", "The user for --database.");
    private readonly Argument _password = parser.Value("--database-password", "The database user's password.", metavar: "VALUE");
    private readonly Argument _sqlite = parser.Flag("--sqlite", "Use SQLite even if PostgreSQL is installed.");
    private readonly Argument _collect = parser.Value("--collect-interval-ms", "The API polling interval.", defaultValue: "1000", metavar: "MS");
    private readonly Argument _keyword = parser.Value("--keyword", "A keyword for the filter; may be repeated.", defaultValue: "CRITICAL");
    private readonly SimulatorOptionSet _simulator = new(parser);

    /// <exception cref="OptionException">A value is not valid.</exception>
    public DemoPipelineOptions Read(ArgumentSet options)
    {
        var url = options.ValueOf(_database);
        var store = url is null ? null : new SensorStore(url, options.ValueOf(_user), options.ValueOf(_password));
        if (store is { IsKnown: false })
            throw new OptionException("Invalid value for --database: it must begin with jdbc:postgresql: or jdbc:sqlite:");
        if (options.ValuesOf(_keyword).Any(string.IsNullOrEmpty))
            throw new OptionException("Invalid value for --keyword: it must not be empty");
        const int highestPort = 65_535;
        return new DemoPipelineOptions
        {
            Port = FmsRun.Number(options, _port, 0, highestPort),
            ConnectPort = FmsRun.Number(options, _connectPort, 0, highestPort),
            ConsolePort = FmsRun.Number(options, _consolePort, 0, highestPort),
            SimulatorPort = FmsRun.Number(options, _simulatorPort, 0, highestPort),
            DataFolder = options.ValueOf(_data),
            Store = store,
            PrefersSqlite = options.Has(_sqlite),
            Simulator = _simulator.Read(options),
            CollectInterval = TimeSpan.FromMilliseconds(FmsRun.Number(options, _collect, 10, 3_600_000)),
            Keywords = options.ValuesOf(_keyword),
        };
    }
}
