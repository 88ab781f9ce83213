using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Streams.Processing;
using Barnabas.Streams.State;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>
/// Test programs in a small language with one step per line. This class runs them with Barnabas, and StreamsTwin.java with Kafka Streams. Both print the
/// topology and every output record, including those of changelogs and other internal topics.
/// </summary>
internal static class Programs
{
    private static readonly string[] Steps =
    [
        "filter",
        "filternot",
        "mapvalues",
        "selectkey",
        "map",
        "flatmapvalues",
        "peek",
        "merge",
        "split",
        "repartition",
        "count",
        "countby",
        "reduce",
        "aggregate",
        "totable",
        "tablefilter",
        "tablemap",
        "tostream",
        "join",
        "leftjoin",
        "window",
        "windowreduce",
        "session",
        "sessionreduce",
        "tablejoin",
        "tableleftjoin",
        "tableouterjoin",
        "tablecount",
        "tablereduce",
        "tableaggregate",
        "storedfilter",
        "storedmap",
        "joinstream",
        "leftjoinstream",
        "outerjoinstream",
        "sliding",
        "slidingreduce",
        "closedwindow",
        "closedsliding",
        "closedsession",
        "cogroup",
        "cogroupwindow",
        "cogroupsliding",
        "cogroupsession",
        "tablesuppress",
        "finalwindow",
        "finalsession",
        "globaljoin",
        "globalleftjoin",
        "foreignjoin",
        "foreignleftjoin",
        "processvalues",
        "punctuate",
        "globalread",
        "tabletransform",
        "storedtransform",
        "unlimited",
        "uncachedcount",
        "keystore",
        "timedkeystore",
        "windowstore",
        "timedwindowstore",
        "sessionstore",
        "keyedjoin",
        "keyedleftjoin",
        "keyedglobaljoin",
        "keyedouterjoin",
        "foreignkeyedjoin",
        "cachedkeystore",
        "cachedtimedkeystore",
        "cachedwindowstore",
        "cachedtimedwindowstore",
        "versionedtotable",
        "versionedcount",
        "versionedfilter",
        "versionedmap",
        "versionedtransform",
        "versionedjoin",
        "gracejoin",
        "graceleftjoin",
        "processversions",
    ];

    private static readonly string[] Optimizations =
    [
        "all",
        "none",
        "reuse.ktable.source.topics",
        "merge.repartition.topics",
        "single.store.self.join",
        "merge.repartition.topics,single.store.self.join",
    ];

    // The history retention of versioned tables, and the grace period of stream-table joins.
    private static readonly TimeSpan History = TimeSpan.FromMilliseconds(80);

    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(40);

    private static readonly TimeWindows Hops = TimeWindows
        .OfSizeAndGrace(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(40))
        .AdvanceBy(TimeSpan.FromMilliseconds(30));

    private static readonly SlidingWindows Sliding = SlidingWindows.OfTimeDifferenceAndGrace(TimeSpan.FromMilliseconds(40), TimeSpan.FromMilliseconds(30));

    private static readonly SessionWindows Sessions = SessionWindows.OfInactivityGapAndGrace(TimeSpan.FromMilliseconds(30), TimeSpan.FromMilliseconds(20));

    private static readonly JoinWindows Near = JoinWindows.OfTimeDifferenceAndGrace(TimeSpan.FromMilliseconds(25), TimeSpan.FromMilliseconds(10)) with
    {
        Before = TimeSpan.FromMilliseconds(10),
    };

    private static readonly string[] Inputs = ["in0", "in1", "in2", "in3", "in4", "pin"];

    private static readonly string[] Words = ["", "tea", "coffee", "zebra", "rice", "a b", "kimchi", "zoo"];

