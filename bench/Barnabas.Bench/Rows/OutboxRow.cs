using System.Diagnostics;
using System.Text;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Client.Producer;
using Barnabas.EntityFrameworkCore;
using Barnabas.Protocol.Records;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Barnabas.Bench.Rows;

/// <summary>
/// The outbox relay drains a PostgreSQL table. The baseline is a plain select, produce and delete loop on Npgsql with the same rows and batch size. Each side
/// runs twice, the first time as a warm-up.
/// </summary>
internal sealed class OutboxRow : IRow
{
    private const int Partitions = 6;
    private const int Keys = 1000;
    private const int ValueBytes = 256;
    private const string Throughput = "rows, relay : plain loop";
    private const string Cpu = "application CPU, relay : plain loop";

    private static readonly int BatchSize = new OutboxOptions().MaxBatchSize;

    public string Name => "dotnet/outbox";

    public IReadOnlyList<Figure> Figures { get; } = [new(Throughput, "rows/s", Goal.Min(0.7)), new(Cpu, "s/million rows")];

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var (rows, cancellation) = (context.Options.Scale(300_000, 6000), context.Cancellation);
        await using var database = await PostgreSqlServer.StartAsync(context.Options.WorkFolder, cancellation);
        var pooled = new NpgsqlConnectionStringBuilder(database.ConnectionString) { Pooling = true }.ToString();
        foreach (var isMeasured in (bool[])[false, true])
        {
            foreach (var side in (Side[])[Side.Barnabas, Side.Kafka])
            {
                var topic = await Topics.CreateAsync(context.Broker, Partitions, cancellation);
                using var host = CreateHost(context.Broker.Bootstrap, pooled);
                await FillAsync(host, database, topic, rows, cancellation);
                await using var connection = await database.ConnectAsync(cancellation);
                var (begin, cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
                await (side == Side.Barnabas ? RelayAsync(host, connection, cancellation) : LoopAsync(context.Broker.Bootstrap, connection, cancellation));
                if (isMeasured)
                {
                    context.Report(side, Throughput, rows / Stopwatch.GetElapsedTime(begin).TotalSeconds);
                    context.Report(side, Cpu, (Environment.CpuUsage.TotalTime - cpu).TotalSeconds / (rows / 1e6));
                }
                await host.StopAsync(cancellation);
                await Topics.VerifyAsync(context.Broker, topic, Partitions, rows, cancellation);
                await Topics.DeleteAsync(context.Broker, topic, cancellation);
            }
        }
    }

    private static IHost CreateHost(string bootstrap, string connectionString)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddDbContext<OutboxContext>(options => options.UseNpgsql(connectionString)).AddBarnabas(bootstrap).AddOutbox<OutboxContext>();
        return builder.Build();
    }

    // Adds one row per key through the outbox, and copies those rows in SQL.
    private static async Task FillAsync(IHost host, PostgreSqlServer database, string topic, int rows, CancellationToken cancellationToken)
    {
        await using var scope = host.Services.CreateAsyncScope();
        var (shop, outbox) = (scope.ServiceProvider.GetRequiredService<OutboxContext>(), scope.ServiceProvider.GetRequiredService<IOutbox<OutboxContext>>());
        await shop.Database.EnsureCreatedAsync(cancellationToken);
        await database.ExecuteAsync("""truncate "OutboxMessage" restart identity""", cancellationToken);
        for (var key = 0; key < Keys; key++)
            await outbox.AddAsync(new ProducerRecord<string, byte[]>(topic, $"key-{key}", new byte[ValueBytes]), cancellationToken);
        await shop.SaveChangesAsync(cancellationToken);
        const string Columns = """ "Topic", "Timestamp", "KeyHash", "Size", "Key", "Value", "Headers" """;
        await database.ExecuteAsync(
            $"""
            insert into "OutboxMessage" ("MessageId", {Columns})
            select gen_random_uuid(), {Columns} from generate_series(2, {rows / Keys}), "OutboxMessage" limit {rows - Keys}
            """,
            cancellationToken
        );
        await database.ExecuteAsync("""vacuum analyze "OutboxMessage" """, cancellationToken);
        await database.ExecuteAsync("checkpoint", cancellationToken);
    }

    private static async Task RelayAsync(IHost host, NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var begin = Stopwatch.GetTimestamp();
        await host.StartAsync(cancellationToken);
        while (await PostgreSqlServer.CountAsync(connection, """select max("Id") from "OutboxMessage" """, cancellationToken) > 0)
        {
            if (Stopwatch.GetElapsedTime(begin) > TimeSpan.FromMinutes(3))
                throw new BenchException("the outbox still has rows after three minutes");
            await Task.Delay(20, cancellationToken);
        }
    }

    private static async Task LoopAsync(string bootstrap, NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var producer = new Producer<byte[], byte[]>(new ProducerOptions { BootstrapServers = [bootstrap], BatchSizeBytes = 128 * 1024 });
        var failures = new JdbcRows.Failures();
        var query = $"""select "Id", "MessageId", "Topic", "Key", "Value" from "OutboxMessage" order by "Id" limit {BatchSize}""";
        while (true)
        {
            List<long> ids = [];
            await using (var select = new NpgsqlCommand(query, connection))
            await using (var reader = await select.ExecuteReaderAsync(cancellationToken))
            {
                while (await reader.ReadAsync(cancellationToken))
                {
                    ids.Add(reader.GetInt64(0));
                    var record = new ProducerRecord<byte[], byte[]>(reader.GetString(2), (byte[])reader[3], (byte[])reader[4])
                    {
                        Headers = [new RecordHeader("Message-Id", Encoding.UTF8.GetBytes(reader.GetGuid(1).ToString()))],
                    };
                    await producer.EnqueueAsync(record, failures, null, cancellationToken);
                }
            }
            if (ids.Count == 0)
                return;
            await producer.FlushAsync(cancellationToken);
            if (failures.First is { } failure)
                throw new BenchException($"rows could not be produced: {failure.Message}");
            await using var delete = new NpgsqlCommand("""delete from "OutboxMessage" where "Id" = any($1)""", connection);
            delete.Parameters.Add(new() { Value = ids });
            await delete.ExecuteNonQueryAsync(cancellationToken);
        }
    }

    internal sealed class OutboxContext(DbContextOptions<OutboxContext> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddOutbox();
    }
}
