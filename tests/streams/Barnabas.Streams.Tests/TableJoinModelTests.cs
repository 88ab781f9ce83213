using System.Text;
using Barnabas.Streams.Running;

namespace Barnabas.Streams.Tests;

/// <summary>Compares random graphs of table joins with a computation on dictionaries, with random caches and commits.</summary>
public sealed class TableJoinModelTests
{
    [Fact]
    public void Joins_of_tables_match_the_reference_computation()
    {
        foreach (var seed in TestSeeds.Range(100))
        {
            var model = new Model<string>(seed);
            foreach (var topic in Model<string>.Topics)
                if (model.Random.Next(2) == 0)
                    model.AddInput(model.Builder.Table(topic, materialized: model.NewStore<string>()));
                else
                    model.AddInput(model.Builder.Stream<string, string>(topic).GroupByKey().Aggregate(() => "", Append, model.NewStore<string>()));
            model.Run();
        }
    }

    [Fact]
    public void Joins_of_windowed_tables_match_the_reference_computation()
    {
        var (size, grace) = (TimeSpan.FromSeconds(60), TimeSpan.FromSeconds(10));
        foreach (var seed in TestSeeds.Range(100, 147))
        {
            var model = new Model<Windowed<string>>(seed);
            var kind = model.Random.Next(3);
            foreach (var topic in Model<string>.Topics)
            {
                var (grouped, store) = (model.Builder.Stream<string, string>(topic).GroupByKey(), model.NewStore<string>());
                model.AddInput(
                    kind switch
                    {
                        0 => grouped.WindowedBy(TimeWindows.OfSizeAndGrace(size, grace)).Aggregate(() => "", Append, store),
                        1 => grouped.WindowedBy(SlidingWindows.OfTimeDifferenceAndGrace(size, grace)).Aggregate(() => "", Append, store),
                        _ => grouped.WindowedBy(SessionWindows.OfInactivityGapAndGrace(grace, grace)).Aggregate(() => "", Append, Append, store),
                    }
                );
            }
            model.Run();
        }
    }

    private static string Append(string key, string value, string all) => all + value;

