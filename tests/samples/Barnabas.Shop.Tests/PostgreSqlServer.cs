using System.Diagnostics;
using Npgsql;

namespace Barnabas.Shop.Tests;

/// <summary>A PostgreSQL server with its own port and directory, which can be killed and recovered.</summary>
internal sealed class PostgreSqlServer : IAsyncDisposable
{
    private const string Installations = "/usr/lib/postgresql";

    private readonly string _binaries;
    private readonly string _directory;
    private readonly int _port = FreePorts.Next();

    /// <summary>Skips the calling test if PostgreSQL is not installed.</summary>
    public PostgreSqlServer()
    {
        var binaries = (Directory.Exists(Installations) ? Directory.GetDirectories(Installations) : [])
            .Select(version => Path.Combine(version, "bin"))
            .LastOrDefault(directory => File.Exists(Path.Combine(directory, "initdb")));
        Assert.SkipWhen(binaries is null, "Debian's package postgresql is not installed.");
        (_binaries, _directory) = (binaries, Directory.CreateTempSubdirectory("barnabas-shop-").FullName);
        // Written data survives a kill of the processes without fsync.
        Process = new(Describe("postgres", "-D", "data", "-h", "127.0.0.1", "-p", $"{_port}", "-k", "", "-F"));
    }

    public KillableProcess Process { get; }

    public string ConnectionTo(string database) => $"Host=127.0.0.1;Port={_port};Username=postgres;Database={database};GSS Encryption Mode=Disable";

    public async Task InitializeAsync()
    {
        if (Environment.IsPrivilegedProcess)
            (await Command.RunAsync("chown", ["postgres", _directory])).EnsureSuccess();
        await using var initdb = new KillableProcess(Describe("initdb", "-D", "data", "-A", "trust", "-U", "postgres", "--no-sync"));
        initdb.Start();
        await Poll.UntilAsync(() => !initdb.IsRunning, "initdb");
        Assert.True(File.Exists(Path.Combine(_directory, "data", "PG_VERSION")), initdb.Tail);
        await StartAsync();
    }

    /// <summary>
    /// Waits until the server has recovered. It exits at once if processes of the killed server are still exiting, and is then started again.
    /// </summary>
    public Task StartAsync() =>
        Poll.UntilAsync(
            async () =>
            {
                if (!Process.IsRunning)
                    Process.Start();
                try
                {
                    NpgsqlConnection.ClearAllPools();
                    return await QueryAsync("postgres", "select 1", row => row.GetInt32(0)) is [1];
                }
                catch (NpgsqlException)
                {
                    return false;
                }
            },
            "PostgreSQL"
        );

    public async Task<List<T>> QueryAsync<T>(string database, string query, Func<NpgsqlDataReader, T> read)
    {
        await using var connection = new NpgsqlConnection(ConnectionTo(database));
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(query, connection);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<T>();
        while (await reader.ReadAsync())
            rows.Add(read(reader));
        return rows;
    }

    public async ValueTask DisposeAsync()
    {
        // Unlike SIGKILL, an immediate shutdown releases the shared memory.
        if (Process.IsRunning)
            await Process.SignalAsync("QUIT");
        await Process.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    // PostgreSQL does not run as root.
    private ProcessStartInfo Describe(string program, params string[] arguments) =>
        new(Path.Combine(_binaries, program), arguments) { WorkingDirectory = _directory, UserName = Environment.IsPrivilegedProcess ? "postgres" : "" };
}
