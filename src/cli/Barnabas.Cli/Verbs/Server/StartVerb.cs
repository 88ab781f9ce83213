using System.Globalization;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Node;
using Barnabas.Broker.Tiering;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Apply;
using Barnabas.Cli.Verbs.Server.Connect;
using Barnabas.Cli.Verbs.Server.Proxy;
using Barnabas.Cli.Verbs.Server.Registry;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Client;
using Barnabas.Client.Memory;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect;
using Barnabas.Connect.Errors;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.Jvm;
using Barnabas.Server.Logging;
using Barnabas.Server.ZooKeeper;
using Barnabas.Transport;
using Barnabas.WebConsole;
using Barnabas.WorkerHost;
using Barnabas.WorkerHost.Metrics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>barnabas start: runs a local node without a configuration file.</summary>
internal sealed class StartVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        try
        {
            return await StartAsync(context, arguments);
        }
        catch (OperationCanceledException) when (context.Stop.IsCancellationRequested)
        {
            return 0;
        }
    }

    private static async Task<int> StartAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser("Runs a node on this machine; the data directory is formatted when it is empty.")
        {
            PositionalArgumentHint = "; kafka-server-start takes a configuration file",
        };
        var host = parser.Value("--host", "Host to listen on and to advertise to clients.", defaultValue: "localhost");
        var port = parser.Value("--port", "Port to listen on; 0 picks a free port.", defaultValue: "9092");
        var data = parser.Value("--data", "The data directory.", defaultValue: "./data", metavar: "DIR");
        var nodes = parser.Value("--nodes", "The number of nodes, one process each. They use --port and the following ports.", defaultValue: "1", metavar: "N");
        var tieredStorage = parser.Value(
            "--tiered-storage",
            "s3://BUCKET/PREFIX or a directory, for the older segments of topics that have remote.storage.enable=true."
        );
        var connect = parser.Flag("--connect", "Runs a Kafka Connect worker in the same process.");
        var connectListener = parser.Value(
            "--connect-listener",
            "The URL of the Connect worker's REST API.",
            defaultValue: "http://localhost:8083",
            metavar: "URL"
        );
        var pluginPath = parser.Value("--plugin-path", "The Connect worker's plugin directories (plugin.path).", metavar: "DIR");
        var schemaRegistry = parser.Flag("--schema-registry", "Runs a schema registry in the same process.");
        var registryListener = parser.Value(
            "--schema-registry-listener",
            "The URL of the schema registry.",
            defaultValue: "http://localhost:8081",
            metavar: "URL"
        );
        var apply = parser.Value(
            "--apply",
            "Applies a directory, as barnabas apply does, and runs the worker and the registry if it needs them.",
            metavar: "DIR"
        );
        var proxyOptions = new EmbeddedProxyOptions(parser);
        var consoleOptions = new NodeConsoleOptions(parser);
        var inContainer = parser.Flag(
            "--in-container",
            "Listens on all addresses, and takes the node's configuration from KAFKA_ variables, as Kafka's container images do."
        );
        var printConfig = parser.Flag("--print-config", "With --in-container, prints the resulting properties, including secrets, and exits.");
        var overrides = parser.Value("--override", "Overrides a node property; may be repeated.", metavar: "KEY=VALUE");
        var options = parser.Parse(arguments);
        if (options.Has(printConfig) && (!options.Has(inContainer) || options.IntOf(nodes) > 1))
            throw new VerbException("--print-config requires --in-container and a single node");
        var directory = options.ValueOf(apply) is { } path ? new StartupApply(context, path) : null;
        var (runsConnect, runsRegistry) = (
            options.Has(connect) || directory?.NeedsConnect == true,
            options.Has(schemaRegistry) || directory?.NeedsRegistry == true
        );
        if (options.Has(registryListener) && !runsRegistry && directory is null)
            throw new VerbException("--schema-registry-listener requires --schema-registry");
        var proxyProperties = proxyOptions.Read(options);
        ProcessThreading.DisableInlineCompletions();
        var set = options.ValuesOf(overrides).SelectMany(text => (string[])["--override", text]).ToList();
        if (options.ValueOf(tieredStorage) is { } location)
            set.InsertRange(0, ["--override", $"{RemoteStorageOptions.Key}={ResolveTieredStorage(location)}"]);
        var folder = Path.GetFullPath(options.Required(data));
        var consoleUrl = consoleOptions.Read(options, context.Time, options.Has(inContainer) ? ContainerHost.OfProcess() : null);
        if (options.IntOf(nodes) is < 1 or > LocalCluster.MaxNodes)
            throw new VerbException($"--nodes must be between 1 and {LocalCluster.MaxNodes}");
        LocalCluster.CheckFolder(folder, options.IntOf(nodes));
        var workerUrl = runsConnect || options.Has(connectListener) ? options.Required(connectListener) : null;
        var isOnAllAddresses = options.Required(host) is "0.0.0.0" or "::" or "[::]";
        if (options.IntOf(nodes) > 1)
        {
            if (isOnAllAddresses)
                throw new VerbException("--nodes needs a --host that clients can connect to, such as this machine's name or address");
            if (directory is not null)
                throw new VerbException("--apply requires a single node; for a cluster, run barnabas apply after it has started");
            if (options.Has(connect))
                throw new VerbException("--connect requires a single node; for a cluster, run connect-distributed.sh separately");
            if (options.Has(schemaRegistry))
                throw new VerbException("--schema-registry requires a single node; for a cluster, run schema-registry-start separately");
            if (proxyProperties is not null)
                throw new VerbException("--rest-proxy requires a single node; for a cluster, run kafka-rest-start separately");
            if (options.Has(inContainer) && ContainerSettings.Read(ContainerHost.OfProcess(), JvmOptions.Current).Properties.Count > 0)
                throw new VerbException("--nodes does not read KAFKA_ variables: pass the settings with --override, or run one node per container");
            var shared = new Dictionary<string, string>(StringComparer.Ordinal);
            Overrides.Apply(shared, set);
            return await new LocalCluster(
                context,
                options.Required(host),
                options.IntOf(port),
                folder,
                options.IntOf(nodes),
                shared,
                consoleUrl,
                workerUrl
            ).RunAsync();
        }
        if (runsConnect)
            ManagedRuntime.ExecIfNeeded(ConfigValue.SplitList(options.ValueOf(pluginPath) ?? ""));
        else if (options.Has(pluginPath))
            throw new VerbException("--plugin-path requires --connect");
        var container = options.Has(inContainer) ? ContainerHost.OfProcess() : null;
        if (container is not null && runsRegistry)
            SchemaRegistryVariables.RequireNone(container);
        if (container is not null && proxyProperties is not null)
            RestProxyVariables.RequireNone(container);
        var embedsServices = runsConnect || runsRegistry || directory is not null || proxyProperties is not null;
        var role = container is null || embedsServices ? ContainerRole.Broker : ContainerRoles.Detect(container, folder);
        if (role == ContainerRole.Console)
            consoleOptions.RequireNone(options);

        // A listener without a host binds all addresses and advertises the machine's name.
        var hostName = isOnAllAddresses ? "" : options.Required(host);
        var defaults = Defaults($"{hostName}:{options.IntOf(port).ToString(CultureInfo.InvariantCulture)}", folder);
        var setup = container is null ? null : ContainerStart.Read(container, role, folder);
        var properties = setup?.Properties ?? new(StringComparer.Ordinal);
        Overrides.Apply(properties, set);
        directory?.AddAuthorizer(properties);
        var mayBeZooKeeper = role == ContainerRole.Unspecified && ContainerRoles.MayBeZooKeeper(properties);
        if (setup is not null)
        {
            var isBroker = role is ContainerRole.Broker or ContainerRole.Unspecified;
            if (isBroker)
                ContainerStart.CompleteBroker(setup, defaults, hostName, options.IntOf(port));
            if (options.Has(printConfig))
            {
                ContainerStart.Print(context, setup, isBroker ? defaults : null);
                return 0;
            }
            if (!isBroker)
                return await ContainerStart.RunServiceAsync(context, setup, role);
        }
        var (resolved, warning) = setup is null
            ? await SingleZooKeeper.OfProcess(context, JvmOptions.Current).ResolveWithDefaultsAsync(properties, defaults, context.Stop)
            : (await ContainerStart.ResolveBrokerAsync(context, setup, defaults), setup.Warning);
        var config = resolved ?? NodeConfiguration.Create(properties, defaults, JvmOptions.Current);

        var (consolePart, connectPart, registryPart, proxyPart, applyPart) = ("", "", "", "", "");
        return await NodeRunner.RunAsync(
            context,
            config,
            setup is null ? "The command line" : "The container's configuration",
            setup is null ? new LogConsole(context.Error, LogLevel.Error, context.IsTerminal, context.BeginExit) : LogConsole.OfServer(context),
            node => PrintBanner(context, node, config.LogDirs[0], consolePart + connectPart + registryPart + proxyPart + applyPart),
            StartOthersAsync,
            setup is null ? new StatusLine(context) : null,
            warning
        );

        // The node keeps serving clients even if these services fail to start.
        async Task<IAsyncDisposable?> StartOthersAsync(BrokerNode node, NodeLoggerFactory loggers)
        {
            MemoryBudget.OfProcess.ShareWithBroker();
            var others = new EmbeddedServices();
            var clients = ClientEnvironment.ForProgram(loggers) with { Time = context.Time };
            if (setup is not null)
            {
                if (setup.ExpectsPortLookup && node.Endpoints is [var advertised])
                    await PublishedPortCheck.RunAsync(
                        advertised.Host,
                        advertised.Port,
                        PublishedPortCheck.GracePeriod,
                        clients.Transport,
                        context.Time,
                        context.Stop
                    );
                clients = clients with { Transport = new OwnListenerTransport(clients.Transport, config) };
                var services = new ContainerServices(context, clients);
                others.Add(services);
                if (mayBeZooKeeper)
                    services.OfferZooKeeper(ContainerStart.Read(setup.Host, ContainerRole.ZooKeeper, folder));
                services.Start(node, config, setup.Topics);
            }

            // The embedded REST APIs have no authentication, so a secured node's container publishes them only on request.
            var isPublished = setup is not null && NodeConsoleAccess.Of(config) is { Notice: null };
            EmbeddedRegistry? registry = null;
            if (runsRegistry)
            {
                var listener = isPublished && !options.Has(registryListener) ? "http://:8081" : options.Required(registryListener);
                (registry, var problem) = await EmbeddedRegistry.StartAsync(node.Endpoints, listener, clients, context.Stop);
                others.Add(registry);
                registryPart = $"  schemas  {registry?.Url ?? $"the registry does not run: {problem}"}\n";
            }
            if (proxyProperties is not null)
            {
                proxyProperties.TryAdd("listeners", isPublished ? "http://:8082" : EmbeddedProxyOptions.DefaultListener);
                proxyProperties.TryAdd("schema.registry.url", registry?.Url ?? "");
                var (proxy, status) = await EmbeddedProxy.StartAsync(node, config, proxyProperties, clients);
                others.Add(proxy, () => proxy!.Certificates);
                proxyPart = $"  ingest   {status}\n";
            }
            if (consoleUrl is not null && NodeConsoleAccess.Of(config, directory is { StoresAclsOnly: true }) is { } access)
            {
                var (console, problem) = await StartConsoleAsync(
                    context,
                    consoleUrl,
                    options.Has(inContainer),
                    () => NodeConsole.OptionsOf(context, node, access, workerUrl) with { SchemaRegistry = registry?.Client },
                    clients
                );
                others.Add(console, () => console!.Certificates);
                consolePart = problem is null ? $"Console: {console!.Address}\n" : $"  console  does not run: {problem}\n";
                if (problem is null && access.Notice is not null)
                    consolePart += $"  console  {access.Notice}\n";
            }
            else if (consoleUrl is not null)
            {
                consolePart = $"  console  does not run: {NodeConsoleAccess.DisabledReason}\n";
            }
            node.ServeAdditionalMetrics(() => ServiceMetrics.Of(others.ReadCertificates()));
            ConnectNode? worker = null;
            if (runsConnect)
            {
                var telemetry = WorkerTelemetry.StartOn(node, config, context.Time, loggers);
                telemetry?.ExportCertificates(others.ReadCertificates);
                others.Add(telemetry);
                var listener = isPublished && !options.Has(connectListener) ? "http://:8083" : options.Required(connectListener);
                var settings = directory?.WorkerSettings() ?? [];
                (worker, var problem) = await StartWorkerAsync(
                    context,
                    node,
                    listener,
                    options.ValueOf(pluginPath),
                    settings,
                    clients.Transport,
                    telemetry,
                    loggers
                );
                others.Add(worker);
                connectPart = problem is null ? $"  connect  {options.Required(connectListener)}\n" : $"  connect  does not run: {problem}\n";
            }
            if (directory is not null)
                applyPart = await directory.RunAsync(node.Endpoints, worker?.Addresses.First(), registry?.Url, clients, context.Stop);
            return others;
        }
    }

    // With --nodes, the value is saved in each node's file, which can later be started from another working directory.
    private static string ResolveTieredStorage(string location)
    {
        try
        {
            return RemoteStorageOptions.ToAbsolute(location.Trim());
        }
        catch (ConfigException)
        {
            throw new VerbException("--tiered-storage must be s3://BUCKET/PREFIX or a directory");
        }
    }

    private static void PrintBanner(VerbContext context, BrokerNode node, string data, string others)
    {
        var program = ShellText.Quote(context.Program, isWindowsPath: OperatingSystem.IsWindows());
        var addresses = node.Endpoints.Select(endpoint => $"{endpoint.Host}:{endpoint.Port}").ToList();
        var server = addresses[0] == LocalNode.DefaultAddress ? "" : $" --bootstrap-server {addresses[0]}";
        context.Error.Write(
            $"Barnabas serves Kafka clients on {string.Join(", ", addresses)}\n{others}"
                + $"  data     {data}\n"
                + $"  log      {NodeRunner.LogFileOf(context)}\n"
                + $"  next     {program} topics create hello-kafka{server}    ({program} --help lists all commands)\n"
                + $"  stop     Ctrl+C, or {program} stop\n"
        );
    }

    private static async Task<(NodeConsole? Console, string? Problem)> StartConsoleAsync(
        VerbContext context,
        ConsoleListener url,
        bool isInContainer,
        Func<ConsoleOptions> options,
        ClientEnvironment clients
    )
    {
        try
        {
            return (await NodeConsole.StartAsync(url, isInContainer, options, clients, () => ConsolePages.BuildInBackground(context)), null);
        }
        catch (TransportException error)
        {
            return (null, error.Message);
        }
    }

    // A separate method, so that the web server is loaded only if it is used.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<(ConnectNode? Worker, string? Problem)> StartWorkerAsync(
        VerbContext context,
        BrokerNode node,
        string listener,
        string? pluginPath,
        Dictionary<string, string> settings,
        ITransport transport,
        WorkerTelemetry? telemetry,
        NodeLoggerFactory loggers
    )
    {
        try
        {
            var worker = await ConnectRunner.StartEmbeddedAsync(context, node.Endpoints, listener, pluginPath, settings, transport, loggers);
            telemetry?.ExportTaskStates(worker);
            return (worker, null);
        }
        catch (ConfigException error)
        {
            throw new VerbException("The Kafka Connect worker cannot start: " + error.Message, error);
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
        private readonly List<Func<IEnumerable<(string Address, DateTimeOffset Expiry)>>> _certificates = [];

        /// <summary>Call only after the last service with certificates was added.</summary>
        public IEnumerable<(string Address, DateTimeOffset Expiry)> ReadCertificates() => _certificates.SelectMany(read => read());

        public void Add(IAsyncDisposable? one, Func<IEnumerable<(string Address, DateTimeOffset Expiry)>> certificates)
        {
            Add(one);
            if (one is not null)
                _certificates.Add(certificates);
        }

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

    internal static Dictionary<string, string> Defaults(string address, string data) =>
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
            ["group.initial.rebalance.delay.ms"] = "0",
            ["group.streams.initial.rebalance.delay.ms"] = "0",
        };
}
