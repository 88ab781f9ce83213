using System.Data.Common;
using System.Diagnostics;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Jdbc.Tests;

/// <summary>A batch of mixed changes has the result of its records written one at a time, and needs few statements.</summary>
public sealed class BatchModelTests(PostgreSql postgres, MySqlServer mySql) : IDisposable
{
    private const string Values = "v int check (v >= 0), x int default 7, y int";
    private const string Parent = $"create table @parent (id int primary key, {Values})";
    private const string Child = $"create table @child (id int primary key, {Values}";

    private static readonly string[] Upserts = ["insert.mode=upsert", "pk.mode=record_key", "pk.fields=id", "delete.enabled=true", "max.retries=0"];

    // The last version cannot share a statement with the others.
    private static readonly Schema[] Versions =
    [
        SchemaBuilder.Struct().Field("v", Schema.Int32).Build(),
        SchemaBuilder.Struct().Field("v", Schema.OptionalInt32).Field("x", Schema.OptionalInt32).Build(),
        SchemaBuilder.Struct().Field("y", Schema.OptionalInt32).Field("v", Schema.Int32).Build(),
        SchemaBuilder.Struct().Field("v", Schema.Int64).Build(),
    ];

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-batch-").FullName;

    private static readonly string[] Databases = ["postgresql", "mysql", "sqlite"];
    private static readonly string[] TableKinds = ["plain", "collated", "unique", "cascade", "restrict", "tree", "trigger"];

    // A run without the long scenarios has each kind of table in one database.
    public static TheoryData<string, string> Tables =>
        [
            .. from database in Databases.Index()
            from kind in TableKinds.Index()
            where LongScenario.IsIncluded || kind.Index % Databases.Length == database.Index
            select (database.Item, kind.Item),
        ];

    [Theory]
    [MemberData(nameof(Tables))]
    public async Task A_batch_has_the_result_of_its_records_in_order(string database, string tables)
    {
        var config = await CreateDatabaseAsync(database);
        await using var connection = await OpenAsync(config);
        foreach (var seed in TestSeeds.SlowRange(1))
        {
            var (single, batched) = ($"a{seed}_", $"b{seed}_");
            await RunAsync(connection, Definition(database, tables).Replace("@", single) + ";" + Definition(database, tables).Replace("@", batched));
            await using var model = await TestSink.StartAsync(config, [.. Upserts, $"table.name.format={single}${{topic}}"]);
            await using var sink = await TestSink.StartAsync(config, [.. Upserts, $"table.name.format={batched}${{topic}}"]);
            var random = new Random(seed);
            for (var round = 0; round < 4; round++)
            {
                List<SinkRecord> batch = [];
                for (var i = 0; i < 30; i++)
                {
                    var isInvalid = round == 3 && random.Next(8) == 0;
                    var record = RandomChange(model, random, tables, versions: round < 2 ? 3 : 4, isInvalid);
                    await model.PutRecordsAsync(record);

                    // A batch may accept a row whose conflict a later record resolves.
                    if (isInvalid || !model.Rejected.Exists(rejected => rejected.Offset == record.Offset))
                        batch.Add(record);
                }

                await sink.PutRecordsAsync(batch);
                var (expected, actual) = (await DumpAsync(single), await DumpAsync(batched));
                Assert.True(expected == actual, $"Seed {seed}, round {round}: expected\n{expected}\nbut found\n{actual}");
                Assert.True(round == 3 || sink.Rejected.Count == 0, $"Seed {seed}, round {round}: {sink.Rejected.FirstOrDefault()}");
            }
        }

        Task<string> DumpAsync(string prefix) =>
            RunAsync(
                connection,
                $"select {(tables == "collated" ? "lower(id)" : "id")}, v, x, y from {prefix}parent order by 1; select * from {prefix}child order by 1, 2"
            );
    }