    private sealed class Model<TKey>(int seed)
        where TKey : notnull
    {
        private readonly List<(KTable<TKey, string> Table, Func<Dictionary<TKey, string>> Expected)> _tables = [];
        private readonly List<Action> _checks = [];
        private readonly Queue<OutputRecord> _inFlight = [];
        private int _stores;

        public static string[] Topics { get; } = ["a", "b"];

        public Random Random { get; } = new(seed);

        public StreamsBuilder Builder { get; } = new();

        public Materialized<TStoreKey, string> NewStore<TStoreKey>() => new() { Name = $"store{_stores++}", IsCached = Random.Next(2) == 0 };

        /// <summary>Adds a table whose emitted rows are the input of the reference computation.</summary>
        public void AddInput(KTable<TKey, string> table)
        {
            var emitted = Observe(table);
            _tables.Add((table, () => emitted));
        }

        public void Run()
        {
            for (var steps = Random.Next(1, 6); steps > 0; steps--)
                AddOperator();
            AddJoin();
            var topology = Builder.Build();
            StreamTask task = null!;
            using var owned = task = new(topology, topology.Whole(), 0, new() { ApplicationId = "test", BootstrapServers = [] }, Send, () => 0);
            task.Begin();
            // Each topic has its own clock, so one can be several windows behind the other.
            var clocks = new long[Topics.Length];
            for (var record = 0; record < 60; record++)
            {
                var topic = Random.Next(Topics.Length);
                var time = Math.Max(0, (clocks[topic] += 5_000 * Random.Next(Random.Next(8) == 0 ? 40 : 4)) - 5_000 * Random.Next(3));
                var value = Random.Next(5) == 0 ? null : Encoding.UTF8.GetBytes($"{Random.Next(10)}");
                task.Process(new(Topics[topic], 0, record, Encoding.UTF8.GetBytes($"k{Random.Next(2)}"), value, time, []));
                if (Random.Next(10) > 0)
                    continue;
                task.Flush();
                while (_inFlight.TryDequeue(out var sent))
                    task.Process(new(sent.Topic, 0, 0, sent.Key, sent.Value, sent.Timestamp ?? 0, sent.Headers));
                task.Flush();
                _checks.ForEach(check => check());
            }

            void Send(in OutputRecord record)
            {
                if (task.Reads(record.Topic))
                    _inFlight.Enqueue(record.Copied());
            }
        }

        private static long Weigh(string value) => value.Aggregate(1L, (hash, one) => (31 * hash + one) % 1_000_003);

        private static Dictionary<TKey, string> Observe(KTable<TKey, string> table)
        {
            var rows = new Dictionary<TKey, string>();
            table
                .ToStream()
                .ForEach(
                    (key, value) =>
                    {
                        if (value is null)
                            rows.Remove(key);
                        else
                            rows[key] = value;
                    }
                );
            return rows;
        }

        private Materialized<TKey, string>? MaybeStore() => Random.Next(3) == 0 ? NewStore<TKey>() : null;

        private void AddOperator()
        {
            var (table, expected) = _tables[Random.Next(_tables.Count)];
            switch (Random.Next(5))
            {
                case 0:
                    _tables.Add(
                        (table.MapValues(value => value + "m", null, MaybeStore()), () => expected().ToDictionary(row => row.Key, row => row.Value + "m"))
                    );
                    break;
                case 1:
                    _tables.Add(
                        (table.Filter((_, value) => Weigh(value) % 3 > 0, null, MaybeStore()), () =>
                            expected().Where(row => Weigh(row.Value) % 3 > 0).ToDictionary()
                        )
                    );
                    break;
                case 2:
                    AddInput(table.Suppress(Suppressed.UntilTimeLimit(TimeSpan.FromSeconds(Random.Next(200)), BufferConfig.Unbounded)));
                    break;
                default:
                    AddJoin();
                    break;
            }
        }

        private void AddJoin()
        {
            var (left, right, kind) = (_tables[Random.Next(_tables.Count)], _tables[^Random.Next(1, 3)], Random.Next(3));
            var joined = kind switch
            {
                0 => left.Table.Join(right.Table, Combine, null, MaybeStore()),
                1 => left.Table.LeftJoin(right.Table, Combine, null, MaybeStore()),
                _ => left.Table.OuterJoin(right.Table, Combine, null, MaybeStore()),
            };
            _tables.Add((joined, Expected));
            var actual = Observe(joined);
            _checks.Add(() => AssertEqual(Format(Expected()), Format(actual)));
            if (Random.Next(2) == 0)
                return;
            // The sum is correct only if each change has the old value that was emitted before.
            var sum = 0L;
            joined
                .GroupBy((_, value) => ("all", Weigh(value)))
                .Aggregate(() => 0L, (_, x, all) => all + x, (_, x, all) => all - x)
                .ToStream()
                .ForEach((_, all) => sum = all);
            _checks.Add(() => AssertEqual($"{Expected().Values.Sum(Weigh)}", $"{sum}"));

            Dictionary<TKey, string> Expected()
            {
                var (lefts, rights) = (left.Expected(), right.Expected());
                var keys = kind switch
                {
                    0 => lefts.Keys.Intersect(rights.Keys),
                    1 => lefts.Keys,
                    _ => lefts.Keys.Union(rights.Keys),
                };
                return keys.ToDictionary(key => key, key => Combine(lefts.GetValueOrDefault(key), rights.GetValueOrDefault(key)));
            }

            static string Combine(string? one, string? other) => $"({one ?? "-"},{other ?? "-"})";

            static string Format(Dictionary<TKey, string> rows) => string.Join(' ', rows.Select(row => $"{row.Key}={row.Value}").Order(StringComparer.Ordinal));
        }

        private void AssertEqual(string expected, string actual)
        {
            if (expected != actual)
                Assert.Fail($"BARNABAS_SEED={seed}\nExpected: {expected}\nActual:   {actual}\n{Builder.Build().Describe()}");
        }
    }
}
