using Barnabas.Connect.Data;
using Barnabas.Connect.Tests.Support;
using static Barnabas.Connect.Jdbc.Tests.Support.TestSink;

namespace Barnabas.Connect.Jdbc.Tests;

/// <summary>Tests for the changes that <c>auto.evolve</c> makes to existing columns.</summary>
public sealed class MySqlEvolutionTests(MySqlServer server)
{
    private const string Columns = "from information_schema.columns where table_schema = database() and table_name = 't'";

    [Fact]
    public async Task Columns_are_widened_and_keep_their_other_attributes()
    {
        var database = await server.CreateDatabaseAsync(
            """
            create table t (id int auto_increment primary key, u smallint unsigned not null default 7, d decimal(4,2), f float, at datetime, day date,
            `s, (` varchar(2) character set utf8mb4 collate utf8mb4_bin not null default 'a,' comment 'it''s \ not null', big tinytext, b varbinary(1))
            """
        );
        var attributes = $"select column_name, is_nullable, column_default, collation_name, column_comment, extra {Columns} order by ordinal_position";
        var before = await database.QueryAsync(attributes);
        var micros = SchemaBuilder.OfType(SchemaType.Int64).Named("io.debezium.time.MicroTimestamp").Build();
        await using var sink = await StartAsync(database, "auto.evolve=true", "insert.mode=upsert", "pk.mode=record_value", "pk.fields=id");
        await sink.PutAsync(
            Row(
                ("id", Schema.Int64, 3_000_000_000L),
                ("u", Schema.Int32, -1),
                ("d", LogicalTypes.DecimalBuilder(3).Parameter("connect.decimal.precision", "9").Build(), BigDecimal.Parse("123456.789")),
                ("f", Schema.Float64, 0.123456789012),
                ("at", LogicalTypes.TimestampSchema, DateTime.UnixEpoch.AddMilliseconds(1)),
                ("day", micros, 1L),
                ("s, (", Schema.String, "abc"),
                ("big", Schema.String, new string('x', 256)),
                ("b", Schema.Bytes, new byte[3])
            )
        );
        Assert.Equal(
            ["3000000000|-1|123456.789|0.123456789012|1970-01-01 00:00:00.001|1970-01-01 00:00:00.000001|abc|256|3"],
            await database.QueryAsync("select id, u, d, f, at, day, `s, (`, length(big), length(b) from t")
        );
        Assert.Equal(before, await database.QueryAsync(attributes));
    }

    [Fact]
    public async Task A_type_change_keeps_the_stored_values_of_both_schemas_in_any_order()
    {
        var database = await server.CreateDatabaseAsync();
        foreach (var batches in TypeChanges.Deliveries())
        {
            await database.QueryAsync("drop table if exists t");
            await using var sink = await StartAsync(
                database,
                "auto.create=true",
                "auto.evolve=true",
                "insert.mode=upsert",
                "pk.mode=record_value",
                "pk.fields=id"
            );
            foreach (var batch in batches)
                await sink.PutAsync(batch);
            Assert.Empty(sink.Rejected);
            TypeChanges.AssertStored(await database.QueryAsync($"select {TypeChanges.Columns} from t order by id"));
        }
    }

    [Fact]
    [LongScenario]
    public async Task Every_pair_of_column_type_and_field_type_keeps_the_value_or_has_a_remedy_that_works()
    {
        var database = await server.CreateDatabaseAsync();
        await using var sink = await StartAsync(database, "auto.evolve=true", "delete.enabled=true", "pk.mode=record_key", "pk.fields=id");
        var pairs = new TypePairs(
            database.QueryAsync,
            async names => (await database.QueryAsync($"select {string.Join(", ", names)} from t where id = 2"))[0].Split('|'),
            async row =>
            {
                sink.Rejected.Clear();
                await sink.PutRecordsAsync(sink.Record(row, Schema.Int32, 2));
                return sink.Rejected.Select(rejected => rejected.Reason).FirstOrDefault();
            },
            "alter table t modify v0 text"
        );
        await pairs.CheckAsync([
            ("tinyint", "1"),
            ("int", "1"),
            ("bigint", "1"),
            ("decimal(10,2)", "1"),
            ("date", "curdate()"),
            ("time", "curtime()"),
            ("datetime", "now()"),
            ("varchar(3)", "'a'"),
            ("char(3)", "'a'"),
            ("longtext", "'a'"),
            ("blob", "'a'"),
            ("json", "'1'"),
        ]);
        await pairs.CheckAsync([("enum('a')", "'a'")], mayReject: true);
    }

