using System.Data.Common;
using System.Globalization;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using MySqlConnector;

namespace Barnabas.Bench.Rows;

/// <summary>
/// The CPU time of the worker and the database for a JDBC sink whose records alternate between two kinds. The baseline is the same records, grouped by kind.
/// </summary>
/// <param name="name">The row's name.</param>
/// <param name="hasDeletes">Whether every fifth record is a delete. Otherwise every second record has one more field.</param>
/// <param name="isMySql">Whether the database is MariaDB instead of PostgreSQL.</param>
/// <param name="sizes">The numbers of records.</param>
internal sealed class MixedChangesRow(string name, bool hasDeletes, bool isMySql, params int[] sizes) : IRow
{
    private const string Columns = "name varchar(40) primary key, id bigint, sensor text, celsius double precision, note text, line text";
    private const string Fields =
        """{"field":"id","type":"int64"},{"field":"sensor","type":"string"},{"field":"celsius","type":"double"},{"field":"note","type":"string"}""";
    private const string AddedField = """,{"field":"line","type":"string","optional":true}""";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    public string Name => name;

    public IReadOnlyList<Figure> Figures { get; } = [.. sizes.Select(size => new Figure(FigureOf(size), "s/million records", Goal.Max(2)))];

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var cancellation = context.Cancellation;
        if (!isMySql)
        {
            await using var postgres = await PostgreSqlServer.StartAsync(context.Options.WorkFolder, cancellation);
            await using var session = await postgres.ConnectAsync(cancellation);
            await CompareAsync(context, session, [("connection.url", postgres.JdbcUrl), ("connection.user", "postgres")], () => postgres.CpuSeconds);
            return;
        }

        using var scratch = new ScratchDirectory(context.Options.WorkFolder, "database");
        using var database = new MySqlSinkDatabase(scratch);
        await using var server = ProcessGroup.Start(scratch.PathOf("server.log"), await database.PrepareServerAsync(cancellation));
        await server.AwaitAsync("the database to accept connections", () => database.TryConnectAsync(cancellation), StartTimeout, cancellation);
        await using var connection = new MySqlConnection(database.ConnectionString);
        await connection.OpenAsync(cancellation);
        await CompareAsync(context, connection, [("connection.url", database.JdbcUrl), ("connection.user", "root")], () => ProcessTree.CpuSeconds(server.Id));
    }

    private static string FigureOf(int size) => string.Create(CultureInfo.InvariantCulture, $"CPU for {size:N0} records, mixed : grouped");

    private static (string Key, string? Value) Reading(int n, bool isUpgraded, string? key = null) =>
        (
            key ?? $"key-{n}",
            $$"""{"schema":{"type":"struct","fields":[{{Fields}}{{(isUpgraded ? AddedField : "")}}]},"payload":"""
                + $$"""{"id":{{n}},"sensor":"oven-{{n % 100}}","celsius":181.5,"note":"reading number {{n}}"{{(isUpgraded ? ",\"line\":\"a\"" : "")}}"""
                + "}}"
        );

    private static async Task<long> QueryAsync(DbConnection connection, string statement, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = statement;
        return await command.ExecuteScalarAsync(cancellationToken) is long number ? number : 0;
    }

    private static async Task ProduceAsync(RowContext context, string topic, IEnumerable<(string Key, string? Value)> records)
    {
        var options = new ProducerOptions { BootstrapServers = context.Broker.Bootstrap.Split(',') };
        await using var producer = new Producer<string?, string?>(options, Serializers.Utf8, Serializers.Utf8, ClientEnvironment.ForProgram());
        foreach (var (key, value) in records)
            await producer.EnqueueAsync(new(topic, key, value), context.Cancellation);
        await producer.FlushAsync(context.Cancellation);
    }

    private async Task CompareAsync(RowContext context, DbConnection connection, (string, string)[] login, Func<double> serverCpu)
    {
        var cancellation = context.Cancellation;
        await using var worker = await ConnectWorkerProcess.StartAsync(
            context.BarnabasTools,
            context.Broker.Bootstrap,
            context.Options.WorkFolder,
            cancellation
        );
        await MeasureAsync("warm", 1000, isGrouped: false);
        foreach (var size in sizes)
        {
            var records = context.Options.Scale(size, 1000);
            context.Report(Side.Kafka, FigureOf(size), await MeasureAsync($"grouped_{size}", records, isGrouped: true));
            context.Report(Side.Barnabas, FigureOf(size), await MeasureAsync($"mixed_{size}", records, isGrouped: false));
        }

        async Task<double> MeasureAsync(string table, int records, bool isGrouped)
        {
            var topic = await Topics.CreateAsync(context.Broker, 1, cancellation);
            var numbers = Enumerable.Range(0, records).OrderBy(n => isGrouped && IsOtherKind(n));

            // The row of the last record shows the end without a scan of the table.
            await ProduceAsync(context, topic, numbers.Select(Change).Append(Reading(records, isUpgraded: false, "end")));
            await QueryAsync(connection, $"create table {table} ({Columns})", cancellation);
            (string, string)[] configs =
            [
                ("connector.class", "io.confluent.connect.jdbc.JdbcSinkConnector"),
                ("topics", topic),
                ("table.name.format", table),
                ("key.converter", "org.apache.kafka.connect.storage.StringConverter"),
                ("pk.mode", "record_key"),
                ("pk.fields", "name"),
                ("insert.mode", hasDeletes ? "upsert" : "insert"),
                ("delete.enabled", hasDeletes ? "true" : "false"),
                .. login,
            ];
            var start = worker.CpuSeconds + serverCpu();
            await Transfer.TimeAsync(
                () => worker.CreateAsync(topic, configs, cancellation),
                () => QueryAsync(connection, $"select count(*) from {table} where name = 'end'", cancellation),
                1,
                cancellation
            );
            var seconds = worker.CpuSeconds + serverCpu() - start;
            await worker.DeleteAsync(topic, cancellation);
            var (expected, found) = (
                1 + records - (hasDeletes ? 2 * (records / 5) : 0),
                await QueryAsync(connection, $"select count(*) from {table}", cancellation)
            );
            await QueryAsync(connection, $"drop table {table}", cancellation);
            await Topics.DeleteAsync(context.Broker, topic, cancellation);
            return found == expected ? seconds / (records / 1e6) : throw new BenchException($"{table} has {found} rows instead of {expected}");
        }
    }

    private bool IsOtherKind(int n) => hasDeletes ? n % 5 == 4 : n % 2 == 1;

    private (string Key, string? Value) Change(int n) => hasDeletes && IsOtherKind(n) ? ($"key-{n - 3}", null) : Reading(n, IsOtherKind(n));
}
