using Barnabas.Streams.Processing;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Tests;

/// <summary>The stores of custom processors, against a broker.</summary>
public sealed class OwnStoreTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Window_and_session_stores_of_a_processor_are_restored_after_a_restart(bool isOnDisk)
    {
        var time = DateTimeOffset.UtcNow;
        await using var cluster = await TestBed.StartAsync(("clicks", 2), ("seen", 1));
        await using (await StartAsync())
        {
            await cluster.WriteAsync("clicks", time, ("a", "1"), ("b", "2"), ("a", "3"));
            await cluster.ReadUntilAsync<string, string>("seen", ("a", "13 13"), ("b", "2 2"));
        }
        await using var streams = await StartAsync();
        await cluster.WriteAsync("clicks", time, ("a", "4"));
        await cluster.ReadUntilAsync<string, string>("seen", ("a", "134 134"));
        await TestBed.WaitUntilRunningAsync(streams);
        Assert.Equal(["134"], streams.WindowStore<string, string>("windows").Fetch("a", time.AddMinutes(-2), time).Select(window => window.Value));
        Assert.Equal(["134"], streams.WindowStore<string, string>("sessions").Fetch("a", time.AddMinutes(-2), time).Select(window => window.Value));

        Task<KafkaStreams> StartAsync() =>
            cluster.RunAsync(
                "own-stores",
                builder =>
                {
                    builder
                        .AddStateStore(Stores.Window<string, string>("windows", TimeSpan.FromHours(1), TimeSpan.FromMinutes(1)))
                        .AddStateStore(Stores.Session<string, string>("sessions", TimeSpan.FromHours(1)));
                    builder.Stream<string, string>("clicks").ProcessValues(() => new Collector(), ["windows", "sessions"]).To("seen");
                },
                options => isOnDisk ? options with { StoreEngine = RocksDbStores.In(cluster.Folder) } : options
            );
    }

    [Fact]
    public async Task A_global_store_is_repopulated_by_its_processor_after_a_restart()
    {
        await using var cluster = await TestBed.StartAsync(("prices", 2), ("orders", 2), ("priced", 1));
        await cluster.WriteAsync("prices", ("tea", "4"), ("rice", "7"));
        for (var run = 1; run <= 2; run++)
        {
            await using var streams = await cluster.RunAsync("own-global", builder =>
            {
                builder.AddGlobalStore(Stores.KeyValue<string, string>("euros"), "prices", () => new Euros());
                builder.Stream<string, string>("orders").Process(() => new Pricer()).To("priced");
            });
            await cluster.WriteAsync("orders", ($"order {run}", "rice"));
            await cluster.ReadUntilAsync<string, string>("priced", ($"order {run}", "7 EUR"));
            Assert.Equal(["4 EUR", "7 EUR"], streams.Store<string, string>("euros").All().Select(row => row.Value).Order());
        }
    }

    /// <summary>Concatenates the values of each key in a one-minute window and in a session.</summary>
    private sealed class Collector : IFixedKeyProcessor<string, string, string>
    {
        private IFixedKeyProcessorContext<string, string> _context = null!;
        private IWindowStore<string, string> _windows = null!;
        private ISessionStore<string, string> _sessions = null!;

        public void Open(IFixedKeyProcessorContext<string, string> context) =>
            (_context, _windows, _sessions) = (
                context,
                context.Store<IWindowStore<string, string>>("windows"),
                context.Store<ISessionStore<string, string>>("sessions")
            );

        public void Process(in FixedKeyRecord<string, string> record)
        {
            var (start, session) = (record.Timestamp / 60_000 * 60_000, new Windowed<string>(record.Key, new(record.Timestamp, record.Timestamp)));
            _windows.TryFetch(record.Key, start, out var inWindow);
            _sessions.TryFetchSession(record.Key, record.Timestamp, record.Timestamp, out var inSession);
            _windows.Put(record.Key, inWindow + record.Value, start);
            _sessions.Put(session, inSession + record.Value);
            _context.Forward(record.WithValue($"{inWindow}{record.Value} {inSession}{record.Value}"));
        }
    }

    private sealed class Euros : IProcessor<string, string, string, string>
    {
        private IKeyValueStore<string, string> _euros = null!;

        public void Open(IProcessorContext<string, string> context) => _euros = context.Store<IKeyValueStore<string, string>>("euros");

        public void Process(in Record<string, string> record) => _euros.Put(record.Key, record.Value + " EUR");
    }

    private sealed class Pricer : IProcessor<string, string, string, string>
    {
        private IProcessorContext<string, string> _context = null!;
        private IReadOnlyKeyValueStore<string, string> _euros = null!;

        public void Open(IProcessorContext<string, string> context) =>
            (_context, _euros) = (context, context.Store<IReadOnlyKeyValueStore<string, string>>("euros"));

        public void Process(in Record<string, string> record)
        {
            if (_euros.TryGet(record.Value, out var price))
                _context.Forward(record.WithValue(price));
        }
    }
}