    [Fact]
    public async Task A_key_that_changes_from_number_to_time_has_a_remedy_that_works()
    {
        var database = await server.CreateDatabaseAsync("create table t (id int primary key)");
        await using var sink = await StartAsync(database, "insert.mode=upsert", "pk.mode=record_value");
        var day = CapturedRow(("id", SchemaBuilder.OfType(SchemaType.Int32).Named("io.debezium.time.Date").Build(), 1));
        var error = await Assert.ThrowsAsync<Errors.RetriableException>(() => sink.PutAsync(CapturedRow(("id", Schema.Int32, 7)), day));
        await database.QueryAsync(error.Message.Split("again: ")[1]);
        await sink.PutAsync(day);
        Assert.Equal(["1970-01-02"], await database.QueryAsync("select id from t"));
    }

    [Fact]
    public async Task The_statements_for_a_conversion_keep_defaults_and_distinguish_all_keys()
    {
        var database = await server.CreateDatabaseAsync(
            "create table t (id int primary key, n int not null default 7, d decimal(4,2), key (n)); insert into t values (1, 2, 1)"
        );
        await using var sink = await StartAsync(
            database,
            "auto.evolve=true",
            "insert.mode=upsert",
            "pk.mode=record_value",
            "pk.fields=id",
            "errors.tolerance=none"
        );
        var row = CapturedRow(("id", Schema.String, "a"), ("n", Schema.String, "😀"), ("d", Schema.String, "1.5"));
        for (var column = 0; column < 2; column++)
            await database.QueryAsync((await Assert.ThrowsAsync<Errors.RetriableException>(() => sink.PutAsync(row))).Message.Split("manually: ")[1]);
        await sink.PutAsync(row, CapturedRow(("id", Schema.String, "A")), CapturedRow(("id", Schema.String, "01")));
        Assert.Equal(["01|7|NULL", "1|2|1.00", "A|7|NULL", "a|😀|1.50"], await database.QueryAsync("select id, n, d from t order by id"));
    }

    [Fact]
    public async Task An_exact_copy_waits_if_the_key_of_the_records_has_changed()
    {
        var database = await server.CreateDatabaseAsync("create table t (id int primary key, tenant int)");
        await using var sink = await StartAsync(database, "delete.enabled=true", "insert.mode=upsert", "pk.mode=record_key");
        var rows = Enumerable.Range(1, 2).Select(tenant => Row(("id", Schema.Int32, 1), ("tenant", Schema.Int32, tenant)));
        var records = rows.Select(row => sink.Record(row, row.Schema, row)).ToList();
        Assert.Contains("key has changed", (await Assert.ThrowsAsync<Errors.RetriableException>(() => sink.PutRecordsAsync(records))).Message);
        await database.QueryAsync("alter table t drop primary key, add primary key (id, tenant)");
        await sink.PutRecordsAsync(records);
        Assert.Equal(["2"], await database.QueryAsync("select count(*) from t"));
    }

