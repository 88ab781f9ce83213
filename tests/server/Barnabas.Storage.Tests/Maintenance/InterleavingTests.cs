using System.Text;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tests.Compaction;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Maintenance;

/// <summary>
/// Starts a second operation on another thread at each disk operation of a first one, which continues once the second has finished or blocked.
/// The log must then match a model, also after a power loss and further compactions. <c>BARNABAS_SEED</c> selects other contents.
/// </summary>
public sealed class InterleavingTests
{
    public enum Operation
    {
        Compact,
        Read,
        Append,
        Retention,
        DeleteRecords,
        Truncate,
        TruncateFully,
        Move,
        Recreate,
        ChangePolicy,
        Shutdown,
    }

    public static TheoryData<Operation, Operation> Pairs { get; } =
    [
        .. Enum.GetValues<Operation>().Select(static second => (Operation.Compact, second)),
        .. new[] { Operation.Compact, Operation.Retention, Operation.Truncate, Operation.Move, Operation.Recreate }.Select(static second =>
            (Operation.Read, second)
        ),
        .. new[] { Operation.Compact, Operation.Read, Operation.Truncate, Operation.Move, Operation.Recreate }.Select(static second =>
            (Operation.Retention, second)
        ),
    ];

    [Theory]
    [MemberData(nameof(Pairs))]
    public void The_log_matches_the_model_for_every_interleaving_point_of_two_operations(Operation first, Operation second)
    {
        var seed = TestSeeds.IsReplay ? TestSeeds.First : TestSeeds.First - 1 + (int)second;
        var point = 0;
        try
        {
            while (Run(seed, first, second, point))
                point++;
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"BARNABAS_SEED={seed}: {second} at disk operation {point} of {first}", e);
        }

