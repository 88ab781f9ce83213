using System.Net;
using System.Net.Sockets;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Tests how the JDBC sink handles rejected rows and database failures.</summary>
public sealed class JdbcSinkRefusalTests(PostgreSql server)
{
    [Theory]
    [InlineData("insert")]
    [InlineData("upsert")]
    public async Task Valid_rows_are_written_and_rejected_rows_are_reported(string mode)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(id int primary key, name varchar(5) not null check (name <> 'bad'))");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("insert.mode", mode), ("pk.mode", "record_value"), ("pk.fields", "id"));
        await sink.PutAsync(
            "t",
            [
                .. Enumerable
                    .Range(0, 20)
                    .Select(i =>
                        Row(
                            i,
                            i switch
                            {
                                3 => "bad",
                                4 => "too long",
                                11 => null,
                                17 => "a\0b",
                                _ => "ok",
                            }
                        )
                    ),
            ]
        );
        Assert.Equal(16L, await PostgreSql.QueryAsync(database, "select count(*) from t"));
        Assert.Equal([3L, 4, 11, 17], sink.Rejected.Select(row => row.Offset));
        Assert.Contains("violates check constraint", sink.Rejected[0].Reason, StringComparison.Ordinal);
        Assert.Contains("value too long for type character varying(5)", sink.Rejected[1].Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_error_tolerance_a_bad_row_fails_the_task_with_its_offset_and_nothing_is_written()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(id int primary key, name text check (name <> 'bad'))");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false);
        var error = await Assert.ThrowsAsync<ConnectException>(() => sink.PutAsync("t", Row(1, "a"), Row(2, "b"), Row(3, "bad"), Row(1, "again")));
        Assert.Contains("topic='t',partition=0,offset=2", error.Message, StringComparison.Ordinal);
        Assert.Contains("new row for relation \"t\" violates check constraint \"t_name_check\"", error.Message, StringComparison.Ordinal);
        Assert.Equal(0L, await PostgreSql.QueryAsync(database, "select count(*) from t"));
    }

