using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Jdbc.Tests;

/// <summary>A batch has the same result as its records written one at a time.</summary>
public sealed class WriteOrderTests(MySqlServer server)
{
    [Theory]
    [InlineData("upsert", "(1, 'a')")]
    [InlineData("update", "(1, 'a'), (2, 'z')")]
    public async Task A_unique_value_can_move_to_another_key_within_a_batch(string mode, string rows)
    {
        var database = await server.CreateDatabaseAsync($"create table t (id int primary key, e varchar(9) unique); insert into t values {rows}");
        await using var sink = await TestSink.StartAsync(database, $"insert.mode={mode}", "pk.mode=record_value", "pk.fields=id");
        await sink.PutAsync(Row(1, "b"), Row(2, "a"), Row(1, "c"));
        Assert.Equal(["1|c", "2|a"], await database.QueryAsync("select * from t order by id"));
        Assert.Empty(sink.Rejected);

        static Struct Row(int id, string value) => TestSink.Row(("id", Schema.Int32, id), ("e", Schema.String, value));
    }

    [Fact]
    public async Task A_cascading_delete_does_not_remove_a_later_row_of_another_table()
    {
        var database = await server.CreateDatabaseAsync(
            """
            create table parent (id int primary key, n int); insert into parent values (1, 1);
            create table child (id int primary key, n int, foreign key (n) references parent (id) on delete cascade)
            """
        );
        await using var sink = await TestSink.StartAsync(database, "insert.mode=upsert", "pk.mode=record_key", "pk.fields=id", "delete.enabled=true");
        var row = TestSink.Row(("n", Schema.Int32, 1));
        await sink.PutRecordsAsync(Record("child", 1, row), Record("parent", 1, null), Record("parent", 1, row), Record("child", 2, row));
        Assert.Equal(["2"], await database.QueryAsync("select id from child"));

        SinkRecord Record(string topic, int id, Struct? value) => sink.Record(value, Schema.Int32, id) with { Topic = topic };
    }

    [Fact]
    public async Task A_cascading_delete_does_not_remove_a_row_that_an_earlier_record_moved()
    {
        var database = await server.CreateDatabaseAsync(
            """
            create table parent (id int primary key); insert into parent values (0), (1), (2);
            create table child (id int primary key, n int, note text, foreign key (n) references parent (id) on delete cascade);
            insert into child values (7, 1, 'kept')
            """
        );
        await using var sink = await TestSink.StartAsync(
            database,
            "insert.mode=upsert",
            "pk.mode=record_key",
            "pk.fields=id",
            "delete.enabled=true",
            "table.name.format=`${topic}`"
        );
        await sink.PutRecordsAsync(Record("parent", 0, null), Record("child", 7, TestSink.Row(("n", Schema.Int32, 2))), Record("parent", 1, null));
        Assert.Equal(["7|2|kept"], await database.QueryAsync("select * from child"));

        SinkRecord Record(string topic, int id, Struct? value) => sink.Record(value, Schema.Int32, id) with { Topic = topic };
    }
}
