using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Admin.Apply.Clients;
using Barnabas.Client;
using Barnabas.Connect;
using Barnabas.Connect.Worker;
using Barnabas.Registry;
using Barnabas.Testing;
using Barnabas.WorkerHost;

namespace Barnabas.Cli.Tests.Apply;

/// <summary>A broker with an authorizer, a registry, and a worker that resolves environment variables and has topics with unusual names.</summary>
public sealed class TestPlatform : IAsyncLifetime
{
    private TestBroker _broker = null!;
    private RegistryServer _registry = null!;
    private ConnectNode _worker = null!;

    internal ClusterClients Clients { get; private set; } = null!;

    internal HttpClient Http { get; } = new();

    internal string RegistryUrl => _registry.Addresses[0].TrimEnd('/');

    internal string WorkerUrl => _worker.Addresses.First().TrimEnd('/');

    public async ValueTask InitializeAsync()
    {
        var properties = new Dictionary<string, string>
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:ANONYMOUS",
        };
        _broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { Properties = properties });
        var (environment, stop) = (ClientEnvironment.ForProgram(), CancellationToken.None);
        var registry = new Dictionary<string, string> { ["listeners"] = "http://127.0.0.1:0", ["kafkastore.bootstrap.servers"] = _broker.BootstrapServers };
        _registry = await RegistryServer.StartAsync(registry, environment, environment.Transport, stop);
        var worker = new Dictionary<string, string>
        {
            ["bootstrap.servers"] = _broker.BootstrapServers,
            ["listeners"] = "http://127.0.0.1:0",
            ["group.id"] = "workers",
            ["key.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            ["config.storage.topic"] = "plant-connect-configs",
            ["offset.storage.topic"] = "plant-connect-offsets",
            ["status.storage.topic"] = "plant-connect-status",
            ["offset.storage.partitions"] = "1",
            ["status.storage.partitions"] = "1",
            ["config.providers"] = "env",
            ["config.providers.env.class"] = "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
        };
        _worker = await ConnectNode.StartAsync(WorkerConfig.Distributed(worker), ConnectRunner.Plugins, environment, stop);
        var addresses = new ClusterAddresses(
            new() { ["bootstrap.servers"] = _broker.BootstrapServers },
            (new Uri(WorkerUrl), null),
            new() { ["schema.registry.url"] = RegistryUrl }
        );
        Clients = new(addresses, environment, stop);
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Clients.DisposeAsync();
        await _worker.DisposeAsync();
        await _registry.DisposeAsync();
        await _broker.DisposeAsync();
    }

    internal Task<VerbRun> RunAsync(string command, TestDirectory directory, params string[] options) =>
        directory.RunAsync(command, ["--bootstrap-server", _broker.BootstrapServers, "--connect", WorkerUrl, "--schema-registry-url", RegistryUrl, .. options]);

    /// <summary>Applies a directory with one YAML file.</summary>
    internal async Task<VerbRun> ApplyAsync(string yaml, params string[] options)
    {
        using var directory = new TestDirectory(("a.yaml", yaml));
        return await RunAsync("apply", directory, options);
    }
}

/// <summary>A temporary directory with text files.</summary>
internal sealed class TestDirectory : IDisposable
{
    public TestDirectory(params (string Name, string Text)[] files)
    {
        foreach (var (name, text) in files)
        {
            Directory.CreateDirectory(System.IO.Path.GetDirectoryName($"{Path}/{name}")!);
            File.WriteAllText($"{Path}/{name}", text);
        }
    }

    public string Path { get; } = Directory.CreateTempSubdirectory("barnabas-apply.").FullName;

    public SortedDictionary<string, string> Files =>
        new(Directory.GetFiles(Path).ToDictionary(file => System.IO.Path.GetFileName(file), File.ReadAllText), StringComparer.Ordinal);

    public string Shorten(string text) => text.Replace(Path + System.IO.Path.DirectorySeparatorChar, "", StringComparison.Ordinal);

    /// <summary>Runs a command on the directory, and removes its path from the names of files.</summary>
    public async Task<VerbRun> RunAsync(string command, params string[] options)
    {
        var run = await VerbRun.RunAsync([command, Path, .. options]);
        return new(run.Status, Shorten(run.Out), Shorten(run.Error));
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