    /// <summary>Generates a valid program and its input, including late, equal and missing timestamps, null keys and tombstones.</summary>
    public static IReadOnlyList<string> Random(Random random, int steps = 8, int records = 30)
    {
        var program = new List<string>
        {
            "stream s0 in0",
            "timedstream s1 in1",
            random.Next(2) == 0 ? "table t0 in2" : "versionedtable t0 in2",
            "global in3",
            "globalstore in4",
            "pattern s2 [pq]in",
        };
        var (streams, tables, versioned) = (new List<string> { "s0", "s1", "s2" }, new List<string> { "t0" }, new List<string>());
        if (program[2].StartsWith("versioned", StringComparison.Ordinal))
            versioned.Add("t0");
        var optimization = random.Next(2) == 0 ? Optimizations[random.Next(Optimizations.Length)] : null;
        for (var step = 0; step < steps; step++)
        {
            var (kind, stream, other, table) = (
                Steps[random.Next(Steps.Length)],
                streams[random.Next(streams.Count)],
                streams[random.Next(streams.Count)],
                tables[random.Next(tables.Count)]
            );
            // Java does not define the order of punctuators that are due at the same time.
            if (kind == "punctuate" && program.Exists(line => line.StartsWith(kind, StringComparison.Ordinal)))
                kind = "peek";
            // Neither library supports suppressing a versioned table, or a join grace period for an unversioned one.
            if (kind == "tablesuppress" && versioned.Contains(table))
                kind = "tablefilter";
            if (kind.StartsWith("grace", StringComparison.Ordinal))
            {
                if (versioned.Count == 0)
                    kind = "join";
                else
                    table = versioned[random.Next(versioned.Count)];
            }
            // With several merges, Java merges repartition topics in a hash order that differs between runs.
            if (kind == "merge" && optimization is not null && program.Exists(line => line.StartsWith("merge ", StringComparison.Ordinal)))
                kind = "selectkey";
            var name = (IsTable(kind) ? "t" : "s") + (step + 3).ToString(CultureInfo.InvariantCulture);
            program.Add(
                kind switch
                {
                    "merge"
                    or "keyedouterjoin"
                    or "joinstream"
                    or "leftjoinstream"
                    or "outerjoinstream"
                    or "cogroup"
                    or "cogroupwindow"
                    or "cogroupsliding"
                    or "cogroupsession" => $"{kind} {name} {stream} {other}",
                    "tablejoin" or "tableleftjoin" or "tableouterjoin" or "versionedjoin" or "foreignjoin" or "foreignkeyedjoin" or "foreignleftjoin" =>
                        $"{kind} {name} {table} {tables[random.Next(tables.Count)]}",
                    "tostream" or "storedfilter" or "storedmap" or "storedtransform" or "versionedfilter" or "versionedmap" or "versionedtransform" =>
                        $"{kind} {name} {table}",
                    _ when kind.StartsWith("table", StringComparison.Ordinal) => $"{kind} {name} {table}",
                    "join" or "leftjoin" or "keyedjoin" or "keyedleftjoin" or "gracejoin" or "graceleftjoin" => $"{kind} {name} {stream} {table}",
                    _ => $"{kind} {name} {stream}",
                }
            );
            if (kind == "split")
                streams.AddRange([name + "a", name + "b"]);
            else
                (name[0] == 't' ? tables : streams).Add(name);
            if (kind.StartsWith("versioned", StringComparison.Ordinal) || kind is "tablefilter" or "tablemap" or "tabletransform" && versioned.Contains(table))
                versioned.Add(name);
        }
        if (random.Next(3) == 0)
            program.Add("nocache");
        if (optimization is not null)
            program.Add($"optimize {optimization}");
        foreach (var (table, number) in tables.Skip(1).Select((table, number) => (table, number)))
        {
            program.Add($"tostream x{number} {table}");
            streams.Add($"x{number}");
        }
        foreach (var (stream, number) in streams.Select((stream, number) => (stream, number)))
            program.Add($"to out{number} {stream}");
        var time = 1_000L;
        for (var record = 0; record < records; record++)
        {
            time += random.Next(-20, 50);
            if (random.Next(8) == 0)
                program.Add($"clock {random.Next(1, 250)}");
            var key = random.Next(8) == 0 ? "" : ((char)('a' + random.Next(4))).ToString();
            program.Add($"in {Inputs[random.Next(Inputs.Length)]} {key} {Words[random.Next(Words.Length)].Replace(' ', '_')} {Math.Max(0, time)}");
        }
        return program;
    }

    private static bool IsTable(string kind) =>
        kind is "count" or "countby" or "uncachedcount" or "reduce" or "aggregate" or "totable" or "cogroup"
        || kind.StartsWith("table", StringComparison.Ordinal)
        || kind.StartsWith("foreign", StringComparison.Ordinal)
        || kind.StartsWith("stored", StringComparison.Ordinal)
        || kind.StartsWith("versioned", StringComparison.Ordinal);

