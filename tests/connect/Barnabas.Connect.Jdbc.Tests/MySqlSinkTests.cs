using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using static Barnabas.Connect.Jdbc.Tests.Support.TestSink;

namespace Barnabas.Connect.Jdbc.Tests;

public sealed class MySqlSinkTests(MySqlServer server)
{
    private const string ColumnsQuery =
        "select column_type from information_schema.columns where table_schema = database() and table_name = 't' order by ordinal_position";

    [Fact]
    public async Task Auto_created_string_keys_are_neither_merged_nor_truncated()
    {
        var database = await server.CreateDatabaseAsync();
        string[] keys = ["a", "A", "a ", "á", "😀", "😁", "온도", @"\'; --", new string('k', 767) + "1", new string('k', 767) + "2"];
        await using var sink = await StartAsync(database, "auto.create=true", "insert.mode=upsert", "pk.mode=record_value", "pk.fields=k");
        await sink.PutAsync(keys.Append(keys[^1] + "3").Append(keys[^1] + " ").Select((key, at) => Row(("k", Schema.String, key), ("n", Schema.Int32, at))));
        Assert.Equal(keys, await database.QueryAsync("select k from t order by n"));
        Assert.Equal([10L, 11L], sink.Rejected.Select(record => record.Offset));
    }

    [Fact]
    public async Task Auto_create_and_auto_evolve_use_the_documented_types_and_defaults()
    {
        const string Text = "온도 it's \\ 😀";
        var database = await server.CreateDatabaseAsync();
        var day = new DateTime(2024, 2, 29, 0, 0, 0, DateTimeKind.Utc);
        await using var sink = await StartAsync(database, "auto.create=true", "auto.evolve=true", "pk.mode=kafka", "timestamp.fields.list=micros");
        await sink.PutAsync(
            Row(
                ("flag", Schema.Boolean, true),
                ("f", Schema.Float32, 1.5f),
                ("d", Schema.Float64, 0.1),
                ("order `by`", Schema.String, Text),
                ("bytes", Schema.Bytes, "ab"u8.ToArray()),
                ("price", LogicalTypes.DecimalBuilder(2).Build(), new BigDecimal(-1250, 2)),
                ("day", LogicalTypes.DateSchema, day),
                ("time", LogicalTypes.TimeSchema, DateTime.UnixEpoch.AddMilliseconds(1)),
                ("at", LogicalTypes.TimestampSchema, day.AddMilliseconds(1)),
                ("micros", Schema.Int64, 1L),
                ("list", SchemaBuilder.Array(Schema.Int32).Build(), new List<object?> { 1 })
            )
        );
        Assert.Equal(
            [$"t|0|0|1|1.5|0.1|{Text}|ab|-12.50|2024-02-29|00:00:00.001|2024-02-29 00:00:00.001|1970-01-01 00:00:00.000001|[1]"],
            await database.QueryAsync("select * from t")
        );
        Assert.Equal(
            "varchar(752) int bigint tinyint float double longtext longblob decimal(65,2) date time(3) datetime(3) datetime(6)",
            string.Join(
                ' ',
                (await database.QueryAsync(ColumnsQuery))[..^1].Select(type => type.Contains("int(", StringComparison.Ordinal) ? type.Split('(')[0] : type)
            )
        );

        await using var evolving = await StartAsync(database, "auto.create=true", "auto.evolve=true", "table.name.format=e");
        await evolving.PutAsync(Row(("id", Schema.Int32, 1)));
        await evolving.PutAsync(
            Row(
                ("id", Schema.Int32, 2),
                ("note", SchemaBuilder.OfType(SchemaType.String).Default(Text).Build(), "😀"),
                ("more", Schema.OptionalString, "온"),
                ("n", SchemaBuilder.OfType(SchemaType.Int32).Default(7).Build(), 8)
            )
        );
        Assert.Empty(evolving.Rejected);
        Assert.Equal([$"1|{Text}|NULL|7", "2|😀|온|8"], await database.QueryAsync("select * from e order by id"));
    }

    [Fact]
    public async Task Values_that_do_not_fit_are_rejected_although_the_server_is_not_strict()
    {
        var database = await server.CreateDatabaseAsync(
            """
            create table t (id int primary key, s varchar(3), c char(2), n tinyint check (n <> 13), d double, e enum('a'), at datetime, big longtext,
                g int as (id + 1), required int not null)
            """
        );
        (string, Schema, object?)[] bad =
        [
            ("s", Schema.String, "four"),
            ("c", Schema.String, "abc"),
            ("s", Schema.String, "온"),
            ("n", Schema.Int32, 128),
            ("n", Schema.Float64, 1.5),
            ("n", Schema.String, "1x"),
            ("n", Schema.Int32, 13),
            ("d", Schema.Float64, double.NaN),
            ("e", Schema.String, "b"),
            ("e", Schema.String, "1"),
            ("at", Schema.String, "2024-02-30"),
            ("big", Schema.String, new string('x', 1 << 20)),
        ];
        var required = ("required", Schema.Int32, (object?)0);
        await using var sink = await StartAsync(database);
        await sink.PutAsync([
            Row(("id", Schema.Int32, -1), required, ("g", Schema.Int32, 99)),
            .. bad.Select((field, at) => Row(("id", Schema.Int32, at), required, field)),
            Row(("id", Schema.Int32, 100), ("required", Schema.OptionalInt32, null)),
            Row(("id", Schema.Int32, -1), required),
            Row(("id", Schema.Int32, -2), required, ("n", Schema.Float64, 2.0)),
        ]);
        Assert.Equal(["-2|-1", "-1|0"], await database.QueryAsync("select id, g from t order by id"));
        Assert.Equal(Enumerable.Range(1, bad.Length + 2), sink.Rejected.Select(record => (int)record.Offset));
    }

