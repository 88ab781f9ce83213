using Barnabas.Streams.Processing;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Tests;

/// <summary>Processors that write their input to a store and forward query results. StreamsTwin.java has the same processors.</summary>
internal static class StorePrograms
{
    private static readonly TimeSpan Retention = TimeSpan.FromMilliseconds(150);

    public static KStream<string?, string?> Add(StreamsBuilder builder, KStream<string?, string?> stream, string kind, string name)
    {
        var store =
            kind.Contains("window", StringComparison.Ordinal) ? Stores.Window<string, string?>(name, Retention, TimeSpan.FromMilliseconds(50))
            : kind.Contains("session", StringComparison.Ordinal) ? Stores.Session<string, string?>(name, Retention)
            : Stores.KeyValue<string, string?>(name);
        builder.AddStateStore(store with { IsCached = kind.StartsWith("cached", StringComparison.Ordinal) });
        // Java's cached stores still return some deleted rows. Its cached session stores also miss rows, so they are not tested.
        if (kind is "cachedkeystore" or "cachedwindowstore" or "cachedtimedwindowstore")
            stream = stream.Filter((_, value) => value is not null);
        return stream.Process<string?, string?>(
            () =>
                kind.Replace("cached", "", StringComparison.Ordinal) switch
                {
                    "keystore" => new Keys(name),
                    "timedkeystore" => new TimedKeys(name),
                    "windowstore" => new Windows(name),
                    "timedwindowstore" => new TimedWindows(name),
                    _ => new Sessions(name),
                },
            [name]
        );
    }

    public static KStream<string?, string?> AddPunctuator(StreamsBuilder builder, KStream<string?, string?> stream, string name)
    {
        builder.AddStateStore(Stores.KeyValue<string, string?>(name));
        return stream.Process<string?, string?>(() => new Punctual(name), [name]);
    }

    private static string Text<TKey, TValue>(IEnumerable<KeyValuePair<TKey, TValue>> rows) => string.Concat(rows.Select(row => $"{row.Key}={row.Value},"));

    private static string Text(IEnumerable<KeyValuePair<Windowed<string>, string?>> rows) =>
        string.Concat(rows.Select(row => $"{row.Key.Key}{row.Key.Window.Start}-{row.Key.Window.End}={row.Value},").Order(StringComparer.Ordinal));

    private sealed class Punctual(string name) : IProcessor<string?, string?, string?, string?>
    {
        private IProcessorContext<string?, string?> _context = null!;
        private IKeyValueStore<string, string?> _store = null!;

        public void Open(IProcessorContext<string?, string?> context)
        {
            (_context, _store) = (context, context.Store<IKeyValueStore<string, string?>>(name));
            context.Schedule(TimeSpan.FromMilliseconds(45), PunctuationType.StreamTime, time => Tell("stream", time));
            context.Schedule(
                TimeSpan.FromMilliseconds(90),
                PunctuationType.StreamTime,
                time => Tell("later", time),
                DateTimeOffset.FromUnixTimeMilliseconds(1_001)
            );
            context.Schedule(TimeSpan.FromMilliseconds(100), PunctuationType.WallClockTime, time => Tell("clock", time));
        }

        public void Process(in Record<string?, string?> record)
        {
            if (record.Key is { } key)
                _store.Put(key, record.Value);
            _context.Forward(record);
        }

        private void Tell(string kind, long time)
        {
            _context.Forward(new(kind, Text(_store.All()), time));
            _store.Put(kind, time.ToString(System.Globalization.CultureInfo.InvariantCulture));
        }
    }

    private abstract class Putter<TStore>(string name) : IProcessor<string?, string?, string?, string?>
        where TStore : class
    {
        private IProcessorContext<string?, string?> _context = null!;
        private TStore _store = null!;

        public void Open(IProcessorContext<string?, string?> context) => (_context, _store) = (context, context.Store<TStore>(name));

        public void Process(in Record<string?, string?> record)
        {
            if (record.Key is not { } key)
                return;
            _context.Forward(record.WithValue(Put(_store, key, record.Value, record.Timestamp)).At(record.Timestamp + 3));
            // Write again after forwarding, because downstream nodes used another record timestamp.
            PutMore(_store, key, record.Value, record.Timestamp);
        }

        protected abstract string? Put(TStore store, string key, string? value, long time);

        protected virtual void PutMore(TStore store, string key, string? value, long time) { }
    }

