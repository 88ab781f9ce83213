using Barnabas.Connect.Cdc.Events;
using Barnabas.Connect.Cdc.MySql;
using Barnabas.Connect.Cdc.MySql.Definitions;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>Checks the tracked definitions against a model server, with random lag, restarts and statements that race with catalog reads.</summary>
public sealed class DefinitionTrackerTests
{
    private static readonly string[] TableNames = ["a", "b", "c", "_x", "_y"];

    [Fact]
    public async Task Rows_among_random_statements_get_their_own_columns_or_stop_the_task()
    {
        foreach (var seed in TestSeeds.SlowRange(400, 6944))
        {
            var run = new Run(seed);
            run.Server.HasUnknownClauses = true;
            run.Server.Create("a");
            run.Server.Create("b");
            await run.RunAsync(RandomSteps(run), racesFromStart: true, losesDefinitions: true);

            // The catalog describes the rows after the last statement.
            foreach (var index in run.Unresolved)
                Assert.True(run.Server.Log.Skip(index).Any(later => later.Statement is not null), $"seed {seed}: row {index} is after all statements");
        }
    }

    [Fact]
    public async Task Known_statements_on_read_tables_never_stop_the_task()
    {
        foreach (var seed in TestSeeds.SlowRange(400))
        {
            var run = new Run(seed, readsAll: true);
            run.Server.Create("a");

            await run.RunAsync(RandomSteps(run), racesFromStart: false, losesDefinitions: false);

            Assert.True(run.Unresolved.Count == 0, $"seed {seed}: stopped at {run.Unresolved.FirstOrDefault()}");
        }
    }

    [Fact]
    public async Task Ordinary_work_never_stops_the_task()
    {
        foreach (var seed in TestSeeds.Range(200))
        {
            var run = new Run(seed);
            var workloads = Enumerable.Range(0, 4).Select(index => OrdinarySteps(run, $"t{index}").GetEnumerator()).ToList();
            workloads.ForEach(workload => workload.MoveNext());

            await run.RunAsync(Interleave(run.Random, workloads), racesFromStart: false, losesDefinitions: false);

            Assert.True(run.Unresolved.Count == 0, $"seed {seed}: stopped at {run.Unresolved.FirstOrDefault()}");
        }
    }

    [Fact]
    public async Task A_backlog_of_statements_needs_linear_work()
    {
        const int Rounds = 500;
        var run = new Run(seed: 1);
        run.Server.Create("t");
        await run.InitializeAsync();
        for (var round = 0; round < Rounds; round++)
        {
            run.Server.Create($"t{round}");
            run.Server.Insert($"t{round}");
            run.Server.Copy("copy", "t");
            run.Server.Rename(("t", "old"), ("copy", "t"));
            run.Server.Drop("old");
            run.Server.Create("scratch");
            run.Server.Insert("scratch");
            run.Server.Drop("scratch");
        }

        await run.RestartAsync(losesDefinitions: false);
        await run.ReadAsync(int.MaxValue);

        Assert.Empty(run.Unresolved);
        Assert.InRange(run.Server.ScannedEvents, 1, run.Server.Log.Count);
        Assert.InRange(run.Server.CatalogReads, 1, 3 * Rounds);
    }

    [Fact]
    public void Stored_definitions_are_deduplicated_limited_and_bound_to_their_position()
    {
        var random = new Random(1);
        var shared = TableOf("id");
        var offset = Save(10_000, _ => shared);

        Assert.InRange(((string)offset[StoredDefinitions.Key]!).Length, 1, 40_000);
        Assert.Equal(10_000, Load(offset)!.Tables.Entries.Count());
        Assert.Null(Load(new(offset) { ["pos"] = 5L }));
        Assert.DoesNotContain(StoredDefinitions.Key, Save(5000, _ => TableOf(random.GetHexString(128))).Keys);

        static KnownTable TableOf(string column) => new(new MySqlTable(new("d", "t"), [new(column, "int", true)], []));
    }

    [Fact]
    public void The_definitions_in_an_offset_of_version_0_2_0_are_loaded()
    {
        Dictionary<string, object?> offset = new()
        {
            ["file"] = "binlog.000001",
            ["pos"] = 915L,
            ["gtids"] = "0-3306-3",
            ["table_definitions"] =
                "G4IAAETBOZN2O4ISQM4OCLsTXUxCSwIWtuEMYF24SbrZbDYbSpKCmqBGSC8udwCFUrhJygCkEJ4JRXhmUdHiQ7HiKlpWpf2P9Dc7AJItO9Y8L2stN1wtxwL3qRZJblp5AQ==",
            ["table_definitions_position"] = 1167360009L,
        };

        var tables = Load(offset)!.Tables;

        var orders = tables[new("shop", "orders")]!.Definition!;
        Assert.Equal(
            ["id int  ", "e enum x,y y", "v varchar  "],
            orders.Columns.Select(c => $"{c.Name} {c.DataType} {string.Join(',', c.Labels)} {c.Default}")
        );
        Assert.Equal(["id", "a"], orders.Key.Concat(tables[new("shop", "k")]!.Definition!.Key));
    }