    [Theory]
    [InlineData("1.5")]
    [InlineData("128")]
    public async Task Without_tolerance_a_bad_record_fails_the_task_with_its_offset(string value)
    {
        var database = await server.CreateDatabaseAsync("create table t (n tinyint)");
        await using var sink = await StartAsync(database, "errors.tolerance=none");
        var error = await Assert.ThrowsAsync<ConnectException>(() => sink.PutAsync(Row(("n", Schema.String, "1")), Row(("n", Schema.String, value))));
        Assert.Matches("topic='t',partition=0,offset=1.*column 'n'", error.Message);
        Assert.Empty(await database.QueryAsync("select * from t"));
    }

    [Theory]
    [InlineData("insert")]
    [InlineData("upsert")]
    [InlineData("update")]
    public async Task A_batch_larger_than_max_allowed_packet_is_split(string mode)
    {
        var existing = mode == "insert" ? "" : $"insert into t (id) values {string.Join(',', Enumerable.Range(1, 600).Select(id => $"({id})"))}";
        var database = await server.CreateDatabaseAsync($"create table t (id int primary key, s text, b longblob) character set utf8mb4; {existing}");
        await using var sink = await StartAsync(database, $"insert.mode={mode}", "pk.mode=record_key", "pk.fields=id", "delete.enabled=true");
        var text = new string('온', 1000);
        await sink.PutRecordsAsync([
            .. Enumerable
                .Range(1, 600)
                .Select(id => sink.Record(Row(("s", Schema.String, text), ("b", Schema.Bytes, new byte[id == 300 ? 700_000 : 1])), Schema.Int32, id)),
        ]);
        Assert.Equal(["600|600000|700599"], await database.QueryAsync("select count(*), sum(char_length(s)), sum(length(b)) from t"));
        await sink.PutRecordsAsync([.. Enumerable.Range(2, 599).Select(id => sink.Record(null, Schema.Int32, id))]);
        Assert.Equal(["1"], await database.QueryAsync("select id from t"));
    }

    [Theory]
    [InlineData("1.5")]
    [InlineData("128")]
    public async Task Only_the_invalid_row_is_rejected_if_a_batch_spans_several_statements(string value)
    {
        var database = await server.CreateDatabaseAsync("create table t (id int, n tinyint, s text)");
        await using var sink = await StartAsync(database);
        var text = new string('x', 1000);
        await sink.PutAsync(
            Enumerable.Range(0, 200).Select(id => Row(("id", Schema.Int32, id), ("n", Schema.String, id == 40 ? value : "1"), ("s", Schema.String, text)))
        );
        Assert.Equal(["199|199"], await database.QueryAsync("select count(*), count(distinct id) from t"));
        Assert.Equal(40, Assert.Single(sink.Rejected).Offset);
    }

    [Fact]
    public async Task A_custom_trigger_error_rejects_only_the_offending_row()
    {
        var database = await server.CreateDatabaseAsync(
            """
            create table t (id int primary key);
            delimiter //
            create trigger guard before insert on t for each row if new.id = 2 then signal sqlstate '45000' set mysql_errno = 30001; end if //
            delimiter ;
            do 0
            """
        );
        await using var sink = await StartAsync(database);
        await sink.PutAsync(Enumerable.Range(1, 3).Select(id => Row(("id", Schema.Int32, id))));
        Assert.Equal(["1", "3"], await database.QueryAsync("select id from t order by id"));
        Assert.Equal(1, Assert.Single(sink.Rejected).Offset);
    }

    [Fact]
    public async Task An_invalid_update_does_not_reject_the_other_rows_of_its_batch()
    {
        var database = await server.CreateDatabaseAsync("create table t (id int primary key, n tinyint); insert into t values (1, 0), (2, 0), (3, 0)");
        await using var sink = await StartAsync(database, "insert.mode=update", "pk.mode=record_value", "pk.fields=id");
        await sink.PutAsync(Enumerable.Range(1, 4).Select(id => Row(("id", Schema.Int32, id), ("n", Schema.Int32, id == 2 ? 128 : id))));
        Assert.Equal(["1", "0", "3"], await database.QueryAsync("select n from t order by id"));
        Assert.Equal(1, Assert.Single(sink.Rejected).Offset);
    }