    /// <summary>Runs a program with Barnabas.</summary>
    public static string Run(IReadOnlyList<string> program)
    {
        if (!program.Contains("disk"))
            return Run(program, null);
        var folder = Directory.CreateTempSubdirectory("barnabas-twin-").FullName;
        try
        {
            return Run(program, RocksDbStores.In(folder));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static string Run(IReadOnlyList<string> program, StoreEngine? engine)
    {
        var builder = new StreamsBuilder();
        var streams = new Dictionary<string, KStream<string?, string?>>();
        var tables = new Dictionary<string, KTable<string?, string?>>();
        var input = new List<string[]>();
        GlobalKTable<string?, string?>? global = null;
        var isCaching = true;
        var optimization = "none";
        foreach (var word in program.Select(line => line.Split(' ')))
        {
            var stream = word.Length > 2 ? streams.GetValueOrDefault(word[2])! : null!;
            var table = word.Length > 2 ? tables.GetValueOrDefault(word[2])! : null!;
            switch (word[0])
            {
                case "stream":
                    streams[word[1]] = builder.Stream<string?, string?>(word[2]);
                    break;
                case "timedstream":
                    streams[word[1]] = builder.Stream<string?, string?>(
                        word[2],
                        new() { TimestampExtractor = (_, _, time) => time % 5 == 0 ? -1 : time - time % 20 }
                    );
                    break;
                case "pattern":
                    streams[word[1]] = builder.Stream<string?, string?>(new Regex(word[2]));
                    break;
                case "table":
                    tables[word[1]] = builder.Table<string?, string?>(word[2]);
                    break;
                case "filter":
                    streams[word[1]] = stream.Filter((_, value) => value is not null && Sum(value) % 3 != 0);
                    break;
                case "filternot":
                    streams[word[1]] = stream.FilterNot((_, value) => value is null || Sum(value) % 4 == 0);
                    break;
                case "mapvalues":
                    streams[word[1]] = stream.MapValues<string?>(value => value is null ? "none" : new string([.. value.Reverse()]));
                    break;
                case "selectkey":
                    streams[word[1]] = stream.SelectKey((_, value) => First(value));
                    break;
                case "map":
                    streams[word[1]] = stream.Map((key, value) => (First(value), key));
                    break;
                case "flatmapvalues":
                    streams[word[1]] = stream.FlatMapValues<string?>(value => value is null ? [] : [value, value + "2"]);
                    break;
                case "peek":
                    streams[word[1]] = stream.Peek((_, _) => { });
                    break;
                case "merge":
                    streams[word[1]] = stream.Merge(streams[word[3]]);
                    break;
                case "split":
                    var branches = stream.Split([("even", (_, value) => value is not null && Sum(value) % 2 == 0), ("rest", null)], "split" + word[1]);
                    (streams[word[1] + "a"], streams[word[1] + "b"]) = (branches[0], branches[1]);
                    break;
                case "repartition":
                    streams[word[1]] = stream.Repartition();
                    break;
                case "count":
                    tables[word[1]] = stream.GroupByKey().Count().MapValues(Text);
                    break;
                case "countby":
                    tables[word[1]] = stream.GroupBy((_, value) => First(value)).Count(new() { Name = "store" + word[1] }).MapValues(Text);
                    break;
                case "reduce":
                    tables[word[1]] = stream.GroupByKey().Reduce(Join);
                    break;
                case "aggregate":
                    tables[word[1]] = stream.GroupByKey().Aggregate<string?>(() => "", (_, value, all) => Join(all, value));
                    break;
                case "totable":
                    tables[word[1]] = stream.ToTable();
                    break;
                case "tablefilter":
                    tables[word[1]] = table.Filter((_, value) => Sum(value!) % 3 != 0);
                    break;
                case "tablemap":
                    tables[word[1]] = table.MapValues<string?>(value => value + "!");
                    break;
                case "tostream":
                    streams[word[1]] = table.ToStream();
                    break;
                case "join":
                    streams[word[1]] = stream.Join(tables[word[3]], Join);
                    break;
                case "leftjoin":
                    streams[word[1]] = stream.LeftJoin(tables[word[3]], (value, row) => Join(value, row ?? "-"));
                    break;
                case "window":
                    Windowed(word[1], stream.GroupByKey().WindowedBy(Hops).Count().MapValues(Text));
                    break;
                case "windowreduce":
                    Windowed(word[1], stream.GroupByKey().WindowedBy(Hops).Reduce(Join));
                    break;
                case "session":
                    Windowed(
                        word[1],
                        stream
                            .GroupByKey()
                            .WindowedBy(Sessions)
                            .Aggregate<string?>(() => "", (_, value, all) => Join(all, value), (_, one, other) => Join(one, other))
                    );
                    break;
                case "sessionreduce":
                    Windowed(word[1], stream.GroupByKey().WindowedBy(Sessions).Reduce(Join));
                    break;
                case "tablejoin":
                    tables[word[1]] = table.Join(tables[word[3]], Join);
                    break;
                case "tableleftjoin":
                    tables[word[1]] = table.LeftJoin(tables[word[3]], Join);
                    break;
                case "tableouterjoin":
                    tables[word[1]] = table.OuterJoin(tables[word[3]], Join);
                    break;
                case "tablecount":
                    tables[word[1]] = table.GroupBy((key, value) => (First(value), key)).Count().MapValues(Text);
                    break;
                case "tablereduce":
                    tables[word[1]] = table.GroupBy((_, value) => (First(value), value)).Reduce(Join, (all, value) => Join(value, all));
                    break;
                case "tableaggregate":
                    tables[word[1]] = table
                        .GroupBy((key, value) => (First(value), key))
                        .Aggregate<string?>(() => "0", (_, value, all) => Join(all, value), (_, value, all) => Join("-", Join(all, value)));
                    break;
                case "storedfilter":
                    tables[word[1]] = table.Filter((_, value) => Sum(value!) % 3 != 0, materialized: new() { Name = "store" + word[1] });
                    break;
                case "storedmap":
                    tables[word[1]] = table.MapValues<string?>(value => value + "!", materialized: new() { Name = "store" + word[1] });
                    break;
                case "joinstream":
                    streams[word[1]] = stream.Join(streams[word[3]], Join, Near);
                    break;
                case "leftjoinstream":
                    streams[word[1]] = stream.LeftJoin(streams[word[3]], Join, Near);
                    break;
                case "outerjoinstream":
                    streams[word[1]] = stream.OuterJoin(streams[word[3]], Join, Near);
                    break;
                case "sliding":
                    Windowed(word[1], stream.GroupByKey().WindowedBy(Sliding).Count().MapValues(Text));
                    break;
                case "slidingreduce":
                    Windowed(word[1], stream.GroupByKey().WindowedBy(Sliding).Reduce(Join));
                    break;
                case "closedwindow":
                    Windowed(word[1], stream.GroupByKey().WindowedBy(Hops).EmitStrategy(EmitStrategy.OnWindowClose).Count(Retained<long>()).MapValues(Text));
                    break;
                case "closedsliding":
                    Windowed(word[1], stream.GroupByKey().WindowedBy(Sliding).EmitStrategy(EmitStrategy.OnWindowClose).Reduce(Join, Retained<string?>()));
                    break;
                case "closedsession":
                    Windowed(word[1], stream.GroupByKey().WindowedBy(Sessions).EmitStrategy(EmitStrategy.OnWindowClose).Reduce(Join, Retained<string?>()));
                    break;
                case "cogroup":
                    tables[word[1]] = Both().Aggregate(() => "");
                    break;
                case "cogroupwindow":
                    Windowed(word[1], Both().WindowedBy(Hops).Aggregate(() => ""));
                    break;
                case "cogroupsliding":
                    Windowed(word[1], Both().WindowedBy(Sliding).Aggregate(() => ""));
                    break;
                case "cogroupsession":
                    Windowed(word[1], Both().WindowedBy(Sessions).Aggregate(() => "", (_, one, other) => Join(one, other)));
                    break;
                case "tablesuppress":
                    tables[word[1]] = table.Suppress(Suppressed.UntilTimeLimit(TimeSpan.FromMilliseconds(30), BufferConfig.EmitEarlyWhenFull(3)));
                    break;
                case "finalwindow":
                    Windowed(word[1], stream.GroupByKey().WindowedBy(Hops).Reduce(Join).Suppress(Suppressed.UntilWindowCloses()));
                    break;
                case "finalsession":
                    Windowed(word[1], stream.GroupByKey().WindowedBy(Sessions).Count().Suppress(Suppressed.UntilWindowCloses()).MapValues(Text));
                    break;
                case "global":
                    global = builder.GlobalTable<string?, string?>(word[1]);
                    break;
                case "globaljoin":
                    streams[word[1]] = stream.Join(global!, (_, value) => First(value), Join);
                    break;
                case "globalleftjoin":
                    streams[word[1]] = stream.LeftJoin(global!, (_, value) => First(value), Join);
                    break;
                case "foreignjoin":
                    tables[word[1]] = table.Join(tables[word[3]], First, Join);
                    break;
                case "foreignleftjoin":
                    tables[word[1]] = table.LeftJoin(tables[word[3]], First, Join);
                    break;
                case "keyedjoin":
                    streams[word[1]] = stream.Join(tables[word[3]], (key, value, row) => Join(Join(key, value), row));
                    break;
                case "keyedleftjoin":
                    streams[word[1]] = stream.LeftJoin(tables[word[3]], (key, value, row) => Join(Join(key, value), row ?? "-"));
                    break;
                case "keyedglobaljoin":
                    streams[word[1]] = stream.Join(global!, (_, value) => First(value), (key, value, row) => Join(Join(key, value), row));
                    break;
                case "keyedouterjoin":
                    streams[word[1]] = stream.OuterJoin(streams[word[3]], (key, value, other) => Join(Join(key, value), other), Near);
                    break;
                case "foreignkeyedjoin":
                    tables[word[1]] = table.Join(tables[word[3]], (key, value) => First(Join(value, key)), Join);
                    break;
                case "processvalues":
                    streams[word[1]] = stream.ProcessValues(() => new Twice());
                    break;
                case "punctuate":
                    streams[word[1]] = StorePrograms.AddPunctuator(builder, stream, "store" + word[1]);
                    break;
                case "globalstore":
                    builder.AddGlobalStore(Stores.KeyValue<string, string?>("global"), word[1], () => new Reverser());
                    break;
                case "globalread":
                    streams[word[1]] = stream.Process(() => new GlobalReader());
                    break;
                case "tabletransform":
                    tables[word[1]] = table.TransformValues(() => new Timer());
                    break;
                case "storedtransform":
                    builder.AddStateStore(Stores.KeyValue<string, string?>("seen" + word[1]));
                    tables[word[1]] = table.TransformValues(
                        () => new Rememberer("seen" + word[1]),
                        ["seen" + word[1]],
                        materialized: new() { Name = "store" + word[1] }
                    );
                    break;
                case "unlimited":
                    Windowed(
                        word[1],
                        stream.GroupByKey().WindowedBy(UnlimitedWindows.Of().StartOn(DateTimeOffset.FromUnixTimeMilliseconds(1_020))).Reduce(Join)
                    );
                    break;
                case "uncachedcount":
                    tables[word[1]] = stream.GroupByKey().Count(new() { Name = "store" + word[1], IsCached = false }).MapValues(Text);
                    break;
                case "versionedtable":
                    tables[word[1]] = builder.Table(word[2], materialized: Versioned<string?>());
                    break;
                case "versionedtotable":
                    tables[word[1]] = stream.ToTable(Versioned<string?>());
                    break;
                case "versionedcount":
                    tables[word[1]] = stream.GroupByKey().Count(Versioned<long>()).MapValues(Text);
                    break;
                case "versionedfilter":
                    tables[word[1]] = table.Filter((_, value) => Sum(value!) % 3 != 0, materialized: Versioned<string?>());
                    break;
                case "versionedmap":
                    tables[word[1]] = table.MapValues(value => value + "!", materialized: Versioned<string?>());
                    break;
                case "versionedtransform":
                    tables[word[1]] = table.TransformValues(() => new Timer(), materialized: Versioned<string?>());
                    break;
                case "versionedjoin":
                    tables[word[1]] = table.Join(tables[word[3]], Join, materialized: Versioned<string?>());
                    break;
                case "gracejoin":
                    streams[word[1]] = stream.Join(tables[word[3]], Join, gracePeriod: Grace);
                    break;
                // Java's library fails with a null key here.
                case "graceleftjoin":
                    streams[word[1]] = stream.Filter((key, _) => key is not null).LeftJoin(tables[word[3]], Join, gracePeriod: Grace);
                    break;
                case "processversions":
                    builder.AddStateStore(Stores.Versioned<string?, string?>("store" + word[1], Versions.History));
                    streams[word[1]] = stream.ProcessValues(() => new Versions("store" + word[1]), ["store" + word[1]]);
                    break;
                case "nocache":
                    isCaching = false;
                    break;
                case "optimize":
                    optimization = word[1];
                    break;
                case "disk":
                    break;
                case "to":
                    stream.To(word[1]);
                    break;
                case "in" or "clock":
                    input.Add(word);
                    break;
                case var kind when kind.EndsWith("store", StringComparison.Ordinal):
                    streams[word[1]] = StorePrograms.Add(builder, stream, kind, "store" + word[1]);
                    break;
                default:
                    throw new ArgumentException(string.Join(' ', word));
            }

            Materialized<string?, TValue> Versioned<TValue>() => new() { Name = "store" + word[1], HistoryRetention = History };

            // With the default retention, Java loses the windows that expire with the record that closes them.
            static Materialized<string?, TValue> Retained<TValue>() => new() { Retention = TimeSpan.FromDays(1) };

            CogroupedKStream<string?, string?> Both() =>
                stream
                    .GroupByKey()
                    .Cogroup<string?>((_, value, all) => Join(all, value))
                    .Cogroup(streams[word[3]].GroupByKey(new() { Name = "group" + word[1] }), (_, value, all) => Join(value, all));
        }
        var options = new StreamsOptions
        {
            ApplicationId = "test",
            BootstrapServers = [],
            CacheMaxBytes = isCaching ? 10_000_000 : 0,
            TopologyOptimization = TopologyOptimizations.Parse(optimization),
            StoreEngine = engine,
            // The documented differences from Java, which TableJoinRaceTests covers.
            CorrectsJavaFaults = false,
        };
        if (Build(builder, options) is not { } topology)
            return "refused\n";
        var text = new StringBuilder(topology.Describe());
        using var driver = new TopologyTestDriver(topology, options);
        foreach (var word in input)
        {
            if (word[0] == "clock")
                driver.AdvanceWallClockTime(TimeSpan.FromMilliseconds(int.Parse(word[1], CultureInfo.InvariantCulture)));
            else
                driver
                    .CreateInputTopic<string?, string?>(word[1])
                    .PipeInput(
                        word[2].Length == 0 ? null : word[2],
                        word[3].Length == 0 ? null : word[3],
                        DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(word[4], CultureInfo.InvariantCulture))
                    );
        }
        foreach (var topic in driver.ProducedTopicNames.Order(StringComparer.Ordinal).ToList())
        {
            foreach (var record in driver.CreateOutputTopic<byte[]?, byte[]?>(topic).ReadRecords())
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"{topic} {Hex(record.Key)} {Hex(record.Value)} {(record.Timestamp < 0 ? "null" : record.Timestamp)}\n"
                );
        }
        return text.ToString();

        void Windowed(string name, KTable<Windowed<string?>, string?> table)
        {
            var rows = table.ToStream();
            rows.To("windows" + name);
            streams[name] = rows.SelectKey((key, _) => (string?)$"{key.Key}{key.Window.Start}-{key.Window.End}");
        }
    }

