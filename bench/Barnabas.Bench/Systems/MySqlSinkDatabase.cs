using System.Globalization;
using System.Text;
using Barnabas.Bench.Load;
using Barnabas.Tests.Support;
using MySqlConnector;

namespace Barnabas.Bench.Systems;

/// <summary>Debian's MariaDB, which stores <see cref="JdbcRows"/> in InnoDB and flushes its log at every commit.</summary>
internal sealed class MySqlSinkDatabase(ScratchDirectory scratch) : ISinkDatabase
{
    private static readonly string Columns = JdbcRows.Columns.Replace("timestamp", "datetime(3)", StringComparison.Ordinal);

    private readonly string _port = FreePorts.Next().ToString(CultureInfo.InvariantCulture);

    // Each connection serves one command at a time.
    private readonly MySqlConnection _writer = new();
    private readonly MySqlConnection _observer = new();
    private readonly StringBuilder _insert = new();

    public string ConnectionString => $"Server=127.0.0.1;Port={_port};User ID=root;Database=test;Pooling=false;Command Timeout=300";

    public string JdbcUrl => $"jdbc:mysql://127.0.0.1:{_port}/test";

    public async Task<string[]> PrepareServerAsync(CancellationToken cancellationToken)
    {
        var server = DataTools.Mariadbd;
        string[] common = ["--no-defaults", $"--user={Environment.UserName}", $"--datadir={scratch.PathOf("data")}", "--skip-name-resolve"];
        await Command.RunAsync("mariadb-install-db", [.. common, "--auth-root-authentication-method=normal"], cancellationToken);
        return [server, .. common, "--socket=socket", "--bind-address=127.0.0.1", $"--port={_port}", "--character-set-server=utf8mb4"];
    }

    public async Task<bool> TryConnectAsync(CancellationToken cancellationToken)
    {
        _writer.ConnectionString = _observer.ConnectionString = ConnectionString;
        try
        {
            await _observer.OpenAsync(cancellationToken);
        }
        catch (MySqlException error) when (error.ErrorCode == MySqlErrorCode.UnableToConnectToHost)
        {
            return false;
        }

        await _writer.OpenAsync(cancellationToken);
        return true;
    }

    public async Task<string> CreateTopicAsync(IBrokers broker, int records, CancellationToken cancellationToken)
    {
        var topic = await Topics.CreateAsync(broker, 1, cancellationToken);
        await JdbcRows.ProduceAsync(broker, topic, records, cancellationToken);
        return topic;
    }

    public (string Key, string Value)[] ConnectorConfigs(string table) =>
        [
            ("connector.class", "io.confluent.connect.jdbc.JdbcSinkConnector"),
            ("connection.url", JdbcUrl),
            ("connection.user", "root"),
            ("table.name.format", table),
        ];

    public Task CreateTableAsync(string table, CancellationToken cancellationToken) =>
        ExecuteAsync(_observer, $"create table {table} ({Columns}, primary key (id))", cancellationToken);

    public Task DropTableAsync(string table, CancellationToken cancellationToken) => ExecuteAsync(_observer, $"drop table {table}", cancellationToken);

    public Task WriteAsync(string table, IEnumerable<byte[]> values, CancellationToken cancellationToken)
    {
        _insert.Clear().Append("insert into ").Append(table).Append(" values ");
        foreach (var value in values)
            JdbcRows.AppendValues(_insert, value).Append(',');
        return ExecuteAsync(_writer, _insert.ToString(0, _insert.Length - 1), cancellationToken);
    }

    // The IDs start at 1 and are written in order.
    public Task<long> ReadProgressAsync(string table, CancellationToken cancellationToken) =>
        ExecuteAsync(_observer, $"select max(id) from {table}", cancellationToken);

    public async Task<(long Total, long Distinct)> CountAsync(string table, CancellationToken cancellationToken) =>
        (
            await ExecuteAsync(_observer, $"select count(*) from {table}", cancellationToken),
            await ExecuteAsync(_observer, $"select count(distinct id) from {table} where note = concat('reading number ', id)", cancellationToken)
        );

    public void Dispose()
    {
        _writer.Dispose();
        _observer.Dispose();
    }

    private static async Task<long> ExecuteAsync(MySqlConnection connection, string statement, CancellationToken cancellationToken)
    {
        await using var command = new MySqlCommand(statement, connection);
        return await command.ExecuteScalarAsync(cancellationToken) is long number ? number : 0;
    }
}