    [Fact]
    public async Task A_tombstone_whose_key_type_differs_from_the_column_type_deletes_only_the_exact_match()
    {
        var database = await server.CreateDatabaseAsync(
            """
            create table t (k varchar(9) primary key); insert into t values ('0'), ('a'), ('00');
            create table n (k bigint primary key); insert into n values (0), (9007199254740992), (9007199254740993)
            """
        );
        string[] settings = ["pk.mode=record_key", "pk.fields=k", "delete.enabled=true"];
        await using var texts = await StartAsync(database, settings);
        await texts.PutRecordsAsync(texts.Record(null, Schema.Int32, 0));
        await using var numbers = await StartAsync(database, [.. settings, "table.name.format=n"]);
        await numbers.PutRecordsAsync(numbers.Record(null, Schema.String, "abc"), numbers.Record(null, Schema.String, "9007199254740993"));
        Assert.Equal(["00", "a", "0", "9007199254740992"], await database.QueryAsync("select k from t order by k; select k from n order by k"));
        Assert.Equal(0, Assert.Single(numbers.Rejected).Offset);
    }

    [Theory]
    [InlineData("binary(4)", "abcd", "abcde", "b")]
    [InlineData("decimal(3)", "999", "5000", "2.0")]
    [InlineData("date", "2024-01-01", "2024-01-01x", "2024-01-02 00:00:00")]
    [InlineData("time", "838:59:59", "900:00:00", "01:00:00.0")]
    [InlineData("datetime", "2024-01-01 10:00:00", "2024-01-01 10:00:00x", "2024-01-02T10:00:00.000")]
    public async Task A_key_that_does_not_fit_its_column_changes_no_other_row(string type, string kept, string invalid, string deleted)
    {
        var database = await server.CreateDatabaseAsync($"create table t (k {type} primary key, v int); insert into t values ('{kept}', 1), ('{deleted}', 2)");
        await using var sink = await StartAsync(database, "insert.mode=update", "pk.mode=record_key", "pk.fields=k", "delete.enabled=true");
        await sink.PutRecordsAsync(sink.Record(null, Schema.String, invalid), sink.Record(null, Schema.String, deleted));
        await sink.PutRecordsAsync(sink.Record(Row(("v", Schema.Int32, 3)), Schema.String, invalid));
        Assert.Equal(["1"], await database.QueryAsync("select v from t"));
        Assert.Equal([0L, 2L], sink.Rejected.Select(record => record.Offset));
    }

    [Fact]
    public async Task Upserts_and_deletes_of_a_composite_key_keep_their_order()
    {
        var database = await server.CreateDatabaseAsync("create table t (id int auto_increment, at datetime, v int, primary key (id, at))");
        await using var sink = await StartAsync(database, "insert.mode=upsert", "pk.mode=record_key", "delete.enabled=true");
        (int Id, int? Value)[] changes = [(0, 1), (1, 1), (2, 1), (1, null), (2, null), (0, 2), (2, 3)];
        await sink.PutRecordsAsync([
            .. changes.Select(change =>
            {
                var key = Row(("id", Schema.Int32, change.Id), ("at", LogicalTypes.TimestampSchema, DateTime.UnixEpoch.AddSeconds(7)));
                return sink.Record(change.Value is null ? null : Row(("v", Schema.Int32, change.Value)), key.Schema, key);
            }),
        ]);
        Assert.Equal(["0|2", "2|3"], await database.QueryAsync("select id, v from t order by id"));
    }

    [Theory]
    [InlineData("alter user $ account lock", "alter user $ account unlock")]
    [InlineData("revoke insert on $.* from $", "grant insert on $.* to $")]
    [InlineData("revoke all on $.* from $", "grant all on $.* to $")]
    [InlineData("alter user $ with max_queries_per_hour 1", "alter user $ with max_queries_per_hour 0")]
    public async Task An_outage_is_retried_and_rejects_no_record(string begin, string end)
    {
        var database = await server.CreateDatabaseAsync("create table t (id int)");
        await using var sink = await StartAsync(database, "max.retries=3");
        await sink.PutAsync(Row(("id", Schema.Int32, 1)));
        await database.QueryAsync(begin.Replace("$", database.Name, StringComparison.Ordinal));
        await database.KillConnectionsAsync();
        var row = Row(("id", Schema.Int32, 2));
        for (var attempt = 0; attempt < 3; attempt++)
            await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(row));
        await Assert.ThrowsAsync<ConnectException>(() => sink.PutAsync(row));
        await database.QueryAsync(end.Replace("$", database.Name, StringComparison.Ordinal));
        await sink.PutAsync(row);
        Assert.Empty(sink.Rejected);
        Assert.Equal(["1", "2"], await database.QueryAsync("select id from t order by id"));
    }

    [Fact]
    public async Task A_foreign_key_violation_waits_for_the_parent_row()
    {
        var database = await server.CreateDatabaseAsync("create table p (id int primary key); create table t (id int, foreign key (id) references p (id))");
        await using var sink = await StartAsync(database);
        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(Row(("id", Schema.Int32, 1))));
        await database.QueryAsync("insert into p values (1)");
        await sink.PutAsync(Row(("id", Schema.Int32, 1)));
        Assert.Equal(["1"], await database.QueryAsync("select id from t"));
    }
}