        Assert.True(point > 3, $"{first} had only {point} disk operations");
    }

    /// <returns>False if the first operation ended before that point.</returns>
    private static bool Run(int seed, Operation first, Operation second, int point)
    {
        using var scenario = new Scenario(seed);
        var (caller, count) = (Environment.CurrentManagedThreadId, 0);
        Exception? failure = null;
        var other = new Thread(() => failure = Record.Exception(() => scenario.Run(second, first))) { IsBackground = true };
        scenario.Fixture.Disk.Before = (_, _) =>
        {
            if (Environment.CurrentManagedThreadId != caller || count++ != point)
                return;
            other.Start();
            while ((other.ThreadState & (ThreadState.Stopped | ThreadState.WaitSleepJoin)) == 0)
                Thread.Yield();
        };
        scenario.Run(first, second);
        scenario.Fixture.Disk.Before = null;
        if (count <= point)
            return false;
        Assert.True(other.Join(TimeSpan.FromMinutes(2)), "deadlock");
        Assert.Null(failure);
        scenario.Verify(wasShutDown: second == Operation.Shutdown);
        return true;
    }

    private sealed class Scenario : IDisposable
    {
        private const string Aborted = "aborted";
        private const int Keys = 5;

        private readonly Random _random;
        private readonly List<(long Offset, string Key, string? Value)> _committed = [];
        private readonly long _middle;

        public Scenario(int seed)
        {
            _random = new Random(seed);
            Fixture = new MaintenanceFixture(MaintenanceFixture.Compacted with { Delete = true, SegmentBytes = 700 }, seed: seed);
            Fixture.Create();
            AppendSegment();
            Assert.True(Fixture.Manager.Cleaner.CleanFilthiest());
            Fixture.Advance(Fixture.Config.DeleteRetentionMs + 1);
            AppendSegment();
            _middle = Fixture.Log.LogEndOffset;
            AppendSegment();
        }

        public MaintenanceFixture Fixture { get; }

        public void Run(Operation operation, Operation concurrent)
        {
            var (manager, log) = (Fixture.Manager, Fixture.Log);
            switch (operation)
            {
                case Operation.Compact:
                    manager.Cleaner.CleanFilthiest();
                    break;
                case Operation.Read:
                    Read(log, concurrent);
                    break;
                case Operation.Append:
                    AppendSegment();
                    break;
                case Operation.Retention:
                    log.UpdateConfig(Fixture.Config with { RetentionBytes = 1 });
                    manager.DeleteOldSegments();
                    break;
                case Operation.DeleteRecords:
                    log.MaybeIncrementLogStartOffset(_middle + 1);
                    manager.DeleteOldSegments();
                    break;
                case Operation.Truncate:
                    log.TruncateTo(_middle);
                    Overwrite();
                    break;
                case Operation.TruncateFully:
                    log.TruncateFullyAndStartAt(1);
                    Overwrite();
                    break;
                case Operation.Move:
                    Fixture.Move();
                    break;
                case Operation.Recreate:
                    manager.AsyncDelete(StorageFixture.Partition);
                    Fixture.Create(topicId: new Uuid(9, 9));
                    Overwrite();
                    manager.Cleaner.CleanFilthiest();
                    break;
                case Operation.ChangePolicy:
                    log.UpdateConfig(Fixture.Config with { Compact = false });
                    break;
                default:
                    manager.Shutdown();
                    break;
            }
        }

        public void Verify(bool wasShutDown)
        {
            Fixture.AssertHealthy();
            Assert.DoesNotContain(Fixture.Files(Fixture.Log), static name => Path.GetExtension(name) is ".cleaned" or ".swap" or ".deleted");
            if (!wasShutDown)
            {
                Assert.Equal(Expected(), Table(Fixture.Log));
                Fixture.Log.Flush();
                Fixture.Manager.Checkpoint();
            }

            Fixture.Crash();
            Assert.Equal(Expected(), Table(Fixture.Log));
            Fixture.CompactPastDeleteRetention(Fixture.Log);
            var table = Table(Fixture.Log);
            Assert.True(table.Remove("filler"));
            Assert.Equal(Expected(), table);
            Fixture.AssertHealthy();
        }

        public void Dispose() => Fixture.Dispose();

        /// <summary>The table that a read_committed consumer builds, one batch per fetch.</summary>
        private static SortedDictionary<string, string> Table(UnifiedLog log)
        {
            var table = new SortedDictionary<string, string>(StringComparer.Ordinal);
            for (var offset = log.LogStartOffset; ; )
            {
                using var data = log.Read(offset, 1, FetchIsolation.TransactionCommitted, minOneMessage: true);
                if (data.Records.IsEmpty)
                    return table;
                var batch = new RecordBatch(data.Records);
                Assert.True(batch.IsValidCrc());
                var producerId = batch.ProducerId;
                if (!batch.IsControl && !data.AbortedTransactions!.Any(aborted => aborted.ProducerId == producerId))
                {
                    foreach (ref readonly var record in batch.Records())
                    {
                        if (record.Offset >= offset)
                            Put(table, Encoding.UTF8.GetString(record.KeyBytes.Span), record.HasValue ? Encoding.UTF8.GetString(record.ValueBytes.Span) : null);
                    }
                }

                offset = data.NextOffset;
            }
        }

        private static void Put(SortedDictionary<string, string> table, string key, string? value)
        {
            Assert.NotEqual(Aborted, value);
            if (value is null)
                table.Remove(key);
            else
                table[key] = value;
        }

        private SortedDictionary<string, string> Expected()
        {
            var table = new SortedDictionary<string, string>(StringComparer.Ordinal);
            foreach (var (_, key, value) in _committed.Where(record => record.Offset >= Fixture.Log.LogStartOffset))
                Put(table, key, value);
            return table;
        }

        private void Read(UnifiedLog log, Operation concurrent)
        {
            try
            {
                var table = Table(log);
                log.FetchOffsetByTimestamp(0);
                if (concurrent is Operation.Compact or Operation.Move)
                    Assert.Equal(Expected(), table);
            }
            catch (KafkaException e) when (e.ErrorCode == ErrorCode.OffsetOutOfRange && concurrent is Operation.Retention or Operation.Truncate)
            {
                // The reader's offset is now out of range.
            }
            catch (KafkaStorageException) when (concurrent is Operation.Move or Operation.Recreate)
            {
                Assert.False(log.IsOpen);
            }
        }

        private void AppendSegment()
        {
            for (var batch = 0; batch < 3; batch++)
            {
                var records = Enumerable.Range(0, 2).Select(_ => ($"k{_random.Next(Keys)}", _random.Next(4) == 0 ? null : $"v{_random.Next(1000)}")).ToArray();
                Append(
                    records,
                    commit: _random.Next(3) switch
                    {
                        0 => null,
                        1 => true,
                        _ => false,
                    }
                );
            }

            // Without worker threads a roll flushes while it holds the append lock, against the lock order.
            using var maintenance = Fixture.Log.Maintenance.Enter();
            Fixture.Log.Roll();
        }

        // Writes every key and then deletes some. A cleaner offset that stayed too high would remove those tombstones but not the values.
        private void Overwrite()
        {
            using var maintenance = Fixture.Log.Maintenance.Enter();
            var end = Fixture.Log.LogEndOffset;
            _committed.RemoveAll(record => record.Offset >= end || end <= 1);
            Append([.. Enumerable.Range(0, Keys).Select(static key => ($"k{key}", (string?)"new"))], commit: null);
            Append([("k0", null), ("k1", null)], commit: null);
            Fixture.Log.Roll();
        }

        private void Append((string Key, string? Value)[] records, bool? commit)
        {
            var (log, nowMs) = (Fixture.Log, Fixture.Time.NowMs);
            var offset = log.LogEndOffset;
            var options = commit is null
                ? RecordBatchOptions.Default
                : new()
                {
                    ProducerId = offset,
                    ProducerEpoch = 0,
                    BaseSequence = 0,
                    IsTransactional = true,
                };
            log.AppendAsLeader(KeyedLog.Batch(options, nowMs, [.. records.Select(r => ((string?)r.Key, commit == false ? Aborted : r.Value))]), 0);
            if (commit is { } isCommit)
                log.AppendAsLeader(Batches.Marker(isCommit, offset, 0, nowMs), 0, AppendOrigin.Coordinator);
            log.UpdateHighWatermark(log.LogEndOffset);
            if (commit != false)
                _committed.AddRange(records.Select((record, index) => (offset + index, record.Key, record.Value)));
        }
    }
}