    // Some topics cannot be merged.
    private static Topology? Build(StreamsBuilder builder, StreamsOptions options)
    {
        try
        {
            return builder.Build(options);
        }
        catch (TopologyException) when (options.TopologyOptimization.HasFlag(TopologyOptimization.MergeRepartitionTopics))
        {
            return null;
        }
    }

    private sealed class Twice : IFixedKeyProcessor<string?, string?, string?>
    {
        private IFixedKeyProcessorContext<string?, string?> _context = null!;

        public void Open(IFixedKeyProcessorContext<string?, string?> context) => _context = context;

        public void Process(in FixedKeyRecord<string?, string?> record)
        {
            _context.Forward(record);
            _context.Forward(record.WithValue(Join(record.Value, "2")).At(record.Timestamp + 1));
        }
    }

    private sealed class Reverser : IProcessor<string?, string?, string, string>
    {
        private IKeyValueStore<string, string?> _store = null!;

        public void Open(IProcessorContext<string, string> context) => _store = context.Store<IKeyValueStore<string, string?>>("global");

        public void Process(in Record<string?, string?> record)
        {
            if (record.Key is not null)
                _store.Put(record.Key, record.Value is { } value ? Join(new string([.. value.Reverse()]), "g") : null);
        }
    }

    private sealed class GlobalReader : IProcessor<string?, string?, string?, string?>
    {
        private IProcessorContext<string?, string?> _context = null!;