    [Theory]
    [InlineData("postgresql", "plain")]
    [InlineData("postgresql", "collated")]
    [InlineData("postgresql", "unique")]
    [InlineData("postgresql", "cascade")]
    [InlineData("mysql", "plain")]
    [InlineData("mysql", "collated")]
    [InlineData("mysql", "unique")]
    [InlineData("mysql", "cascade")]
    [InlineData("postgresql", "trigger")]
    [InlineData("mysql", "trigger")]
    [InlineData("postgresql", "tree")]
    [InlineData("mysql", "tree")]
    public async Task Deletes_and_alternating_schemas_and_tables_share_requests(string database, string tables)
    {
        var config = await CreateTablesAsync(database, tables);
        await using var sink = await TestSink.StartAsync(config, Upserts);
        await sink.PutRecordsAsync(Changes(0, 10));

        Assert.InRange(await CountStatementsAsync(() => sink.PutRecordsAsync(Changes(10, 500))), 1, 20);
        Assert.Empty(sink.Rejected);

        // With a foreign key, only the children are deleted.
        List<SinkRecord> Changes(int first, int count) =>
            [
                .. from n in Enumerable.Range(first, count)
                from topic in (string[])["parent", "child"]
                where topic == "parent" || tables != "trigger"
                let deletes = n % 5 == 4 && (topic == "child" || tables != "cascade")
                select Change(sink, topic, KeyOf(topic, tables, deletes ? n - 3 : n), deletes ? null : Row(Versions[n % 2], n, 1)),
            ];
    }

    [Theory]
    [InlineData("postgresql")]
    [InlineData("mysql")]
    public async Task Inserts_with_alternating_schemas_share_a_statement_and_keep_their_order(string database)
    {
        var config = await CreateDatabaseAsync(database);
        await using var connection = await OpenAsync(config);
        await RunAsync(connection, $"create table t (id serial, {Values})");
        await using var sink = await TestSink.StartAsync(config);
        await sink.PutAsync(Row(Versions[0], 1, null));

        Assert.InRange(await CountStatementsAsync(() => sink.PutAsync(Enumerable.Range(2, 99).Select(n => Row(Versions[n % 3], n, 1)))), 1, 6);
        await sink.PutAsync(Row(Versions[0], 101, null), Row(Versions[2], 102, 1), Row(Versions[3], 103, null), Row(Versions[0], 104, null));

        Assert.Equal(string.Join(' ', Enumerable.Range(1, 104)), await RunAsync(connection, "select v from t order by id"));
        Assert.Equal("71|34", await RunAsync(connection, "select count(nullif(x, 1)), count(y) from t"));
    }

    [Theory]
    [InlineData(1, 450)]
    [InlineData(200, 70)]
    public async Task Rejected_rows_are_found_with_few_statements(int period, int maxStatements)
    {
        await using var sink = await TestSink.StartAsync(await CreateTablesAsync("postgresql", "plain"), Upserts);
        List<SinkRecord> records =
        [
            .. Enumerable.Range(0, 200).Select(n => Change(sink, "parent", n, Row(Versions[0], (n + 77) % period == 0 ? -1 : n, null))),
        ];

        Assert.InRange(await CountStatementsAsync(() => sink.PutRecordsAsync(records)), 1, maxStatements);
        Assert.Equal(200 / period, sink.Rejected.Count);
    }

    [Fact]
    public async Task Records_with_an_unknown_field_share_the_lookup_of_their_table()
    {
        var config = await CreateTablesAsync("postgresql", "plain");
        await using var sink = await TestSink.StartAsync(config, "table.name.format=parent", "errors.deadletterqueue.topic.name=dead");
        var records = Enumerable
            .Range(0, 100)
            .Select(n =>
                sink.Record(null) with
                {
                    Value = new Dictionary<object, object?> { ["id"] = (long)n, ["z"] = 1L },
                }
            );

        Assert.InRange(await CountStatementsAsync(() => sink.PutRecordsAsync([.. records])), 1, 30);
        Assert.Equal(100, sink.Rejected.Count);
    }

    [Theory]
    [InlineData("postgresql")]
    [InlineData("mysql")]
    [InlineData("sqlite")]
    public async Task A_trigger_that_is_added_later_sees_the_changes_in_order(string database)
    {
        var config = await CreateTablesAsync(database, "plain");
        await using var connection = await OpenAsync(config);
        await using var sink = await TestSink.StartAsync(config, Upserts);
        await sink.PutRecordsAsync(Put(0));
        await RunAsync(connection, Triggers(database).Replace("@", ""));

        await sink.PutRecordsAsync(Put(1), Change(sink, "parent", 0, null), Put(2));

        Assert.Equal("1", await RunAsync(connection, "select v from child"));

        SinkRecord Put(int id) => Change(sink, "parent", id, Row(Versions[0], id, null));
    }

