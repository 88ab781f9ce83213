using System.Diagnostics;
using System.Globalization;
using Barnabas.Streams;

namespace Barnabas.Bench.Clients;

/// <summary>Barnabas.Streams equivalents of the Kafka Streams applications in StreamsLoad.java. Each runs in a separate process.</summary>
internal static class StreamsLoad
{
    /// <summary>Runs <c>KIND at_least_once|exactly_once_v2 SERVERS INPUT OUTPUT OTHER_INPUT RECORDS [KEYS]</c>, and prints the results.</summary>
    public static async Task RunAsync(string[] arguments)
    {
        if (arguments[0] == "table")
        {
            await RunTableAsync(
                arguments[1],
                arguments[2],
                int.Parse(arguments[3], CultureInfo.InvariantCulture),
                int.Parse(arguments[4], CultureInfo.InvariantCulture)
            );
            return;
        }
        var (kind, topic, output, table) = (arguments[0], arguments[3], arguments[4], arguments[5]);
        var records = int.Parse(arguments[6], CultureInfo.InvariantCulture);
        var meter = new Meter(records);
        var (seen, end) = (0, new TaskCompletionSource());
        var builder = new StreamsBuilder();
        var keys = arguments.Length > 7 ? int.Parse(arguments[7], CultureInfo.InvariantCulture) : 0;
        switch (kind)
        {
            case "map":
                Input().MapValues(value => value + "!").To(output);
                break;
            case "count":
                Input().GroupByKey().Count().ToStream().To(output);
                break;
            case "window" or "large":
                var size = kind == "large" ? TimeSpan.FromDays(30) : TimeSpan.FromMinutes(1);
                Input().GroupByKey().WindowedBy(TimeWindows.OfSizeWithNoGrace(size)).Count().ToStream((key, _) => key.Key).To(output);
                break;
            case "join":
                Input().Join(builder.Table<string, string>(table), (value, row) => value + row).To(output);
                break;
            case "stream-join":
                var windows = JoinWindows.OfTimeDifferenceAndGrace(TimeSpan.FromMilliseconds(keys / 2), TimeSpan.FromMinutes(1));
                builder
                    .Stream<string, string>(topic)
                    .Join(builder.Stream<string, string>(table), (left, right) => left + right, windows)
                    .Peek((_, _) => Count())
                    .To(output);
                break;
            case "suppress":
                Input()
                    .GroupByKey()
                    .WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMilliseconds(2 * keys)))
                    .Count()
                    .Suppress(Suppressed.UntilWindowCloses())
                    .ToStream((key, _) => key.Key)
                    .To(output);
                break;
            case "foreign-key-join":
                // A row counts once, when it is joined with the last value of its foreign key.
                var isJoined = new bool[records];
                builder
                    .Table<string, string>(topic)
                    .Join(builder.Table<string, string>(table), (string row) => row[..8], (row, foreign) => foreign + row)
                    .ToStream()
                    .Peek(
                        (key, value) =>
                        {
                            if (value is ['n', ..] && !Interlocked.Exchange(ref isJoined[int.Parse(key, CultureInfo.InvariantCulture)], true))
                                Count();
                        }
                    )
                    .To(output);
                break;
            default:
                throw new ArgumentException(kind);
        }
        // A cache would postpone the work of these operators until after the measurement.
        var cacheBytes = kind is "suppress" or "foreign-key-join" ? "0" : "67108864";
        var options = Options(topic + "-here", arguments[2], ("processing.guarantee", arguments[1]), ("statestore.cache.max.bytes", cacheBytes));
        using var folder = new TemporaryFolder();
        await using var streams = new KafkaStreams(builder.Build(), options with { StoreEngine = RocksDbStores.In(folder.Path) });
        await streams.StartAsync();
        await await Task.WhenAny(end.Task, streams.Completion);
        meter.Print();
        if (kind != "large")
            return;
        using var process = Process.GetCurrentProcess();
        Console.WriteLine(process.PeakWorkingSet64 / (1024 * 1024));

        KStream<string, string> Input() => builder.Stream<string, string>(topic).Peek((_, _) => Count());

        void Count()
        {
            var number = Interlocked.Increment(ref seen);
            if (number == meter.WarmUp)
                meter.Start();
            else if (number == records)
                end.TrySetResult();
        }
    }

    // Materializes a topic as an on-disk table for the given number of changes. Prints the elapsed and CPU seconds, then verifies the key count.
    private static async Task RunTableAsync(string servers, string table, int changes, int keys)
    {
        var (seen, end) = (0, new TaskCompletionSource());
        var builder = new StreamsBuilder();
        builder
            .Table<string, string>(table, materialized: new() { Name = "rows" })
            .ToStream()
            .ForEach(
                (_, _) =>
                {
                    if (Interlocked.Increment(ref seen) == changes)
                        end.TrySetResult();
                }
            );
        using var folder = new TemporaryFolder();
        var began = Stopwatch.GetTimestamp();
        await using var streams = new KafkaStreams(
            builder.Build(),
            Options(table + "-rows", servers, ("statestore.cache.max.bytes", "0")) with
            {
                StoreEngine = RocksDbStores.In(folder.Path),
            }
        );
        await streams.StartAsync();
        await await Task.WhenAny(end.Task, streams.Completion);
        Console.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"{Stopwatch.GetElapsedTime(began).TotalSeconds:F3} {Environment.CpuUsage.TotalTime.TotalSeconds:F3}")
        );
        using var looks = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (streams.State == KafkaStreamsState.Rebalancing)
            await looks.WaitForNextTickAsync();
        var found = streams.Store<string, string>("rows").PrefixScan("key ").Count();
        if (found != keys)
            throw new BenchException($"The table has {found} keys instead of {keys}.");
    }

    private static StreamsOptions Options(string application, string servers, params (string Name, string Value)[] more) =>
        StreamsOptions.Parse(
            new Dictionary<string, string>(more.Select(one => KeyValuePair.Create(one.Name, one.Value)))
            {
                ["application.id"] = application,
                ["bootstrap.servers"] = servers,
                ["num.stream.threads"] = "2",
                ["batch.size"] = "65536",
                ["group.protocol"] = "streams",
            }
        );

    private sealed class TemporaryFolder : IDisposable
    {
        public string Path { get; } = Directory.CreateTempSubdirectory("barnabas-bench-stores-").FullName;

        public void Dispose() => Directory.Delete(Path, recursive: true);
    }
}
