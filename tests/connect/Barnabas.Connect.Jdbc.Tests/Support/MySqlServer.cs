using System.Diagnostics;
using Barnabas.Tests.Support;

[assembly: AssemblyFixture(typeof(MySqlServer))]

namespace Barnabas.Connect.Jdbc.Tests.Support;

/// <summary>
/// The server of all tests: MariaDB, or the MySQL installation in BARNABAS_TEST_MYSQL. Its defaults are unfavorable on purpose: no strict mode, no backslash
/// escapes, no autocommit, latin1, a time zone other than UTC, and small packets.
/// </summary>
public sealed class MySqlServer : IAsyncDisposable
{
    private static readonly string? MySqlHome = Environment.GetEnvironmentVariable("BARNABAS_TEST_MYSQL") is { Length: > 0 } home ? home : null;

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-mysql-").FullName;
    private readonly Lazy<Task> _started;
    private Process? _process;
    private int _databases;

    public MySqlServer() => _started = new(StartAsync);

    internal static bool IsMariaDb => MySqlHome is null;

    internal int Port { get; } = FreePorts.Next();

    internal TestCertificate Authority { get; } = TestCertificate.Ca("MySQL test CA");

    private static string ServerProgram => IsMariaDb ? "/usr/sbin/mariadbd" : $"{MySqlHome}/bin/mysqld";

    private static string ClientProgram => IsMariaDb ? "mariadb" : $"{MySqlHome}/bin/mysql";

    private string[] ClientOptions =>
        ["--no-defaults", $"--socket={PathOf("socket")}", "--user=root", "--default-character-set=utf8mb4", "--batch", "--raw", "--skip-column-names"];

    // A commit is written to the log but not synced, so it survives a kill of the process.
    // A starting server deletes all temporary tables in its tmpdir, so servers must not share one.
    private string[] ServerOptions =>
        ["--no-defaults", $"--user={Environment.UserName}", $"--datadir={PathOf("data")}", $"--tmpdir={PathOf(".")}", "--innodb-flush-log-at-trx-commit=2"];

    internal string PathOf(string name) => Path.Combine(_directory, name);

    /// <summary>Creates a database and a user of the same name, and runs statements in it.</summary>
    internal async Task<TestDatabase> CreateDatabaseAsync(string statements = "")
    {
        Assert.SkipUnless(File.Exists(ServerProgram), "Debian's package mariadb-server-core is not installed.");
        await _started.Value;
        var name = $"shop{Interlocked.Increment(ref _databases)}";
        var user = $"create user {name} identified by '{TestDatabase.Password}'; grant all on {name}.* to {name}";
        (await RunClientAsync($"create database {name}; {user}; use {name}; {statements}")).EnsureSuccess();
        return new TestDatabase(this, name);
    }

    /// <summary>Runs statements as root in the server's own command-line client.</summary>
    internal Task<CommandResult> RunClientAsync(string statements) => Command.RunAsync(ClientProgram, ClientOptions, "set autocommit = 1;\n" + statements);

    /// <summary>Kills the server, runs an action, and restarts the server on the same data and port. No other test may run meanwhile.</summary>
    internal async Task WhileDownAsync(Func<Task> action)
    {
        await KillAsync();
        try
        {
            await action();
        }
        finally
        {
            await LaunchAsync();
        }
    }

    /// <inheritdoc/>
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

    private async Task StartAsync()
    {
        var certificate = Authority.Issue("server");
        await File.WriteAllTextAsync(PathOf("ca.pem"), Authority.Chain);
        await File.WriteAllTextAsync(PathOf("server.pem"), certificate.Chain);
        await File.WriteAllTextAsync(PathOf("server.key"), certificate.Key);
        string[] installOptions = [.. ServerOptions, "--skip-test-db", "--auth-root-authentication-method=normal", "--skip-name-resolve"];
        (
            IsMariaDb
                ? await Command.RunAsync("mariadb-install-db", installOptions)
                : await Command.RunAsync(ServerProgram, [.. ServerOptions, "--initialize-insecure"])
        ).EnsureSuccess();
        await LaunchAsync();
    }

    private async Task LaunchAsync()
    {
        _process = Process.Start(
            ServerProgram,
            [
                .. ServerOptions,
                $"--socket={PathOf("socket")}",
                $"--log-error={PathOf("error.log")}",
                "--bind-address=127.0.0.1",
                $"--port={Port}",
                $"--ssl-ca={PathOf("ca.pem")}",
                $"--ssl-cert={PathOf("server.pem")}",
                $"--ssl-key={PathOf("server.key")}",
                "--skip-name-resolve",
                "--skip-log-bin",
                "--sql-mode=NO_BACKSLASH_ESCAPES",
                "--autocommit=0",
                "--character-set-server=latin1",
                "--default-time-zone=+09:00",
                "--max-allowed-packet=1M",
                "--local-infile=1",
                "--loose-mysqlx=0",
            ]
        );
        await Wait.UntilAsync("the server accepts connections", async () =>
        {
            if (_process.HasExited)
                Assert.Fail(await File.ReadAllTextAsync(PathOf("error.log")));
            return (await Command.RunAsync(ClientProgram, [.. ClientOptions, "--execute=select 1"])).ExitCode == 0;
        });
    }
}

/// <summary>The database and user of one test.</summary>
internal sealed record TestDatabase(MySqlServer Server, string Name)
{
    public const string Password = "s3cret";

    public string Url => $"jdbc:mysql://127.0.0.1:{Server.Port}/{Name}";

    /// <summary>A connector's configuration, with additional settings of the form key=value.</summary>
    public Dictionary<string, string> Config(params string[] settings)
    {
        var config = new Dictionary<string, string>
        {
            ["connection.url"] = Url,
            ["connection.user"] = Name,
            ["connection.password"] = Password,
        };
        foreach (var setting in settings.Select(setting => setting.Split('=', 2)))
            config[setting[0]] = setting[1];
        return config;
    }

    /// <summary>Runs statements and returns their rows, with bars between columns.</summary>
    public async Task<string[]> QueryAsync(string statements) =>
        [.. (await Server.RunClientAsync($"use {Name}; {statements}")).EnsureSuccess().Lines.Select(line => line.Replace('\t', '|'))];

    /// <summary>Closes the user's connections on the server.</summary>
    public async Task KillConnectionsAsync()
    {
        var list = $"select id from information_schema.processlist where user = '{Name}'";
        await Wait.UntilAsync("the connections are closed", async () =>
        {
            // A connection can end before it is killed, so only the next list shows success.
            var ids = await QueryAsync(list);
            foreach (var id in ids)
                await Server.RunClientAsync($"kill {id}");
            return ids.Length == 0;
        });
    }
}