    [Fact]
    public void Corrupt_stored_definitions_are_loaded_or_rejected_without_another_exception()
    {
        var table = new KnownTable(
            new MySqlTable(
                new("d", "t"),
                [
                    new("e", "enum", true)
                    {
                        Labels = ["x"],
                        Charset = "latin1",
                        Default = "x",
                    },
                ],
                []
            ).WithIndexes([new("e", ["e"], IsUnique: true)])
        );
        var offset = Save(2, _ => table);
        var plain = new byte[1000];
        System.IO.Compression.BrotliDecoder.TryDecompress(Convert.FromBase64String((string)offset[StoredDefinitions.Key]!), plain, out var length);
        foreach (var seed in TestSeeds.Range(1000))
        {
            var (random, bytes, compressed) = (new Random(seed), plain[..length], new byte[1000]);
            bytes[random.Next(length)] = (byte)random.Next(256);
            System.IO.Compression.BrotliEncoder.TryCompress(bytes, compressed, out var size, quality: 1, window: 10);
            compressed[random.Next(size)] ^= (byte)(random.Next(4) == 0 ? random.Next(256) : 0);
            offset[StoredDefinitions.Key] = Convert.ToBase64String(compressed, 0, size);

            var error = Record.Exception(() => Load(offset));

            Assert.True(error is null or InvalidDataException, $"seed {seed}: {error}");
        }
    }

    private static Dictionary<string, object?> Save(int count, Func<int, KnownTable> create)
    {
        var tables = Enumerable.Range(0, count).Aggregate(KnownTables.None(StringComparer.Ordinal), (all, i) => all.With(new("d", $"t{i}"), create(i)));
        Dictionary<string, object?> offset = new() { ["file"] = "binlog.1", ["pos"] = 4L };
        new StoredDefinitions("", _ => true).Save(tables, offset);
        return offset;
    }

    private static KnownTables? Load(Dictionary<string, object?> offset) => new StoredDefinitions("", _ => true).Load(new(offset), StringComparer.Ordinal);

    private static IEnumerable<bool> Interleave(Random random, List<IEnumerator<bool>> workloads)
    {
        while (workloads.Count > 0)
        {
            if (random.Next(workloads.Count) is var index && !workloads[index].MoveNext())
                workloads.RemoveAt(index);
            yield return true;
        }
    }

    private static IEnumerable<bool> RandomSteps(Run run)
    {
        var (server, random) = (run.Server, run.Random);
        for (var step = 0; step < 40; step++)
        {
            var (name, other) = (TableNames[random.Next(TableNames.Length)], TableNames[random.Next(TableNames.Length)]);
            var (exists, otherExists) = (server.Tables.ContainsKey(name), server.Tables.ContainsKey(other));
            Action action = random.Next(12) switch
            {
                0 => () => server.Create(name, isConditional: exists || random.Next(2) == 0),
                1 when otherExists && name != other => () => server.Copy(name, other, isConditional: exists || random.Next(3) == 0),
                2 => random.Next(10) == 0 ? server.DropDatabase : () => server.Drop(name),
                _ when !exists => () => server.Create(name),
                3 when !otherExists => () => server.Rename((name, other)),
                3 when name != other => () => server.Rename((name, "swap"), (other, name), ("swap", other)),
                4 or 5 or 6 => () => server.Alter(name),
                _ => () => server.Insert(name),
            };
            action();
            yield return true;
        }
    }

    // The first step creates the table.
    private static IEnumerable<bool> OrdinarySteps(Run run, string table)
    {
        var (server, copy, old, scratch) = (run.Server, $"_{table}_new", $"_{table}_old", $"_{table}_log");
        Action[] online =
        [
            () => server.Drop(copy),
            () => server.Copy(copy, table),
            () => server.AddColumn(copy),
            () => server.Insert(copy),
            () => server.Rename((table, old), (copy, table)),
            () => server.Drop(old),
        ];
        Action[] shortLived = [() => server.Create(scratch, run.Random.Next(2) == 0), () => server.Insert(scratch), () => server.Drop(scratch)];
        Action[][] scenarios =
        [
            [() => server.Alter(table)],
            [() => server.Create(table, isConditional: true), () => server.Drop(table)],
            [() => server.AddColumn(table), () => server.AddColumn(table), () => server.AddColumn(table)],
            [() => server.AddColumn(table), () => server.RequireNewColumn(table), () => server.RequireNewColumn(table)],
            [.. online, .. online],
            // gh-ost has a changelog table, and blocks the cut-over with an empty table.
            [.. shortLived[..2], .. online[..2], () => server.Alter(copy), online[3], () => server.Create(old), online[5], .. online[4..], .. shortLived[1..]],
            [() => server.Create(copy), .. online[3..]],
            [.. shortLived, .. shortLived, () => server.Copy(scratch, table), () => server.Insert(scratch), shortLived[2]],
        ];
        server.Create(table);
        yield return true;
        foreach (var action in scenarios[run.Random.Next(scenarios.Length)])
        {
            server.Insert(table);
            yield return true;
            action();
            yield return true;
        }
        if (server.Tables.ContainsKey(table))
            server.Insert(table);
    }

