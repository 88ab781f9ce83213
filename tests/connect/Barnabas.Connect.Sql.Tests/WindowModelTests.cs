using System.Globalization;
using System.Text;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sql.Continuous;
using Barnabas.Connect.Sql.Engine;

namespace Barnabas.Connect.Sql.Tests;

/// <summary>Runs a windowed query on simulated partitions and a simulated worker, and compares its rows with a plain computation.</summary>
public sealed class WindowModelTests
{
    private const long Start = 1_700_000_000_000;
    private const int Size = 1000;
    private const int Grace = 300;
    private const int Duration = 12_000;

    public static TheoryData<int> Seeds => [.. TestSeeds.Range(16)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Live_rows_equal_a_plain_computation_over_the_on_time_records(int seed)
    {
        var random = new Random(seed);
        var readings = Generate(random, hasLateRecords: true);
        var run = new Simulation(readings, random, isExactlyOnce: seed % 2 == 0).Run(Start);

        Assert.All(readings.Where(reading => reading.Temp is null), reading => Assert.Contains(reading.Json, run.Rejected));
        Assert.All(readings.Where(reading => reading.Temp is not null && run.Rejected.Contains(reading.Json)), late =>
            Assert.True(late.Arrival - late.Time > Grace)
        );
        Assert.Contains(readings[^1].Json, run.Rejected);
        Assert.Equal(Compute(readings.Where(reading => !run.Rejected.Contains(reading.Json))), Summarize(run.Rows));
        if (seed % 2 == 0)
        {
            Assert.Distinct(run.Rows);
            Assert.Distinct(run.Rejected);
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_backlog_gives_the_same_rows_as_live_traffic_without_late_records(int seed)
    {
        var random = new Random(seed);
        var readings = Generate(random, hasLateRecords: false);
        var live = new Simulation(readings, random, isExactlyOnce: true).Run(Start);
        var backlog = new Simulation(readings, random, isExactlyOnce: true).Run(Start + TimeSpan.MillisecondsPerDay);

        Assert.Equal(Compute(readings), Summarize(live.Rows));
        Assert.Equal(live.Rows, backlog.Rows);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Every_record_that_compaction_removes_from_an_open_window_is_counted(int seed)
    {
        var random = new Random(seed);
        var readings = Generate(random, hasLateRecords: true);
        var run = new Simulation(readings, random, isExactlyOnce: true) { Compacts = true }.Run(Start);

        Assert.Equal(readings.Count, run.Rows.Sum(row => row.Count) + run.Rejected.Count + run.Missing);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_rows_of_one_query_are_on_time_for_a_query_with_longer_windows(int seed)
    {
        const long minute = TimeSpan.MillisecondsPerMinute;
        var random = new Random(seed);
        var (minutes, rollups) = (Tracker(minute), Tracker(5 * minute));
        var (readings, rows, written, interval) = (0L, 0L, 0, random.Next(2, 200));
        for (var now = Start; now < Start + (30 * minute); now += 500)
        {
            if (random.Next(interval) == 0)
                minutes.Add(0, readings++, now, now, now);
            foreach (var window in Close(minutes, readings, now))
                Assert.NotNull(rollups.Add(0, rows++, seed % 2 == 0 ? window.Timestamp : window.Start, window.Timestamp, now));
            written += Close(rollups, rows, now + 100).Count;
        }

        Assert.InRange(written, 4, 6);

        static WindowTracker Tracker(long size) => new(new(size, 10_000, 30_000), WindowCheckpoint.Initial);

        static List<OpenWindow> Close(WindowTracker tracker, long end, long now)
        {
            List<OpenWindow> closed = [];
            tracker.Advance(0, end);
            tracker.TryClose([end], now);
            while (tracker.NextClosed is { } window)
            {
                closed.Add(window);
                tracker.Complete(window);
            }
            return closed;
        }
    }

    [Fact]
    public void A_window_with_more_rows_than_a_poll_is_written_once_despite_kills()
    {
        List<Reading> readings = [.. Enumerable.Range(0, 7000).Select(number => new Reading(number, number % 2, Start, Start, $"d{number}", 1))];
        var run = new Simulation(readings, new(1), isExactlyOnce: true) { KillsAfterRows = true }.Run(Start);

        Assert.Equal(readings.Count, run.Rows.Count);
        Assert.Equal(Compute(readings), Summarize(run.Rows));
    }

    [Fact]
    public void Windows_that_are_stored_and_queried_in_parallel_keep_their_rows_and_order()
    {
        List<Reading> readings =
        [
            .. Enumerable.Range(0, 40_000).Select(id => new Reading(id, id % 2, Start, Start - (id % 7 * Size / 2), $"d{id % 2300}", id)),
        ];
        var run = new Simulation(readings, new(1), isExactlyOnce: true).Run(Start + Duration);

        Assert.Equal(Compute(readings), Summarize(run.Rows));
        Assert.Distinct(run.Rows);
        Assert.Equal(run.Rows.OrderBy(row => row.Start), run.Rows);
    }

    [Fact]
    public void A_backlog_beyond_the_limit_closes_the_windows_that_a_whole_run_of_records_has_passed()
    {
        var tracker = new WindowTracker(new(Size, Grace, 1000) { MaxHeld = 50, RunLength = 10 }, WindowCheckpoint.Initial);
        const long now = Start + 1_000_000;
        Assert.False(tracker.TryClose([1000], now));
        for (var offset = 0; offset < 60; offset++)
            tracker.Add(0, offset, Start + (offset * 100) + (offset % 5 == 4 ? 500_000 : 0), Start, now);
        tracker.Advance(0, 60);

        Assert.True(tracker.TryClose([1000], now));
        Assert.Equal(Start + 4000, tracker.Checkpoint().Closed);
    }

    [Fact]
    public void A_partition_is_not_idle_after_an_outage_or_while_it_has_unread_records()
    {
        var tracker = new WindowTracker(new(Size, Grace, 2000), WindowCheckpoint.Initial);
        tracker.TryClose([0, 0], Start);
        tracker.Add(0, 0, Start, Start, Start);
        tracker.Advance(0, 1);

        Assert.False(tracker.TryClose([1, 0], Start + 60_000));
        Assert.False(tracker.TryClose([1, 1], Start + 63_000));
        tracker.Advance(1, 1);
        Assert.True(tracker.TryClose([1, 1], Start + 63_500));
    }

    // Partition 2 falls silent, and partition 3 is always empty. The clock of d0 is ten seconds ahead.
    private static List<Reading> Generate(Random random, bool hasLateRecords)
    {
        List<Reading> readings = [];
        for (var arrival = Start; arrival < Start + Duration; arrival += random.Next(80))
        {
            var (device, partition) = (random.Next(4), random.Next(arrival < Start + (Duration / 3) ? 3 : 2));
            var delay = hasLateRecords && random.Next(15) == 0 ? random.Next(4 * Size) : random.Next(Grace);
            double? temp = random.Next(20) == 0 ? null : random.Next(1000) / 10.0;
            readings.Add(new(readings.Count, partition, arrival, arrival + (device == 0 ? 10_000 : -delay), $"d{device}", temp));
        }
        if (hasLateRecords)
            readings.Add(new(readings.Count, 0, Start + (3 * Duration), Start, "d1", 1));
        return readings;
    }

    private static List<string> Compute(IEnumerable<Reading> readings) =>
        [
            .. readings
                .Where(reading => reading.Temp is not null)
                .GroupBy(reading => (Start: reading.Time / Size * Size, reading.Device))
                .Select(group => Format(group.Key.Start, group.Key.Device, group.Count(), group.Sum(reading => reading.Temp!.Value)))
                .Order(StringComparer.Ordinal),
        ];

    // A repeat that differs in any way stays in the list.
    private static List<string> Summarize(List<Row> rows) =>
        [.. rows.Distinct().Select(row => Format(row.Start, row.Device, row.Count, row.Sum)).Order(StringComparer.Ordinal)];

    private static string Format(long start, string device, long count, double sum) =>
        string.Create(CultureInfo.InvariantCulture, $"{start} {device} {count} {sum:F3}");

    private sealed record Reading(int Id, int Partition, long Arrival, long Time, string Device, double? Temp)
    {
        public string Json { get; } =
            $$"""{"id":{{Id}},"time":{{Time}},"device":"{{Device}}","temp":{{Temp?.ToString(CultureInfo.InvariantCulture) ?? "\"N/A\""}}}""";
    }

    private sealed record Row(long Start, string Device, long Count, double Sum, string Order, long? Timestamp);

    private sealed class Simulation(List<Reading> readings, Random random, bool isExactlyOnce)
    {
        private static readonly SqlConfig Config = new(
            new Dictionary<string, string>
            {
                ["query"] = "SELECT device, count(*) AS n, sum(temp) AS total, group_concat(id) AS ids FROM readings GROUP BY device",
                ["topic"] = "totals",
                ["columns"] = "id BIGINT, device TEXT, temp REAL",
                ["window.size"] = $"{Size}ms",
                ["window.grace"] = $"{Grace}ms",
                ["window.idle.timeout"] = "700ms",
                ["window.time.column"] = "time",
            }
        );

        private readonly List<Reading>[] _logs = [.. Enumerable.Range(0, 4).Select(partition => readings.FindAll(reading => reading.Partition == partition))];
        private IReadOnlyDictionary<string, object?>? _stored;
        private readonly HashSet<Reading> _removed = [];
        private long _now;

        public bool KillsAfterRows { get; init; }

        public bool Compacts { get; init; }

        public long Missing { get; private set; }

        public List<Row> Rows { get; } = [];

        public List<string> Rejected { get; } = [];

        public Simulation Run(long from)
        {
            _now = from;
            var context = new QueryContext(
                Config,
                "id",
                new(1 << 20, TimeSpan.FromMinutes(1), TimeProvider.System),
                null,
                reason => Assert.Fail(reason),
                default
            );
            var columns = context.Plan([], []);
            var (killsEnd, end) = (from + (2 * Duration), from + (5 * Duration));
            while (_now < end)
            {
                foreach (var (log, read) in _logs.Zip(Compacts ? new StoredOffset(Config, _stored).ReadCheckpoint().Read : []))
                    _removed.UnionWith(log.Take((int)read).Where(_ => random.Next(5) == 0));
                using var query = new WindowQuery(context, columns, new(Config, _stored), _now);
                for (var isKilled = false; !isKilled && _now < end; _now += random.Next(_now < killsEnd ? 40 : 400))
                {
                    Poll(query);
                    isKilled = (_now < killsEnd && random.Next(query.Output.Count > 0 ? 40 : 400) == 0) || (KillsAfterRows && query.Output.Count > 1);
                    Deliver(query.Output, isInterrupted: isKilled && !KillsAfterRows);
                    query.Output.Clear();
                    if (!isKilled && query.Tracker.TakeMissing() is > 0 and var missing)
                    {
                        Missing += missing;
                        query.AddOffsets();
                        Deliver(query.Output, isInterrupted: false);
                        query.Output.Clear();
                    }
                }
            }
            return this;
        }

        private void Poll(WindowQuery query)
        {
            var ends = _logs.Select(log => log.FindLastIndex(reading => reading.Arrival <= _now) + 1L).ToList();
            if (query.CanWrite)
            {
                Assert.Equal(query.Tracker.Checkpoint().Closed, new StoredOffset(Config, _stored).ReadCheckpoint().Closed);
                query.Write();
            }
            else if (random.Next(5) == 0)
            {
                query.Tracker.TryClose(ends, _now);
            }
            else
            {
                var partition = random.Next(_logs.Length);
                var (from, to) = query.RangeOf(partition);
                query.Now = _now;
                for (var (offset, last) = (from, Math.Min(Math.Min(to, ends[partition]), from + random.Next(readings.Count / 8))); offset < last; offset++)
                {
                    var reading = _logs[partition][(int)offset];
                    if (_removed.Contains(reading))
                        query.Advance(partition, offset + 1);
                    else
                        query.Add(new(partition, offset, reading.Arrival, null, Encoding.UTF8.GetBytes(reading.Json)));
                }
                if (query.Output.Count == 0)
                    return;
            }
            query.AddOffsets();
        }

        // An at-least-once worker stores an offset after its records, and may store only those that the task waits for.
        private void Deliver(List<SourceRecord> records, bool isInterrupted)
        {
            foreach (
                var record in records.Take(
                    !isInterrupted ? records.Count
                    : isExactlyOnce ? 0
                    : random.Next(records.Count)
                )
            )
            {
                if (record.IsOffsetOnly)
                    _stored = isExactlyOnce || record.IsStartOffset || random.Next(10) == 0 ? record.SourceOffset : _stored;
                else if (record.Value is Struct row)
                    Rows.Add(RowOf(row, record.Timestamp));
                else
                    Rejected.Add(Encoding.UTF8.GetString((byte[])record.Value!));
            }
        }

        private static Row RowOf(Struct row, long? timestamp) =>
            new(
                LogicalTypes.ToMilliseconds((DateTime)row.Get("window_start")!),
                (string)row.Get("device")!,
                (long)row.Get("n")!,
                (double)row.Get("total")!,
                (string)row.Get("ids")!,
                timestamp
            );
    }
}
