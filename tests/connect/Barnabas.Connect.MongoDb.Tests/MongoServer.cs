using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Connect.MongoDb.Tests;
using Barnabas.Tests.Support;

[assembly: AssemblyFixture(typeof(MongoServer))]

// These tests mostly wait for timers and for the server.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>A replica set of one mongod, started on first use. Its port accepts both plaintext and TLS.</summary>
public sealed class MongoServer : IAsyncDisposable
{
    public const string Password = "s3cret-p4ss";

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-mongo-").FullName;
    private readonly SemaphoreSlim _failPoint = new(1);
    private readonly Lock _gate = new();
    private string _program = "";
    private Task? _started;
    private Process? _process;
    private int _databases;

    public int Port { get; } = FreePorts.Next();

    public string Uri => $"mongodb://127.0.0.1:{Port}/?replicaSet=rs0";

    public MongoClient Client { get; private set; } = null!;

    public string PathOf(string file) => Path.Combine(_directory, file);

    public async Task<IMongoDatabase> NewDatabaseAsync()
    {
        _program = DataTools.Server("mongod");
        lock (_gate)
            _started ??= StartAsync();
        await _started;
        return Client.GetDatabase($"db{Interlocked.Increment(ref _databases)}");
    }

    /// <summary>Makes commands of the clients whose appName is the database's name fail while an action runs. Calls do not overlap.</summary>
    public Task WhileFailingAsync(IMongoDatabase database, string failure, Func<Task> action) =>
        WithFailPointAsync("failCommand", $"appName: '{database.Name}', {failure}", action);

    /// <summary>Keeps new writes from becoming majority-committed while an action runs. This stalls the other tests, so the action must be short.</summary>
    public Task WhileNotReplicatingAsync(Func<Task> action) => WithFailPointAsync("disableSnapshotting", "", action);

    /// <summary>Kills the server, runs an action, and restarts the server on the same data and port. No other test may run meanwhile.</summary>
    public async Task WhileDownAsync(Func<Task> action)
    {
        await KillAsync();
        try
        {
            await action();
        }
        finally
        {
            Launch();
            await AwaitPrimaryAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task KillAsync()
    {
        if (_process is null)
            return;
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _process = null;
    }

    private async Task WithFailPointAsync(string name, string data, Func<Task> action)
    {
        await _failPoint.WaitAsync();
        try
        {
            await RunAsync("admin", $$"""{configureFailPoint: '{{name}}', mode: 'alwaysOn', data: { {{data}} } }""");
            await action();
        }
        finally
        {
            await RunAsync("admin", $"{{configureFailPoint: '{name}', mode: 'off'}}");
            _failPoint.Release();
        }
    }

    private Task<BsonDocument> RunAsync(string database, string command) =>
        Client.GetDatabase(database).RunCommandAsync<BsonDocument>(BsonDocument.Parse(command));

    private async Task StartAsync()
    {
        var authority = TestCertificate.Ca("test-ca");
        var (server, client) = (authority.Issue("server"), authority.Issue("client"));
        await File.WriteAllTextAsync(PathOf("ca.pem"), authority.Chain);
        await File.WriteAllTextAsync(PathOf("other-ca.pem"), TestCertificate.Ca("other-ca").Chain);
        await File.WriteAllTextAsync(PathOf("server.pem"), server.Chain + server.Key);
        await File.WriteAllBytesAsync(PathOf("client.p12"), client.Certificate.Export(X509ContentType.Pkcs12, Password));
        Launch();
        Client = new MongoClient($"mongodb://127.0.0.1:{Port}/?directConnection=true&serverSelectionTimeoutMS=120000");
        await RunAsync("admin", $$"""{replSetInitiate: {_id: 'rs0', members: [{_id: 0, host: '127.0.0.1:{{Port}}'}]} }""");
        await AwaitPrimaryAsync();
        await RunAsync("admin", $"{{createUser: 'app', pwd: '{Password}', roles: ['root']}}");
        await RunAsync("$external", "{createUser: 'CN=client', roles: [{role: 'root', db: 'admin'}]}");
    }

    private void Launch()
    {
        _process = Process.Start(
            new ProcessStartInfo(
                _program,
                [
                    "--dbpath",
                    Directory.CreateDirectory(PathOf("data")).FullName,
                    "--logpath",
                    PathOf("mongod.log"),
                    "--replSet",
                    "rs0",
                    "--bind_ip",
                    "127.0.0.1",
                    "--port",
                    $"{Port}",
                    "--nounixsocket",
                    "--wiredTigerCacheSizeGB",
                    "1",
                    "--oplogSize",
                    "500",
                    "--tlsMode",
                    "allowTLS",
                    "--tlsCertificateKeyFile",
                    PathOf("server.pem"),
                    "--tlsCAFile",
                    PathOf("ca.pem"),
                    "--tlsAllowConnectionsWithoutCertificates",
                    "--setParameter",
                    "enableTestCommands=1",
                    "--setParameter",
                    "periodicNoopIntervalSecs=1",
                    "--setParameter",
                    "diagnosticDataCollectionEnabled=false",
                ]
            )
            {
                RedirectStandardOutput = true,
            }
        );
    }

    private async Task AwaitPrimaryAsync()
    {
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (!await IsPrimaryAsync())
            await poll.WaitForNextTickAsync(deadline.Token);

        async Task<bool> IsPrimaryAsync()
        {
            try
            {
                return (await RunAsync("admin", "{hello: 1}"))["isWritablePrimary"].AsBoolean;
            }
            catch (Exception error) when (error is MongoConnectionException or MongoConnectionPoolPausedException)
            {
                // The client can still have connections to the killed process.
                return false;
            }
        }
    }
}