    private sealed class Keys(string name) : Putter<IKeyValueStore<string, string?>>(name)
    {
        protected override string? Put(IKeyValueStore<string, string?> store, string key, string? value, long time)
        {
            store.TryGet(key, out var old);
            if (value is null)
                store.Delete(key);
            else if (Programs.Sum(value) % 3 == 0)
                store.PutIfAbsent(key, value);
            else
                store.Put(key, Programs.Join(old, value));
            return Text(store.Range("b", null!)) + Text(store.ReverseRange("a", "c")) + Text(store.ReverseAll()) + Text(store.PrefixScan("c"));
        }

        protected override void PutMore(IKeyValueStore<string, string?> store, string key, string? value, long time) => store.Put(key + "c", value);
    }

    private sealed class TimedKeys(string name) : Putter<IKeyValueStore<string, ValueAndTimestamp<string?>>>(name)
    {
        protected override string? Put(IKeyValueStore<string, ValueAndTimestamp<string?>> store, string key, string? value, long time)
        {
            var exists = store.TryGet(key, out var old);
            if (value is null)
                store.Delete(key);
            else
                store.Put(key, new(Programs.Join(old.Value, value), exists ? old.Timestamp + 1 : time));
            return string.Concat(store.All().Select(row => $"{row.Key}={row.Value.Value}@{row.Value.Timestamp},"));
        }
    }

    private sealed class Windows(string name) : Putter<IWindowStore<string, string?>>(name)
    {
        protected override string? Put(IWindowStore<string, string?> store, string key, string? value, long time)
        {
            var start = time / 50 * 50;
            store.TryFetch(key, start, out var old);
            store.Put(key, value is null ? null : Programs.Join(old, value), start);
            return string.Concat(store.Fetch(key, time - 100, time).Select(row => $"{row.Key.Start}={row.Value},"))
                + string.Concat(store.BackwardFetch(key, time - 300, time + 100).Select(row => $"{row.Key.Start}={row.Value},"))
                + Text(store.FetchAll(time - 60, time + 60))
                + Text(store.All());
        }

        protected override void PutMore(IWindowStore<string, string?> store, string key, string? value, long time) => store.Put(key + "w", value, time);
    }

    private sealed class TimedWindows(string name) : Putter<IWindowStore<string, ValueAndTimestamp<string?>>>(name)
    {
        protected override string? Put(IWindowStore<string, ValueAndTimestamp<string?>> store, string key, string? value, long time)
        {
            var start = time / 50 * 50;
            var exists = store.TryFetch(key, start, out var old);
            if (value is null)
                store.Delete(key, start);
            else
                store.Put(key, new(Programs.Join(old.Value, value), exists ? old.Timestamp + 1 : time), start);
            return string.Concat(store.Fetch(key, 0, time).Select(row => $"{row.Key.Start}={row.Value.Value}@{row.Value.Timestamp},"));
        }
    }

    private sealed class Sessions(string name) : Putter<ISessionStore<string, string?>>(name)
    {
        protected override string? Put(ISessionStore<string, string?> store, string key, string? value, long time)
        {
            var (start, end) = (time, time);
            foreach (var (session, before) in store.FindSessions(key, time - 30, time + 30))
            {
                store.Remove(session);
                value = Programs.Join(before, value);
                (start, end) = (Math.Min(start, session.Window.Start), Math.Max(end, session.Window.End));
            }
            store.Put(new(key, new(start, end)), value);
            var exists = store.TryFetchSession(key, start, end, out var now);
            return (exists ? now : "none")
                + string.Concat(store.Fetch(key).Select(row => $"{row.Key.Window.Start}-{row.Key.Window.End}={row.Value},"))
                + string.Concat(store.BackwardFindSessions(key, time - 100, time).Select(row => $"{row.Key.Window.Start}-{row.Key.Window.End}={row.Value},"));
        }
    }
}