    [Fact]
    public async Task A_trigger_that_MySQL_hides_from_the_user_sees_the_changes_in_order()
    {
        var database = await mySql.CreateDatabaseAsync();
        await database.QueryAsync(
            $"\ndelimiter //\n{Definition("mysql", "trigger").Replace("@", "")}//\nrevoke trigger on {database.Name}.* from {database.Name}"
        );
        await using var sink = await TestSink.StartAsync(database, Upserts);

        await sink.PutRecordsAsync(Put(0), Put(1), Change(sink, "parent", 0, null), Put(2));

        Assert.Equal(["2"], await database.QueryAsync("select v from child"));

        SinkRecord Put(int id) => Change(sink, "parent", id, Row(Versions[0], id, null));
    }

    [Theory]
    [InlineData("postgresql")]
    [InlineData("mysql")]
    public async Task Deletes_of_parents_between_rows_of_children_share_requests(string database)
    {
        var config = await CreateTablesAsync(database, "cascade");
        await using var connection = await OpenAsync(config);
        await using var sink = await TestSink.StartAsync(config, Upserts);
        await sink.PutRecordsAsync([.. Changes(0)]);

        Assert.InRange(await CountStatementsAsync(() => sink.PutRecordsAsync([.. Enumerable.Range(1, 100).SelectMany(Changes)])), 1, 15);
        Assert.Equal("100", await RunAsync(connection, "select id from child"));

        SinkRecord[] Changes(int n) =>
            [Change(sink, "parent", n, Row(Versions[0], n, null)), Change(sink, "child", n, Row(Versions[0], n, null)), Change(sink, "parent", n - 1, null)];
    }

