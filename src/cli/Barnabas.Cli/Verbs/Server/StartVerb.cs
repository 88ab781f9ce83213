using System.Globalization;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Node;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;
using Barnabas.Cli.Verbs.Server.Connect;
using Barnabas.Cli.Verbs.Server.Connect.Metrics;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Client;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Errors;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.Jvm;
using Barnabas.Server.Logging;
using Barnabas.Server.ZooKeeper;
using Barnabas.Transport;
using Barnabas.WebConsole;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>barnabas start: runs a local node without a configuration file.</summary>
internal sealed class StartVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new OptionParser("Runs a node on this machine; the data directory is formatted when it is empty.")
        {
            PositionalArgumentHint = "; kafka-server-start takes a configuration file",
        };
        var host = parser.Value("host", "String: host", "Host to listen on and to advertise to clients.", "localhost");
        var port = parser.Value("port", "Integer: port", "Port to listen on; 0 picks a free port.", "9092");
        var data = parser.Value("data", "String: directory", "The data directory.", "./data");
        var nodes = parser.Value("nodes", "Integer: count", "The number of nodes, one process each. They use --port and the following ports.", "1");
        var connect = parser.Flag("connect", "Runs a Kafka Connect worker in the same process.");
        var connectListener = parser.Value("connect-listener", "String: url", "The URL of the Connect worker's REST API.", "http://localhost:8083");
        var pluginPath = parser.Value("plugin-path", "String: directories", "The Connect worker's plugin directories (plugin.path).");
        var consoleListener = parser.Value(
            "console-listener",
            "String: url",
            $"Where the web console listens; {NodeConsole.NoListener} for no console.",
            "http://localhost:8080"
        );
        var inContainer = parser.Flag(
            "in-container",
            "Listens on all addresses, and takes the node's configuration from KAFKA_ variables, as Kafka's container images do."
        );
        var overrides = parser.Value("override", "String: property=value", "Overrides a node property; may be repeated.");
        if (parser.ParseOrPrint(context, arguments, needsArguments: false) is not { } options)
            return 0;
        ProcessThreading.DisableInlineCompletions();
        var set = options.ValuesOf(overrides).SelectMany(text => (string[])["--override", text]).ToList();
        var folder = Path.GetFullPath(options.Required(data));
        var consoleUrl = NodeConsole.Parse(options.Required(consoleListener));
        if (options.IntOf(nodes) is < 1 or > LocalCluster.MaxNodes)
            throw new VerbException($"--nodes must be between 1 and {LocalCluster.MaxNodes}");
        LocalCluster.CheckFolder(folder, options.IntOf(nodes));
        if (options.IntOf(nodes) > 1)
        {
            if (options.Has(connect))
                throw new VerbException("--connect requires a single node; for a cluster, run connect-distributed.sh separately");
            if (options.Has(inContainer) && ContainerSettings.Read(ContainerHost.OfProcess(), JvmOptions.Current).Count > 0)
                throw new VerbException("--nodes does not read KAFKA_ variables: pass the settings with --override, or run one node per container");
            var shared = new Dictionary<string, string>(StringComparer.Ordinal);
            Overrides.Apply(shared, set);
            return await new LocalCluster(context, options.Required(host), options.IntOf(port), folder, options.IntOf(nodes), shared, consoleUrl).RunAsync();
        }
        if (options.Has(connect))
            ManagedRuntime.ExecIfNeeded(ConfigValue.SplitList(options.ValueOf(pluginPath) ?? ""));
        else if (options.Has(pluginPath))
            throw new VerbException("--plugin-path requires --connect");
        var address = $"{options.Required(host)}:{options.IntOf(port).ToString(CultureInfo.InvariantCulture)}";
        var defaults = Defaults(address, folder);
        var container = options.Has(inContainer) ? ContainerHost.OfProcess() : null;
        var properties = container is null ? new(StringComparer.Ordinal) : ContainerSettings.Read(container, JvmOptions.Current);
        Overrides.Apply(properties, set);
        if (container is not null)
        {
            defaults["listeners"] = $"PLAINTEXT://:{address[(address.LastIndexOf(':') + 1)..]},CONTROLLER://:9093";
            defaults["advertised.listeners"] = $"PLAINTEXT://{address}";
            defaults["barnabas.membership.dir"] = context.LogDirectory;
            if (ContainerVolumes.Apply(properties, folder, container) is { } warning)
                context.Error.WriteLine(warning);
        }

        var (broker, quorumWarning) = await SingleZooKeeper.OfProcess(context).ResolveWithDefaultsAsync(properties, defaults, context.Stop);
        var config = broker ?? NodeConfiguration.Create(properties, defaults, JvmOptions.Current);
        if (
            container is not null
            && !config.GetBoolean(BrokerConfig.ControllerListenerEnable)
            && !properties.ContainsKey(BrokerConfig.ControllerListenerEnable)
        )
        {
            context.Error.WriteLine(
                "This node is secured, so its default PLAINTEXT controller listener is not bound and other nodes cannot join. "
                    + $"To bind it, secure it in listener.security.protocol.map or set {BrokerConfig.ControllerListenerEnable}=true."
            );
        }

        var (consolePart, connectPart) = ("", "");
        return await NodeRunner.RunAsync(
            context,
            config,
            "The command line",
            new LogConsole(context.Error, LogLevel.Error, context.IsTerminal),
            node => PrintBanner(context, ClientAddresses(node), config.LogDirs[0], consolePart + connectPart),
            StartOthersAsync,
            new StatusLine(context),
            quorumWarning
        );

        // The node keeps serving clients even if these services fail to start.
        async Task<IAsyncDisposable?> StartOthersAsync(BrokerNode node, NodeLoggerFactory loggers)
        {
            var others = new EmbeddedServices();
            if (consoleUrl is not null && NodeConsoleAccess.Of(config) is { } access)
            {
                var (console, problem) = await StartConsoleAsync(
                    context,
                    consoleUrl,
                    options.Has(inContainer),
                    () => NodeConsole.OptionsOf(context, node, access, options.Required(connectListener)),
                    loggers
                );
                others.Add(console);
                consolePart = problem is null ? $"Console: {console!.Address}\n" : $"  console  does not run: {problem}\n";
                if (problem is null && access.Notice is not null)
                    consolePart += $"  console  {access.Notice}\n";
            }
            else if (consoleUrl is not null)
            {
                consolePart = $"  console  does not run: {NodeConsoleAccess.DisabledReason}\n";
            }
            if (options.Has(connect))
            {
                others.Add(WorkerTelemetry.StartOn(node, config, context.Time, loggers));
                var (worker, problem) = await StartWorkerAsync(context, node, options.Required(connectListener), options.ValueOf(pluginPath), loggers);
                others.Add(worker);
                connectPart = problem is null ? $"  connect  {options.Required(connectListener)}\n" : $"  connect  does not run: {problem}\n";
            }
            return others;
        }
    }

    private static void PrintBanner(VerbContext context, string addresses, string data, string others)
    {
        var program = context.Program;
        context.Error.Write(
            $"Barnabas serves Kafka clients on {addresses}\n{others}"
                + $"  data     {data}\n"
                + $"  log      {NodeRunner.LogFileOf(context)}\n"
                + $"  next     {program} topics create hello-kafka    ({program} --help lists all commands)\n"
                + $"  stop     Ctrl+C, or {program} stop\n"
        );
    }

    private static string ClientAddresses(BrokerNode node) => string.Join(", ", node.Endpoints.Select(endpoint => $"{endpoint.Host}:{endpoint.Port}"));

    private static async Task<(NodeConsole? Console, string? Problem)> StartConsoleAsync(
        VerbContext context,
        Uri url,
        bool isInContainer,
        Func<ConsoleOptions> options,
        NodeLoggerFactory loggers
    )
    {
        try
        {
            return (
                await NodeConsole.StartAsync(url, isInContainer, options, ClientEnvironment.ForProgram(loggers) with { Time = context.Time }, () =>
                    ConsolePages.BuildInBackground(context)
                ),
                null
            );
        }
        catch (TransportException error)
        {
            return (null, error.Message);
        }
    }

    // A separate method, so that the web server is loaded only if it is used.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<(IAsyncDisposable? Worker, string? Problem)> StartWorkerAsync(
        VerbContext context,
        BrokerNode node,
        string listener,
        string? pluginPath,
        NodeLoggerFactory loggers
    )
    {
        try
        {
            return (await ConnectRunner.StartEmbeddedAsync(context, node.Endpoints, listener, pluginPath, loggers), null);
        }
        catch (ConfigException error)
        {
            throw new VerbException("The Kafka Connect worker cannot start: " + error.Message);
        }
        catch (Exception error) when (error is ConnectException or IOException)
        {
            ServerLogMessages.ConnectNotStarted(loggers.CreateLogger("Barnabas.Server"), error.Message);
            return (null, error.Message);
        }
    }

    /// <summary>The services embedded in a node's process. They are stopped in reverse order.</summary>
    private sealed class EmbeddedServices : IAsyncDisposable
    {
        private readonly Stack<IAsyncDisposable> _all = [];

        public void Add(IAsyncDisposable? one)
        {
            if (one is not null)
                _all.Push(one);
        }

        public async ValueTask DisposeAsync()
        {
            while (_all.TryPop(out var one))
                await one.DisposeAsync();
        }
    }

    private static Dictionary<string, string> Defaults(string address, string data) =>
        new(StringComparer.Ordinal)
        {
            ["process.roles"] = "broker,controller",
            ["node.id"] = "1",
            ["listeners"] = $"PLAINTEXT://{address},CONTROLLER://localhost:0",
            ["controller.listener.names"] = "CONTROLLER",
            ["controller.quorum.voters"] = "1@localhost:9093",
            ["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
            ["log.dirs"] = data,
            ["barnabas.format.empty.directories"] = "true",
            ["barnabas.internal.topics.auto.replication"] = "true",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["group.streams.initial.rebalance.delay.ms"] = "0",
        };
}