    [Fact]
    public async Task A_deferred_constraint_violation_rejects_only_the_violating_row()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(
            database,
            "create table o(id int primary key); insert into o values(1); "
                + "create table t(id int primary key, name text, o int default 1 references o deferrable initially deferred)"
        );
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("max.retries", "0"));
        await sink.PutAsync("t", [.. Enumerable.Range(0, 5).Select(i => JdbcSink.Row(("id", Schema.Int32, i), ("o", Schema.Int32, i == 2 ? 9 : 1)))]);
        Assert.Equal(4L, await PostgreSql.QueryAsync(database, "select count(*) from t"));
        Assert.Equal([2L], sink.Rejected.Select(row => row.Offset));
    }

    [Fact]
    public async Task Rejected_row_does_not_affect_rows_that_rely_on_a_deferred_constraint()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(id int primary key check (id > 0), parent int references t deferrable initially deferred)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("max.retries", "0"));
        (int Id, int Parent)[] rows = [(1, 2), (-1, 1), (2, 2)];
        await sink.PutAsync("t", [.. rows.Select(row => JdbcSink.Row(("id", Schema.Int32, row.Id), ("parent", Schema.Int32, row.Parent)))]);
        Assert.Equal(2L, await PostgreSql.QueryAsync(database, "select count(*) from t"));
        Assert.Equal([1L], sink.Rejected.Select(row => row.Offset));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Foreign_key_and_permission_errors_are_retried_before_the_row_is_rejected(bool isTolerant)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(
            database,
            """
            create table parent(id int primary key); create table t(id int primary key check (id > 0), name text, parent int default 1 references parent); create table closed(id int, name text);
            do $$ begin create role clerk login; exception when others then null; end $$; grant all on t, parent to clerk
            """
        );
        await using var sink = await JdbcSink.StartAsync(url, isTolerant, ("connection.user", "clerk"));
        foreach (var (table, help) in new[] { ("t", "insert into parent values(1)"), ("closed", "grant all on closed to clerk") })
        {
            var records = new[] { sink.Record(table, Row(1, "a")), sink.Record(table, Row(2, "b")) };
            await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(records));
            await PostgreSql.ExecuteAsync(database, help);
            await sink.PutAsync(records);
            Assert.Equal(2L, await PostgreSql.QueryAsync(database, $"select count(*) from {table}"));
        }

        var orphan = new[]
        {
            sink.Record("t", JdbcSink.Row(("id", Schema.Int32, 3), ("parent", Schema.Int32, 9))),
            sink.Record("t", Row(-4, "bad")),
            sink.Record("t", Row(5, "c")),
        };
        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(isTolerant ? orphan : orphan[..1]));
        if (isTolerant)
            await sink.PutAsync(orphan);
        else
            Assert.Contains(
                "violates foreign key constraint",
                (await Assert.ThrowsAsync<ConnectException>(() => sink.PutAsync(orphan[..1]))).Message,
                StringComparison.Ordinal
            );
        // Each row is reported once, regardless of the number of retries.
        Assert.Equal(isTolerant ? [5L, 4] : [], sink.Rejected.Select(row => row.Offset));
        Assert.Equal(isTolerant ? 3L : 2L, await PostgreSql.QueryAsync(database, "select count(*) from t"));
    }

    [Fact]
    public async Task Parent_and_child_rows_in_one_batch_are_written_in_order()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(
            database,
            "create table parent(id int primary key); insert into parent values(0); create table child(id int primary key, parent int references parent)"
        );
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("max.retries", "0"));
        await sink.PutAsync([
            .. Enumerable
                .Range(0, 40)
                .Select(i =>
                    i % 2 == 0
                        ? sink.Record("child", JdbcSink.Row(("id", Schema.Int32, i), ("parent", Schema.Int32, i / 2)))
                        : sink.Record("parent", JdbcSink.Row(("id", Schema.Int32, (i + 1) / 2)))
                ),
        ]);
        Assert.Equal(20L, await PostgreSql.QueryAsync(database, "select count(*) from child"));
    }

    [Fact]
    public async Task A_tombstone_is_rejected_but_a_missing_table_or_column_is_retried()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(id int, name text)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("max.retries", "2"));
        await sink.PutAsync([sink.Record("t", Row(1, "a")), sink.Record("t", null)]);
        var table = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync("missing", Row(1, "a")));
        var column = await Assert.ThrowsAsync<RetriableException>(() =>
            sink.PutAsync("t", JdbcSink.Row(("id", Schema.Int32, 1), ("more", Schema.OptionalInt32, 1)))
        );
        Assert.Equal(1L, await PostgreSql.QueryAsync(database, "select count(*) from t"));
        Assert.Contains("delete.enabled=true", Assert.Single(sink.Rejected).Reason, StringComparison.Ordinal);
        Assert.Contains("Table missing is missing and auto-creation is disabled", table.Message, StringComparison.Ordinal);
        Assert.Contains("Table t is missing fields (more) and auto-evolution is disabled", column.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lost_connection_is_retried_without_duplicating_rows()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(id int, name text)");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true);
        await sink.PutAsync("t", Row(1, "a"));
        await PostgreSql.ExecuteAsync(
            database,
            "select pg_terminate_backend(pid) from pg_stat_activity where datname = current_database() and pid <> pg_backend_pid()"
        );
        var records = new[] { sink.Record("t", Row(2, "b")), sink.Record("t", Row(3, "c")) };
        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(records));
        await sink.PutAsync(records);
        Assert.Equal(3L, await PostgreSql.QueryAsync(database, "select count(*) from t"));
        Assert.Empty(sink.Rejected);
    }

    [Fact]
    public async Task A_lost_commit_response_does_not_duplicate_rows()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(id int, name text)");
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var address = new Uri(url["jdbc:".Length..]);
        var cut = DisconnectAtCommitAsync(proxy, address.Port);
        var sink = await JdbcSink.StartAsync(
            $"jdbc:postgresql://localhost:{((IPEndPoint)proxy.LocalEndpoint).Port}{address.AbsolutePath}?sslmode=disable",
            isTolerant: false
        );
        var records = new[] { sink.Record("t", Row(1, "a")), sink.Record("t", Row(2, "b")) };
        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(records));
        await sink.PutAsync(records);
        Assert.Equal(2L, await PostgreSql.QueryAsync(database, "select count(*) from t"));
        await sink.DisposeAsync();
        proxy.Stop();
        await cut;
    }

    [Fact]
    public async Task A_transaction_unknown_to_the_server_is_treated_as_not_committed()
    {
        var (url, _) = await server.CreateDatabaseAsync();
        var dialect = DialectCatalog.Create(
            new JdbcSinkConfig(new Dictionary<string, string> { ["connection.url"] = url, ["connection.user"] = "postgres" }).Values
        );
        await using var connection = await dialect.OpenAsync(TestContext.Current.CancellationToken);
        Assert.False(await dialect.Sink.OutcomeAsync(connection, 4_000_000_000, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task An_unreachable_server_is_reported_during_retries()
    {
        await using var sink = await JdbcSink.StartAsync(
            $"jdbc:postgresql://localhost:{FreePorts.Next()}/none",
            isTolerant: true,
            ("connection.attempts", "2")
        );
        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync("t", Row(1, "a")));
        Assert.Contains("cannot be reached", Assert.Single(sink.Waits), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lock_timeout_is_retried_and_then_fails_the_task()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(
            database,
            "create table t(id int, name text); do $$ begin execute format('alter database %I set lock_timeout = ''50ms''', current_database()); end $$"
        );
        await using var holder = new Npgsql.NpgsqlConnection(database);
        await holder.OpenAsync(TestContext.Current.CancellationToken);
        await using var transaction = await holder.BeginTransactionAsync(TestContext.Current.CancellationToken);
        await using (var command = new Npgsql.NpgsqlCommand("lock table t", holder))
            await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: true);
        var records = new[] { sink.Record("t", Row(1, "a")) };
        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(records));
        var error = await Assert.ThrowsAsync<ConnectException>(() => sink.PutAsync(records));
        Assert.Contains("lock timeout", error.Message, StringComparison.Ordinal);
        Assert.Empty(sink.Rejected);
    }

    private static Struct Row(int id, string? name) => JdbcSink.Row(("id", Schema.Int32, id), ("name", Schema.OptionalString, name));

    // Closes the first connection when the server responds to a COMMIT, without forwarding the response.
    private static async Task DisconnectAtCommitAsync(TcpListener proxy, int port)
    {
        var isCut = false;
        while (true)
        {
            TcpClient client;
            try
            {
                client = await proxy.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
            }
            catch (Exception error) when (error is SocketException or InvalidOperationException)
            {
                return;
            }

            using (client)
            using (var server = new TcpClient("localhost", port))
            {
                var hasCommitted = false;
                var there = PumpAsync(client.GetStream(), server.GetStream(), bytes =>
                {
                    hasCommitted |= !isCut && bytes.IndexOf("COMMIT"u8) >= 0;
                    return true;
                });
                var back = PumpAsync(server.GetStream(), client.GetStream(), _ => !hasCommitted);
                await Task.WhenAny(there, back);
                isCut |= hasCommitted;
            }
        }
    }

    private delegate bool ByteFilter(ReadOnlySpan<byte> bytes);

    private static async Task PumpAsync(NetworkStream from, NetworkStream to, ByteFilter passes)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReadAsync(buffer, TestContext.Current.CancellationToken) is > 0 and var count && passes(buffer.AsSpan(0, count)))
                await to.WriteAsync(buffer.AsMemory(0, count), TestContext.Current.CancellationToken);
        }
        catch (IOException)
        {
            // The peer closed the connection.
        }
    }
}