        public void Open(IProcessorContext<string?, string?> context) => _context = context;

        public void Process(in Record<string?, string?> record)
        {
            var all = _context.Store<IReadOnlyKeyValueStore<string, string?>>("global");
            _context.Forward(
                record.WithValue(First(record.Value) is { } first && all.TryGet(first, out var found) ? found : string.Concat(all.All().Select(row => row.Key)))
            );
        }
    }

    private sealed class Timer : IValueTransformer<string?, string?, string?>
    {
        public string? Transform(in FixedKeyRecord<string?, string?> row) =>
            First(row.Value) is null ? null : Join(row.Value, (row.Timestamp % 10).ToString(CultureInfo.InvariantCulture));
    }

    private sealed class Rememberer(string name) : IValueTransformer<string?, string?, string?>
    {
        private IKeyValueStore<string, string?> _seen = null!;

        public void Open(ITaskContext context) => _seen = context.Store<IKeyValueStore<string, string?>>(name);

        public string? Transform(in FixedKeyRecord<string?, string?> row)
        {
            _seen.TryGet(row.Key!, out var before);
            _seen.Put(row.Key!, row.Value);
            return row.Value is null ? before : Join(before, row.Value);
        }
    }

    /// <summary>
    /// Writes values and tombstones to a versioned store with out-of-order timestamps derived from the value, and forwards all query results.
    /// </summary>
    private sealed class Versions(string store) : IFixedKeyProcessor<string?, string?, string?>
    {
        public static readonly TimeSpan History = TimeSpan.FromSeconds(3);