    [Fact]
    public async Task MySQL_deletes_with_a_time_key_share_requests_and_reject_a_key_that_does_not_fit()
    {
        var database = await mySql.CreateDatabaseAsync("create table t (id time primary key, v int); insert into t values ('838:59:59', 0)");
        await using var sink = await TestSink.StartAsync(database, Upserts);
        await sink.PutRecordsAsync([.. Changes(0)]);

        Assert.InRange(await CountStatementsAsync(() => sink.PutRecordsAsync([.. Enumerable.Range(1, 100).SelectMany(Changes)])), 1, 15);
        await sink.PutRecordsAsync([.. Changes(101), Change(sink, "t", "900:00:00", null), .. Changes(102)]);

        Assert.Equal(["102:00:00", "838:59:59"], await database.QueryAsync("select id from t order by id"));
        Assert.Contains("key does not fit", Assert.Single(sink.Rejected).Reason, StringComparison.Ordinal);

        SinkRecord[] Changes(int n) => [Change(sink, "t", $"{n}:00:00", Row(Versions[0], n, null)), Change(sink, "t", $"{n - 1}:00:00", null)];
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static string Definition(string database, string tables) =>
        tables switch
        {
            "collated" => database switch
            {
                "postgresql" => "create collation @folded (provider = icu, locale = 'und-u-ks-level2', deterministic = false); "
                    + $"create table @parent (id text collate @folded primary key, {Values}); {Child})",
                "mysql" => $"create table @parent (id varchar(9) primary key, {Values}); {Child})",
                _ => $"create table @parent (id text collate nocase primary key, {Values}); {Child})",
            },
            "unique" => $"create table @parent (id int primary key, {Values}, unique (v)); {Child})",
            "cascade" => $"{Parent}; {Child}, foreign key (v) references @parent (id) on delete cascade)",
            "restrict" => $"{Parent}; {Child}, foreign key (v) references @parent (id))",
            "tree" => $"create table @parent (id int primary key, {Values}, foreign key (v) references @parent (id) on delete cascade); {Child})",
            "trigger" => $"{Parent}; create table @child (id int, {Values}); {Triggers(database)}",
            _ => $"{Parent}; {Child})",
        };

    // Logs each delete with the number of inserts before it.
    private static string Triggers(string database)
    {
        (string Event, string Action)[] triggers =
        [
            ("insert", "update @counter set n = n + 1"),
            ("delete", "insert into @child (id, v) select old.id, n from @counter"),
        ];
        var statements = triggers.Select(trigger =>
            (database, $"create trigger @on_{trigger.Event} after {trigger.Event} on @parent for each row") switch
            {
                ("postgresql", var create) =>
                    $"create function @on_{trigger.Event}() returns trigger language plpgsql as $$ begin {trigger.Action}; return null; end $$; "
                        + $"{create} execute function @on_{trigger.Event}()",
                (_, var create) => $"{create} begin {trigger.Action}; end",
            }
        );
        return $"create table @counter (n int); insert into @counter values (0); {string.Join(';', statements)}";
    }

    private static SinkRecord RandomChange(TestSink sink, Random random, string tables, int versions, bool isInvalid)
    {
        var topic = tables is "plain" or "cascade" or "restrict" && random.Next(2) == 0 ? "child" : "parent";
        var key = KeyOf(topic, tables, random.Next(8));
        if (key is string text && random.Next(3) == 0)
            key = text.ToUpperInvariant();
        var value =
            isInvalid ? Row(Versions[0], -1, null)
            : random.Next(4) == 0 ? null
            : Row(Versions[random.Next(versions)], random.Next(8), random.Next(3) == 0 ? null : random.Next(100));
        return Change(sink, topic, key, value);
    }

    private static object KeyOf(string topic, string tables, int id) => tables == "collated" && topic == "parent" ? $"k{id}" : id;

    private static SinkRecord Change(TestSink sink, string topic, object key, Struct? value) =>
        sink.Record(value, key is string ? Schema.String : Schema.Int32, key) with
        {
            Topic = topic,
        };

    private static Struct Row(Schema schema, int value, int? other)
    {
        var row = new Struct(schema);
        foreach (var field in schema.Fields)
            row.Put(
                field.Name,
                field.Name != "v" ? other
                    : field.Schema.Type == SchemaType.Int64 ? (object)(long)value
                    : value
            );
        return row;
    }

    // The drivers trace each command.
    private static async Task<int> CountStatementsAsync(Func<Task> put)
    {
        using var root = new Activity("put").Start();
        var count = 0;
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "Npgsql" or "MySqlConnector",
            Sample = (ref _) => Activity.Current?.TraceId == root.TraceId ? ActivitySamplingResult.PropagationData : ActivitySamplingResult.None,
            ActivityStarted = activity => count += activity.TraceId == root.TraceId ? 1 : 0,
        };
        ActivitySource.AddActivityListener(listener);
        await put();
        return count;
    }

    private static Task<DbConnection> OpenAsync(Dictionary<string, string> config) =>
        DialectCatalog.Create(ConnectionKeys.Define().Parse(config)).OpenAsync(TestContext.Current.CancellationToken);

    private static async Task<string> RunAsync(DbConnection connection, string statements)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = statements;
        await using var reader = await command.ExecuteReaderAsync(TestContext.Current.CancellationToken);
        List<string> rows = [];
        do
        {
            while (await reader.ReadAsync(TestContext.Current.CancellationToken))
                rows.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(reader.GetValue)));
        } while (await reader.NextResultAsync(TestContext.Current.CancellationToken));
        return string.Join(' ', rows);
    }

    private async Task<Dictionary<string, string>> CreateTablesAsync(string database, string tables)
    {
        var config = await CreateDatabaseAsync(database);
        await using var connection = await OpenAsync(config);
        await RunAsync(connection, Definition(database, tables).Replace("@", ""));
        return config;
    }

    private async Task<Dictionary<string, string>> CreateDatabaseAsync(string database)
    {
        if (database == "mysql")
            return (await mySql.CreateDatabaseAsync()).Config();
        if (database == "postgresql")
            return new() { ["connection.url"] = (await postgres.CreateDatabaseAsync()).Url, ["connection.user"] = "postgres" };
        var path = Path.Combine(_directory, "sink.db");
        await File.WriteAllBytesAsync(path, [], TestContext.Current.CancellationToken);
        return new() { ["connection.url"] = $"jdbc:sqlite:{path}" };
    }
}
