using System.Text;
using Barnabas.Connect.Cdc.MySql.Binlog;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>Rows that a transaction logs and then undoes get no events.</summary>
public sealed class RollbackTests(Servers servers)
{
    private const string Tables = "create table t (id int primary key, v longtext); create table plain (id int primary key) engine=MyISAM;";

    [Theory]
    [InlineData("mariadb", "create temporary table scratch{0} (n int)")]
    [InlineData("mariadb", "insert into plain values ({0})")]
    [InlineData("mysql", "create temporary table scratch{0} (n int)")]
    public async Task The_events_are_the_rows_that_remain(string server, string irreversible)
    {
        const string Large = "repeat('a', 9000000)";
        var database = await servers.CreateAsync(server, Tables);
        await using var capture = await TestCapture.StartAsync(database, "binlog.buffer.size=100");

        await database.QueryAsync(
            $"""
            begin; {Insert(1)} savepoint a; {Insert(2)} savepoint b; {Insert(3)} {Keep(101)} rollback to b; {Insert(4)} rollback to A; {Insert(5)} commit;
            begin; {Insert(6)} {Keep(102)} rollback;
            begin; savepoint early; {Insert(7)} {Keep(103)} rollback to early; {Insert(8)} commit;
            begin; {Insert(9, Large)} savepoint a; {Insert(10, Large)} {Keep(104)} rollback to a; {Insert(11)} commit;
            {Insert(12)}
            """
        );
        await capture.PollUntilAsync(() => Ids().Contains("12"));

        Assert.Equal(await database.QueryAsync("select id from t union select id from plain order by 1"), Ids().OrderBy(int.Parse));
        Assert.Null(capture.Warnings);

        static string Insert(int id, string value = "''") => $"insert into t values ({id}, {value});";

        string Keep(int id) => irreversible.Replace("{0}", $"{id}", StringComparison.Ordinal) + ";";

        IEnumerable<string> Ids() => capture.Events.Select(change => $"{((Struct)change.Get("after")!).Get("id")}");
    }

    [Theory]
    [InlineData("r;r;COMMIT", "")]
    [InlineData("r;r;ROLLBACK", "0 1")]
    [InlineData("r;crash", "0")]
    [InlineData("r;SAVEPOINT `a`;r;SAVEPOINT `a`;r;ROLLBACK TO \"A\";r;COMMIT", "2")]
    [InlineData("SAVEPOINT a;r;SAVEPOINT b;r;ROLLBACK TO b;r;ROLLBACK TO a;r;SAVEPOINT c;r;ROLLBACK TO c;COMMIT", "0 1 2 4")]
    [InlineData("r;ROLLBACK TO `unlogged`;r;COMMIT", "0")]
    public void A_rollback_undoes_the_rows_since_its_savepoint(string events, string undone)
    {
        var outcome = new TransactionOutcome();
        outcome.Reset();

        foreach (var text in events.Split(';'))
        {
            var type =
                text == "r" ? EventType.WriteRows
                : text == "crash" ? EventType.Rotate
                : EventType.Query;
            outcome.Add(new BinlogEvent(type, 0, 1, false, default, default, (byte[])[.. new byte[14], .. Encoding.UTF8.GetBytes(text)]));
        }

        Assert.True(outcome.HasEnded);
        Assert.Equal(undone, string.Join(' ', Enumerable.Range(0, (int)outcome.Rows).Where(index => outcome.IsUndone(index))));
    }
}