        private IFixedKeyProcessorContext<string?, string?> _context = null!;
        private IVersionedKeyValueStore<string?, string?> _store = null!;

        public void Open(IFixedKeyProcessorContext<string?, string?> context) =>
            (_context, _store) = (context, context.Store<IVersionedKeyValueStore<string?, string?>>(store));

        public void Process(in FixedKeyRecord<string?, string?> record)
        {
            if (record.Key is not { } key)
                return;
            var time = Math.Max(0, record.Timestamp * 40 - Sum(record.Value ?? "") * 7 % 5_000);
            var text = new StringBuilder();
            if (record.Value is null)
                text.Append('d').Append(Text(_store.Delete(key, time)));
            else
                text.Append('p')
                    .Append(
                        _store.Put(key, record.Value, time) switch
                        {
                            null => "x",
                            long.MaxValue => "-1",
                            var end => end.Value.ToString(CultureInfo.InvariantCulture),
                        }
                    );
            text.Append(' ').Append(Text(_store.Get(key)));
            foreach (var asOf in (long[])[time, time - 1_500, time + 700])
                text.Append(' ').Append(Text(_store.Get(key, asOf)));
            foreach (var version in _store.History(key, time - 2_500, time + 2_000))
            {
                text.Append(' ')
                    .Append(Text(version))
                    .Append('-')
                    .Append(version.ValidTo == long.MaxValue ? "" : version.ValidTo.ToString(CultureInfo.InvariantCulture));
            }
            _context.Forward(record.WithValue<string?>(text.ToString()));
        }

        private static string Text(VersionedRecord<string?>? version) =>
            version is { } found ? string.Create(CultureInfo.InvariantCulture, $"{found.Value}@{found.Timestamp}") : "none";
    }

    private static string? Text(long count) => count.ToString(CultureInfo.InvariantCulture);

    internal static int Sum(string text) => text.Sum(letter => letter);

    internal static string? First(string? value) => string.IsNullOrEmpty(value) || value[0] == 'z' ? null : value[..1];

    internal static string? Join(string? one, string? other)
    {
        var both = one + other;
        return both.Length > 12 ? both[^12..] : both;
    }

    private static string Hex(byte[]? bytes) => bytes is null ? "null" : Convert.ToHexString(bytes);
}
