using System.Diagnostics;
using Barnabas.Bench.Load;
using Barnabas.Protocol;
using Barnabas.Tests.Support;

namespace Barnabas.Bench.Systems;

/// <summary>One node, broker and controller, started by its distribution's own commands on a fresh folder, in a process group of its own. Killed and wiped when disposed.</summary>
internal sealed class BrokerProcess : IBrokers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private static readonly string[] s_alone =
    [
        "offsets.topic.replication.factor=1",
        "transaction.state.log.replication.factor=1",
        "transaction.state.log.min.isr=1",
        "share.coordinator.state.topic.replication.factor=1",
        "share.coordinator.state.topic.min.isr=1",
    ];

    private readonly string _properties;
    private ProcessGroup? _process;

    private BrokerProcess(SystemUnderTest system, string folder, int port)
    {
        System = system;
        Folder = folder;
        Port = port;
        _properties = Path.Combine(folder, "server.properties");
    }

    public SystemUnderTest System { get; }

    public string Folder { get; }

    public string DataFolder => Path.Combine(Folder, "logs");

    public IEnumerable<string> DataFolders => [DataFolder];

    public int Port { get; }

    public string Bootstrap => $"localhost:{Port}";

    public bool IsRunning => _process is not null;

    public int ProcessId => _process?.Id ?? throw new BenchException($"{System.Name} does not run");

    /// <summary>From the start command to the first reply.</summary>
    public TimeSpan TimeToFirstReply { get; private set; }

    public double CpuSeconds => ProcessTree.CpuSeconds(ProcessId);

    public double PeakMegabytes => ProcessTree.PeakMegabytes(ProcessId);

    public double ResidentMegabytes => ProcessTree.ResidentMegabytes(ProcessId);

    /// <summary>Formats a fresh folder and starts a node on it, and waits for its first reply.</summary>
    public static async Task<BrokerProcess> StartAsync(SystemUnderTest system, string workFolder, IReadOnlyList<string> properties, CancellationToken cancellationToken)
    {
        var broker = await PrepareAsync(system, workFolder, properties, cancellationToken);
        try
        {
            await broker.RunAsync(cancellationToken);
            return broker;
        }
        catch
        {
            await broker.DisposeAsync();
            throw;
        }
    }

    /// <summary>Formats a fresh folder; the node does not run yet.</summary>
    public static Task<BrokerProcess> PrepareAsync(SystemUnderTest system, string workFolder, IReadOnlyList<string> properties, CancellationToken cancellationToken)
    {
        var port = FreePorts.Next();
        string[] mine = ["node.id=1", $"controller.quorum.bootstrap.servers=localhost:{port + 1}", .. s_alone, .. properties];
        return FormatAsync(system, NewFolder(workFolder), port, mine, ["--standalone", "-t", Uuid.Random(Random.Shared).ToString()], cancellationToken);
    }

    /// <summary>Formats a folder; the node does not run yet.</summary>
    /// <param name="system">What is to run.</param>
    /// <param name="folder">For configuration, logs and data.</param>
    /// <param name="port">For clients; the controller takes the next one.</param>
    /// <param name="properties">What <c>server.properties</c> has beside listeners and directories.</param>
    /// <param name="format">What <c>kafka-storage.sh format</c> is told of cluster and voters.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<BrokerProcess> FormatAsync(
        SystemUnderTest system, string folder, int port, IReadOnlyList<string> properties, IReadOnlyList<string> format, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(folder);
        var broker = new BrokerProcess(system, folder, port);
        await File.WriteAllLinesAsync(broker._properties, [.. broker.Properties(), .. properties], cancellationToken);
        await Command.RunAsync(system.Tool("kafka-storage"), ["format", "-c", broker._properties, .. format], cancellationToken);
        return broker;
    }

    /// <summary>A new folder below that one.</summary>
    public static string NewFolder(string parent)
    {
        var folder = Path.Combine(parent, "barnabas-bench." + Path.GetRandomFileName());
        Directory.CreateDirectory(folder);
        return folder;
    }

    /// <summary>Adds or overrides properties for the next start.</summary>
    public Task ConfigureAsync(IEnumerable<string> properties, CancellationToken cancellationToken) =>
        File.AppendAllLinesAsync(_properties, properties, cancellationToken);

    /// <summary>Starts the node on the folder as it is.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var begin = Stopwatch.GetTimestamp();
        _process = ProcessGroup.Start(Path.Combine(Folder, "server.log"), [System.Tool("kafka-server-start"), _properties], Folder);
        while (!await FirstReply.ComesAsync(Port, cancellationToken))
        {
            if (_process.HasExited)
                throw new BenchException($"{System.Name} ended with {_process.ExitCode}: {_process.LogTail()}");
            if (Stopwatch.GetElapsedTime(begin) > Patience)
                throw new BenchException($"{System.Name} did not answer within {Patience.TotalSeconds} s: {_process.LogTail()}");
            await Task.Delay(2, cancellationToken);
        }
        TimeToFirstReply = Stopwatch.GetElapsedTime(begin);
    }

    /// <summary>kill -9 of the node, which can be started again.</summary>
    public Task KillAsync() => EndAsync("KILL");

    /// <summary>SIGTERM, and waits for the clean end.</summary>
    public Task StopAsync() => EndAsync("TERM");

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private async Task EndAsync(string signal)
    {
        if (_process is null)
            return;
        await _process.EndAsync(signal);
        await _process.DisposeAsync();
        _process = null;
    }

    private IEnumerable<string> Properties() =>
    [
        "process.roles=broker,controller",
        $"listeners=PLAINTEXT://localhost:{Port},CONTROLLER://localhost:{Port + 1}",
        $"advertised.listeners=PLAINTEXT://localhost:{Port},CONTROLLER://localhost:{Port + 1}",
        "controller.listener.names=CONTROLLER",
        "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
        $"log.dirs={DataFolder}",
    ];
}