    /// <summary>A connector that reads a model server. It continues after a row that would stop it.</summary>
    private sealed class Run
    {
        private readonly int _seed;
        private readonly bool _hasMetadata;
        private readonly bool _readsAll;
        private readonly StoredDefinitions _stored = new("", _ => true);
        private Dictionary<string, object?> _offset = [];
        private int _position;

        public Run(int seed, bool readsAll = false)
        {
            (_seed, Random, _hasMetadata, _readsAll) = (seed, new Random(seed), seed % 2 == 0, readsAll || seed % 4 < 2);
            Server = new(Random);
            Tracker = new(Server, new(IsRead, _ => true));
        }

        public Random Random { get; }

        public ModelMySqlServer Server { get; }

        public DefinitionTracker Tracker { get; private set; }

        public List<int> Unresolved { get; } = [];

        public async Task RunAsync(IEnumerable<bool> workload, bool racesFromStart, bool losesDefinitions)
        {
            using var steps = workload.GetEnumerator();
            var (raceOdds, speed) = (Random.Next(1, 8), Random.Next(5));
            Server.Race = racesFromStart ? Race : Server.Race;
            await InitializeAsync();
            Server.Race = Race;
            await RestartAsync(losesDefinitions: false);
            while (steps.MoveNext())
            {
                await ReadAsync(Random.Next(speed + 1));
                if (Random.Next(3) == 0)
                    Commit();
                if (Random.Next(15) == 0)
                    await RestartAsync(losesDefinitions && Random.Next(4) == 0);
            }
            await ReadAsync(int.MaxValue);

            void Race() => _ = Random.Next(raceOdds) == 0 && steps.MoveNext();
        }

        public async Task InitializeAsync()
        {
            var read = await Tracker.ReadAllAsync(default);
            var position = await Server.ReadEndAsync(default);
            await Tracker.InitializeAsync(read, position, default);
            _position = (int)position.Offset;
            Commit();
        }

        public async Task RestartAsync(bool losesDefinitions)
        {
            (Tracker, _position) = (new(Server, new(IsRead, _ => true)), (int)_offset["pos"]!);
            if (!losesDefinitions)
                Tracker.Restore(_stored.Load(new(_offset), Server.Names)!);
            await Tracker.StartAsync(() => Task.FromResult(ModelMySqlServer.At(_position)), logsNames: false, default);
        }

        public async Task ReadAsync(int count)
        {
            for (; count > 0 && _position < Server.Log.Count; count--)
            {
                var (read, start, end) = (Server.Log[_position], ModelMySqlServer.At(_position), ModelMySqlServer.At(_position + 1));
                if (read.Statement is { } statement)
                {
                    Tracker.Apply(statement, start, end);
                    await Tracker.EstablishAsync(statement, end, default);
                }
                else if (IsRead(read.Row!.Name))
                {
                    await ReadRowAsync(read.Row);
                }
                Tracker.Complete(end);
                _position++;
            }
        }

        private static string Describe(MySqlTable table) =>
            string.Join(
                ' ',
                table.Columns.Select(column => $"{column.Name}:{column.TypeName}:{column.Charset}:{string.Join(',', column.Labels)}").Concat(table.Key)
            );

        private bool IsRead(TableName name) => _readsAll || name.Name[0] != '_';

        private void Commit() => _stored.Save(Tracker.Committed, _offset = new() { ["pos"] = _position });

        private async Task ReadRowAsync(MySqlTable row)
        {
            var (map, resolution) = (ModelMySqlServer.MapOf(row, _hasMetadata), new ColumnResolution(ModelMySqlServer.Dialect(isMariaDb: !_hasMetadata)));
            if (await Tracker.ResolveAsync(row.Name, map, ModelMySqlServer.At(_position + 1), resolution, default) is not { } table)
            {
                Unresolved.Add(_position);
                return;
            }
            Assert.True(Describe(row) == Describe(table), $"seed {_seed}, row {_position}: {Describe(table)} instead of {Describe(row)}");
            Assert.True(
                table.Columns.Zip(row.Columns).All(pair => (pair.First.Default ?? pair.Second.Default) == pair.Second.Default),
                $"seed {_seed}: a wrong default"
            );
        }
    }
}
