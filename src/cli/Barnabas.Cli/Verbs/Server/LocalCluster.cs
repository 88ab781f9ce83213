using System.Diagnostics;
using System.Globalization;
using Barnabas.Broker.Tiering;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Formatting;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Jvm;
using Barnabas.Server.Logging;
using Barnabas.Server.Processes;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Sockets;
using Barnabas.WebConsole;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>
/// Runs a local multi-node cluster, one process per node, for trying out failover. Each node's directory (s1, s2, ...) holds its data and a server.properties
/// that can start it separately. Stops all nodes on shutdown.
/// </summary>
internal sealed class LocalCluster(
    VerbContext context,
    string host,
    int port,
    string folder,
    int nodes,
    IReadOnlyDictionary<string, string> overrides,
    ConsoleListener? console,
    string? connect
)
{
    public const int MaxNodes = 9;

    // Keeps controller ports below the ephemeral range and well away from the client ports.
    private const int ControllerPortDistance = 10_000;
    private const int LastPort = 65_535;
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly LogConsole _nodeErrors = new(context.Error, LogLevel.Error, hasColours: false);

    // Each node's last error line during startup. After startup, errors are printed immediately.
    private readonly Dictionary<int, string> _lastErrors = [];
    private bool _hasStarted;

    /// <summary>Rejects a data directory created for a different node count. Its data would be ignored, and clients would see an empty cluster.</summary>
    public static void CheckFolder(string folder, int nodes)
    {
        var file = Enumerable.Range(1, MaxNodes).Select(id => FileOf(folder, id)).FirstOrDefault(File.Exists);
        var inCluster = file is null ? 0 : PropertiesFile.Load(file).GetValueOrDefault("controller.quorum.voters", "").Split(',').Length;
        var isOneNode = File.Exists(Path.Combine(folder, LogFileNames.MetaProperties));
        var found = isOneNode && (nodes == 1 || inCluster == 0) ? 1 : inCluster;
        if (found > 0 && found != nodes)
            throw new VerbException(
                found == 1
                    ? $"{folder} contains data for one node: start without --nodes, or choose another directory with --data"
                    : $"{folder} contains data for {found} nodes: start with --nodes {found}, or choose another directory with --data"
            );
    }

    public async Task<int> RunAsync()
    {
        if (port < 1 || port + nodes - 1 + ControllerPortDistance > LastPort)
            throw new VerbException(
                $"--port must be between 1 and {LastPort - ControllerPortDistance - nodes + 1} with --nodes {nodes}: "
                    + $"controller ports are {ControllerPortDistance} higher"
            );
        await RequirePortsAsync();
        var (files, unformatted) = Prepare();
        var processes = files.ConvertAll(file => Start(file, formats: unformatted.Contains(file)));
        try
        {
            // A node can be listed by the others before it accepts connections.
            var startedAt = context.Time.GetTimestamp();
            foreach (var address in Addresses().Split(','))
                await AwaitNodeAsync(address, processes, startedAt);
            lock (_gate)
                _hasStarted = true;
            context.Error.WriteLine($"{nodes} nodes serve Kafka clients on {Addresses()}; data in {folder}; Ctrl+C stops them.");
            await using var shown = console is null ? null : await StartConsoleAsync(console, files);
            context.Error.WriteLine($"To test failover: bin/barnabas stop s{nodes}. To restart the node: bin/kafka-server-start.sh {files[^1]}");
            await Task.WhenAny(Task.WhenAll(processes.Select(process => process.WaitForExitAsync())), Task.Delay(Timeout.InfiniteTimeSpan, context.Stop));
            return 0;
        }
        catch (OperationCanceledException) when (context.Stop.IsCancellationRequested)
        {
            return 0;
        }
        finally
        {
            await StopAsync(processes);
        }
    }

    private async Task<NodeConsole?> StartConsoleAsync(ConsoleListener url, List<string> files)
    {
        // Each node has its own file, and the console connects to all of them.
        var nodeAccess = files.ConvertAll(file => NodeConsoleAccess.Of(BrokerConfig.Create(PropertiesFile.Load(file))));
        if (nodeAccess.Contains(null))
        {
            context.Error.WriteLine($"The console is disabled: {NodeConsoleAccess.DisabledReason}.");
            return null;
        }
        var access = nodeAccess.Find(one => one!.Notice is not null) ?? nodeAccess[0]!;
        var options = new ConsoleOptions
        {
            Pages = ConsolePages.FolderOf(context),
            Properties = new Dictionary<string, string>(access.Properties) { ["bootstrap.servers"] = Addresses() },
            Connect = connect is null ? null : new Uri(connect.TrimEnd('/') + "/"),
        };
        var started = await NodeConsole.StartAsync(
            url,
            isInContainer: false,
            () => options,
            ToolEnvironment.Of(context),
            () => ConsolePages.BuildInBackground(context)
        );
        context.Error.WriteLine($"Console: {started.Address}");
        if (access.Notice is not null)
            context.Error.WriteLine($"  console  {access.Notice}");
        return started;
    }

    /// <summary>Fails if a port is in use. Otherwise, an already running node could pass the readiness check for one that failed to start.</summary>
    private async Task RequirePortsAsync()
    {
        var transport = new SocketTransport();
        foreach (var requiredPort in Enumerable.Range(port, nodes).Concat(Enumerable.Range(port + ControllerPortDistance, nodes)))
            await (await transport.ListenAsync(host, requiredPort)).DisposeAsync();
    }

    private string Addresses() => string.Join(",", Enumerable.Range(0, nodes).Select(i => $"{host}:{port + i}"));

    /// <summary>Writes each node's file, and formats the directories of a new cluster.</summary>
    /// <returns>All files, and those of the nodes that have to format at startup.</returns>
    private (List<string> Files, List<string> Unformatted) Prepare()
    {
        var disk = new PhysicalDisk { CreatesPrivateDirectories = true };
        var files = new List<string>();
        var configs = new List<BrokerConfig>();
        CheckTieredStorage();
        for (var i = 1; i <= nodes; i++)
        {
            var file = FileOf(folder, i);
            var home = Directory.CreateDirectory(Path.GetDirectoryName(file)!).FullName;
            var before = File.Exists(file) ? PropertiesFile.Load(file) : [];
            var properties = Properties(i, Path.Combine(home, "data"), before);
            CheckEditedListeners(file, before, properties);
            var configured = properties.Where(pair => pair.Key != "listeners" || overrides.ContainsKey(pair.Key)).ToDictionary();
            var generated = properties.Except(configured).ToDictionary();
            configs.Add(NodeConfiguration.Create(configured, generated, JvmOptions.Current));
            if (!File.Exists(file) && !OperatingSystem.IsWindows())
            {
                // Overrides may contain passwords.
                File.WriteAllText(file, "");
                File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            }
            // Rewrite the file only if it changed, to preserve the user's edits and comments.
            if (before.Count != properties.Count || before.Except(properties).Any())
                File.WriteAllLines(file, properties.Select(pair => $"{pair.Key}={pair.Value.Replace("\\", "\\\\", StringComparison.Ordinal)}"));
            files.Add(file);
        }
        bool IsEmpty(BrokerConfig config) => config.LogDirs.Append(config.MetadataLogDir).All(path => LogDirStatus.Read(disk, path).IsEmpty);

        // In an existing cluster, an empty node formats only when it cannot outvote the nodes that have data.
        if (!configs.TrueForAll(IsEmpty))
            return (files, [.. files.Where((_, index) => IsEmpty(configs[index]))]);
        var clusterId = Uuid.Random(Random.Shared).ToString();
        foreach (var config in configs)
            new StorageFormatter(disk, context.Time, Random.Shared, TextWriter.Null).Run(new StorageFormatOptions { Config = config, ClusterId = clusterId });
        return (files, []);
    }

    // Each node knows only its own log directories, and would create the location inside those of another node.
    private void CheckTieredStorage()
    {
        if (overrides.GetValueOrDefault(RemoteStorageOptions.Key) is not { Length: > 0 } location || location == RemoteStorageOptions.FromKafkaKeys)
            return;
        var logDirs = Enumerable.Range(1, nodes).Select(id => Path.Combine(folder, $"s{id}", "data"));
        new RemoteStorageOptions(location, new Dictionary<string, string>()).EnsureOutside(logDirs, Installation.Resolve);
    }

    /// <summary>Throws if a node's properties file has secured listeners that this command would overwrite.</summary>
    internal static void CheckEditedListeners(string file, Dictionary<string, string> before, Dictionary<string, string> properties)
    {
        if (before.GetValueOrDefault("listeners") is not { } listeners || listeners == properties["listeners"])
            return;
        if (
            BrokerConfig
                .Create(before)
                .Listeners.FirstOrDefault(listener =>
                    listener.SecurityProtocol != SecurityProtocol.Plaintext
                    && !properties["listeners"].Contains(listener.ListenerName + "://", StringComparison.OrdinalIgnoreCase)
                ) is
            { } dropped
        )
            throw new VerbException($"{file}: --nodes would replace the secured listener {dropped.ListenerName}. Start each node with kafka-server-start.sh");
    }

    private static string FileOf(string folder, int id) => Path.Combine(folder, $"s{id}", "server.properties");

    /// <summary>Builds a node's properties. The command line determines the topology; other settings come from the existing file.</summary>
    private Dictionary<string, string> Properties(int id, string data, Dictionary<string, string> before)
    {
        var controller = port + ControllerPortDistance;
        var properties = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["process.roles"] = "broker,controller",
            ["node.id"] = id.ToString(CultureInfo.InvariantCulture),
            ["listeners"] = $"PLAINTEXT://{host}:{port + id - 1},CONTROLLER://{host}:{controller + id - 1}",
            ["controller.listener.names"] = "CONTROLLER",
            ["controller.quorum.voters"] = string.Join(",", Enumerable.Range(1, nodes).Select(node => $"{node}@{host}:{controller + node - 1}")),
            ["log.dirs"] = data,
        };
        Dictionary<string, string> defaults = new(StringComparer.Ordinal)
        {
            ["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["group.streams.initial.rebalance.delay.ms"] = "0",
        };
        foreach (var (key, value) in before.Count > 0 ? before : defaults)
            properties.TryAdd(key, value);
        foreach (var (key, value) in overrides)
            properties[key] = value;
        return properties;
    }

    private Process Start(string file, bool formats)
    {
        var start = new ProcessStartInfo(RunningNodes.ChildLauncher(context)) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.ArgumentList.Add("kafka-server-start");
        start.ArgumentList.Add(file);
        if (formats)
        {
            start.ArgumentList.Add("--override");
            start.ArgumentList.Add("barnabas.format.empty.directories=true");
        }
        // Each node logs to its own file, because the terminal is shared.
        start.Environment["LOG_DIR"] = Path.Combine(Path.GetDirectoryName(file)!, "logs");
        var process = Process.Start(start) ?? throw new VerbException($"Failed to start {start.FileName}");
        process.OutputDataReceived += static (_, _) => { };
        process.BeginOutputReadLine();
        process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data is { Length: > 0 } said)
                ReportError(process.Id, $"{Path.GetFileName(Path.GetDirectoryName(file))}: {said}");
        };
        process.BeginErrorReadLine();
        return process;
    }

    private void ReportError(int process, string line)
    {
        lock (_gate)
        {
            if (_hasStarted)
                _nodeErrors.Write(LogLevel.Error, line);
            else
                _lastErrors[process] = line;
        }
    }

    private async Task AwaitNodeAsync(string address, List<Process> processes, long startedAt)
    {
        // Connection failures are expected during startup, so do not log them.
        await using var admin = new AdminClient(
            new AdminClientOptions { BootstrapServers = [address] },
            ToolEnvironment.Of(context) with
            {
                LoggerFactory = NullLoggerFactory.Instance,
            }
        );
        while (true)
        {
            if (processes.FindIndex(process => process.HasExited) is >= 0 and var ended)
            {
                // Wait for the redirected output to drain.
                await processes[ended].WaitForExitAsync(context.Stop);
                throw new VerbException(
                    _lastErrors.GetValueOrDefault(processes[ended].Id)
                        ?? $"Node s{ended + 1} exited with code {processes[ended].ExitCode}; see {Path.Combine(folder, $"s{ended + 1}", "logs", "server.log")}"
                );
            }
            // The client would otherwise keep retrying after the nodes have exited.
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2), context.Time);
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, context.Stop);
            try
            {
                if ((await admin.DescribeClusterAsync(cancellationToken: attempt.Token)).Nodes.Count == nodes)
                    return;
            }
            catch (Exception error) when (error is KafkaException or OperationCanceledException && !context.Stop.IsCancellationRequested)
            {
                // The nodes are not listening yet.
            }
            if (context.Time.GetElapsedTime(startedAt) > StartTimeout)
                throw new VerbException(
                    $"Timed out after {StartTimeout.TotalSeconds:0} s waiting for {nodes} nodes to start; see the logs in {folder}/s*/logs"
                );
            await Task.Delay(TimeSpan.FromMilliseconds(50), context.Time, context.Stop);
        }
    }

    private async Task StopAsync(List<Process> processes)
    {
        foreach (var process in processes.Where(process => !process.HasExited))
            RunningNodes.StopChild(context, process.Id);
        using var timeout = new CancellationTokenSource(StopTimeout);
        try
        {
            await Task.WhenAll(processes.Select(process => process.WaitForExitAsync(timeout.Token)));
        }
        catch (OperationCanceledException)
        {
            foreach (var process in processes.Where(process => !process.HasExited))
                process.Kill();
        }
        foreach (var process in processes)
            process.Dispose();
    }
}
