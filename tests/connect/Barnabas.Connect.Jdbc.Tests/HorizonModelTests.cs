using Barnabas.Connect.Data;
using Barnabas.Connect.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Jdbc.Tests;

/// <summary>Interleaves the transactions of several writers with polls and restarts. Every committed row must arrive exactly once.</summary>
public sealed class HorizonModelTests(PostgreSql postgreSql, MySqlServer mySql)
{
    private const int Steps = 60;

    private const string PostgreSqlTables = """
        create table t (id serial primary key, n int not null, at timestamptz not null default now());
        create table p (id serial, n int not null, at timestamptz not null default now()) partition by hash (id);
        create table p0 partition of p for values with (modulus 2, remainder 0); create table p1 partition of p for values with (modulus 2, remainder 1);
        create view v as select * from t
        """;

    private const string MySqlTables = """
        create table t (id int auto_increment primary key, n int not null, at timestamp not null default current_timestamp);
        create table p (id int auto_increment primary key, n int not null, at datetime not null default current_timestamp) partition by hash (id) partitions 2;
        create view v as select * from t
        """;

    private static readonly string[] Modes = ["incrementing", "timestamp", "timestamp+incrementing"];
    private static readonly string[] Sources = ["t", "p", "v", "query"];

    // Four consecutive seeds read each kind of source in each mode. A run without the long scenarios reads each kind in one mode.
    public static TheoryData<bool, string, int> Cases =>
        [
            .. from isPostgreSql in (bool[])[true, false]
            from mode in Modes
            from seed in TestSeeds.Range(4)
            where LongScenario.IsIncluded || mode == Modes[seed % Modes.Length]
            select (isPostgreSql, mode, seed),
        ];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Every_committed_row_arrives_once_while_writers_overlap(bool isPostgreSql, string mode, int seed)
    {
        var (random, name) = (new Random(seed), Sources[seed % Sources.Length]);
        var database = isPostgreSql ? await PolledDatabase.CreateAsync(postgreSql, PostgreSqlTables) : await PolledDatabase.CreateAsync(mySql, MySqlTables);
        string[] selection = name == "query" ? ["tables=", "query=select a.n, a.id, a.at from t a"] : [$"tables={name}", "validate.non.null=false"];
        var config = database.Config(mode, ["timestamp.delay.interval.ms=0", "poll.interval.ms=0", "batch.max.rows=3", .. selection]);
        await using var first = await database.OpenAsync("begin");
        await using var second = await database.OpenAsync("begin");
        await using var third = await database.OpenAsync("begin");
        (PolledDatabase.Session Session, List<int> Rows)[] writers = [(first, []), (second, []), (third, [])];
        var (committed, read, next) = (new List<int>(), new List<int>(), 0);
        IReadOnlyDictionary<string, object?>? offset = null;
        var source = await TestSource.ResumeAsync(config, offset);
        try
        {
            for (var step = 0; step < Steps; step++)
            {
                var writer = random.Next(writers.Length);
                await (
                    random.Next(20) switch
                    {
                        < 8 => WriteAsync(writer),
                        < 14 => EndAsync(writer, commits: true),
                        14 => EndAsync(writer, commits: false),
                        15 => RestartAsync(),
                        _ => PollAsync(),
                    }
                );
            }

            // Some transaction has an uncommitted row at every poll from now on.
            for (var writer = 0; writer < writers.Length; writer++)
                await EndAsync(writer, commits: true);
            var expected = committed.ToList();
            for (var round = 0; expected.Except(read).Any(); round++)
            {
                Assert.True(round < 4 * Steps, $"Seed {seed}: the rows {string.Join(',', expected.Except(read))} did not arrive.");
                await EndAsync(round % writers.Length, commits: true);
                await WriteAsync(round % writers.Length);
                await PollAsync();
            }

            Assert.True(read.Distinct().Count() == read.Count && !read.Except(committed).Any(), $"Seed {seed}: read {string.Join(',', read)}.");
        }
        finally
        {
            await source.DisposeAsync();
        }

        // MySQL's rows get a simulated time, because a source waits for the end of the current second.
        async Task WriteAsync(int writer)
        {
            var clock = isPostgreSql ? "" : $"set timestamp = {1_700_000_000 + next};";
            await writers[writer].Session.RunAsync($"{clock} insert into {(name == "p" ? "p" : "t")} (n) values ({next}), ({next + 1})");
            writers[writer].Rows.AddRange(next++, next++);
        }

        async Task EndAsync(int writer, bool commits)
        {
            await writers[writer].Session.RunAsync(commits ? "commit; begin" : "rollback; begin");
            committed.AddRange(commits ? writers[writer].Rows : []);
            writers[writer].Rows.Clear();
        }

        async Task PollAsync()
        {
            await source.PollAsync();
            read.AddRange(source.Records.Select(record => (int)((Struct)record.Value!).Get("n")!));
            offset = source.Records.LastOrDefault()?.SourceOffset!.ToDictionary() ?? offset;
            source.Records.Clear();
        }

        async Task RestartAsync()
        {
            await source.DisposeAsync();
            source = await TestSource.ResumeAsync(config, offset);
        }
    }
}