    [Fact]
    public async Task The_advice_for_a_changed_key_resets_one_topic_and_names_the_tables_and_topics_that_share_its_data()
    {
        var database = await server.CreateDatabaseAsync("create table t (id int primary key, tenant int)");
        await using var sink = await StartAsync(database, "insert.mode=upsert", "pk.mode=record_key");
        var row = Row(("id", Schema.Int32, 1), ("tenant", Schema.Int32, 1));
        (string Original, string Routed)[] routes = [("shop.orders", "t"), ("shop.orders", "items"), ("eu.orders", "t"), ("shop.users", "users")];
        var records = routes.Select(route => sink.Record(row, row.Schema, row) with { OriginalTopic = route.Original, Topic = route.Routed }).ToList();

        var message = (await Assert.ThrowsAsync<Errors.RetriableException>(() => sink.PutRecordsAsync(records))).Message;

        Assert.Contains("--group connect-sink --topic shop.orders --reset-offsets --to-latest --dry-run", message);
        Assert.Contains("discards all unwritten records of shop.orders, including deletes and the records of other tables", message);
        Assert.Matches(@"also has records for these tables: \W?items\W?\. ", message);
        Assert.Contains("also has rows from these topics: eu.orders. ", message);
        Assert.DoesNotContain("users", message);
    }

    [Theory]
    [InlineData("id int primary key, tenant int", true)]
    [InlineData("old int primary key default 0, id int, tenant int", true)]
    [InlineData("row_id serial primary key, id int, tenant int, unique (tenant, id)", false)]
    [InlineData("id int, tenant int, day int default 0, primary key (id, tenant, day)", false)]
    public async Task An_upsert_waits_if_the_primary_key_would_merge_different_record_keys(string columns, bool waits)
    {
        var database = await server.CreateDatabaseAsync($"create table t ({columns})");
        await using var sink = await StartAsync(database, "insert.mode=upsert", "pk.mode=record_key");
        var rows = Enumerable.Range(1, 2).Select(tenant => Row(("id", Schema.Int32, 1), ("tenant", Schema.Int32, tenant)));
        var records = rows.Select(row => sink.Record(row, row.Schema, row)).ToList();
        if (waits)
        {
            var error = await Assert.ThrowsAsync<Errors.RetriableException>(() => sink.PutRecordsAsync(records));
            Assert.Contains("differs from the key of the records (id, tenant). If the source's key has changed", error.Message);
            await database.QueryAsync("alter table t drop primary key, add primary key (id, tenant)");
        }
        await sink.PutRecordsAsync(records);
        Assert.Equal(["2"], await database.QueryAsync("select count(*) from t"));
    }

    [Theory]
    [InlineData("insert")]
    [InlineData("upsert")]
    public async Task A_reused_Kafka_offset_waits_with_a_statement_that_keeps_both_rows(string mode)
    {
        var database = await server.CreateDatabaseAsync();
        await using var sink = await StartAsync(database, "auto.create=true", "pk.mode=kafka", $"insert.mode={mode}");
        await PutAsync("a");
        await PutAsync("a");
        await database.QueryAsync((await Assert.ThrowsAsync<Errors.RetriableException>(() => PutAsync("A"))).Message.Split("topic name: ")[1]);
        await PutAsync("A");
        Assert.Equal(["A", "a"], await database.QueryAsync("select v from t order by __connect_topic"));
        Assert.Empty(sink.Rejected);

        Task PutAsync(string value) =>
            sink.PutRecordsAsync(sink.Record(Row(("v", Schema.String, value), ("at", LogicalTypes.TimestampSchema, DateTime.UnixEpoch))) with { Offset = 0 });
    }

    [Fact]
    public async Task Dropped_and_optional_fields_make_their_columns_nullable()
    {
        var database = await server.CreateDatabaseAsync(
            "create table t (id int primary key, dropped longtext not null comment 'not null', optional int not null default 1, kept int not null)"
        );
        await using var sink = await StartAsync(database, "auto.evolve=true", "insert.mode=upsert", "pk.mode=record_value", "pk.fields=id");
        await sink.PutAsync(
            Enumerable.Range(1, 3).Select(id => Row(("id", Schema.Int32, id), ("optional", Schema.OptionalInt32, null), ("kept", Schema.OptionalInt32, 1)))
        );
        Assert.Equal(
            ["NO|", "YES|not null", "YES|", "NO|"],
            await database.QueryAsync($"select is_nullable, column_comment {Columns} order by ordinal_position")
        );
        Assert.Equal(["3|0"], await database.QueryAsync("select count(*), count(optional) from t"));
    }
}
