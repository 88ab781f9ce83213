using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Whenever a table breaks, and however records are batched, the sink stores every valid record once and rejects exactly the invalid ones.</summary>
public sealed class JdbcBlameTests(PostgreSql server)
{
    private const string Tables = """
        drop table if exists t, part, audit;
        create table t(id int check (id >= 0), day int not null, words tsvector) partition by range(day);
        create table part partition of t for values from (0) to (9);
        create table audit(id int);
        create or replace function log() returns trigger language plpgsql as 'begin insert into audit(id) values (new.id); return new; end';
        create trigger log after insert on t for each row execute function log();
        """;

    private static readonly (string Break, string Repair)[] Faults =
    [
        ("alter table t detach partition part", "alter table t attach partition part for values from (0) to (9)"),
        ("alter table audit rename to gone", "alter table gone rename to audit"),
        ("alter table t rename to gone", "alter table gone rename to t"),
    ];

    // Null removes the field.
    private static readonly (string Field, object? Value)[] Defects = [("id", -1L), ("id", "text"), ("id", 3_000_000_000L), ("day", null), ("words", "a:x")];

    [Fact]
    public async Task A_constraint_violation_is_a_bad_record_even_if_a_default_causes_it()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await PostgreSql.ExecuteAsync(database, "create table t(id serial primary key, v int); insert into t select generate_series(1, 100), 0");
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false);
        var error = await Assert.ThrowsAsync<ConnectException>(() => sink.PutAsync("t", JdbcSink.Row(("v", Schema.Int32, 1))));
        Assert.Matches("offset=0.*23505.*t_pkey", error.Message);
    }

    [Fact]
    public async Task The_column_of_an_inferred_integer_holds_later_numbers()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        await using var sink = await JdbcSink.StartAsync(url, isTolerant: false, ("auto.create", "true"));
        var inferred = SchemaBuilder.Like(Schema.OptionalInt64).Parameter(InferredTypes.AnyNumberParameter, "true").Build();

        foreach (var (type, value) in ((Schema, object)[])[(inferred, 24L), (inferred, long.MaxValue), (Schema.OptionalFloat64, 24.5)])
        {
            var schema = SchemaBuilder.Struct().Field("v", type).Build();
            await sink.PutAsync([sink.Record("t", null) with { ValueSchema = schema, Value = new Struct(schema).Put("v", value) }]);
        }

        Assert.Equal("24 24.5 9223372036854775807", await PostgreSql.QueryAsync(database, "select string_agg(v::text, ' ' order by v) from t"));
    }

    [Fact]
    public async Task Only_invalid_records_are_rejected()
    {
        var (url, database) = await server.CreateDatabaseAsync();
        foreach (var seed in TestSeeds.SlowRange(25))
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"Seed {seed}");
            var (random, fault) = (new Random(seed), Faults[seed % Faults.Length]);
            await PostgreSql.ExecuteAsync(database, Tables);
            await using var sink = await JdbcSink.StartAsync(url, isTolerant: true, ("max.retries", "1000"));
            var (valid, invalid, isBroken, breaksAt) = (new List<long>(), new List<long>(), false, random.Next(6));
            for (var put = 0; put < 6 || isBroken; put++)
            {
                if (put == breaksAt)
                    await PostgreSql.ExecuteAsync(database, fault.Break);
                isBroken |= put == breaksAt;
                List<SinkRecord> records = [.. Enumerable.Range(0, random.Next(1, 5)).Select(_ => Next())];
                if (await Record.ExceptionAsync(() => sink.PutAsync(records)) is not { } error)
                    continue;
                Assert.True(isBroken && error is RetriableException, error.ToString());
                await PostgreSql.ExecuteAsync(database, fault.Repair);
                isBroken = false;
                await sink.PutAsync(records);
            }

            Assert.Equal(invalid, sink.Rejected.Select(record => record.Offset));
            Assert.Equal(string.Join(',', valid), await PostgreSql.QueryAsync(database, "select string_agg(id::text, ',' order by id) from t"));

            SinkRecord Next()
            {
                var record = sink.Record("t", null);
                var value = new Dictionary<object, object?>
                {
                    ["id"] = record.Offset,
                    ["day"] = 1L,
                    ["words"] = "a",
                };
                var isValid = record.Offset == 0 || random.Next(3) > 0;
                (isValid ? valid : invalid).Add(record.Offset);
                var (field, defect) = Defects[random.Next(Defects.Length)];
                if (!isValid && value.Remove(field) && defect is not null)
                    value[field] = defect;
                return record with { Value = value };
            }
        }
    }
}
