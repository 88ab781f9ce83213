using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Coordination.Tests.Runtime;

public sealed class AllocationFailureTests
{
    private static readonly TopicPartition Tp = new("__consumer_offsets", 0);

    [Fact]
    public void After_one_or_two_failures_at_any_steps_all_requests_complete_and_the_shard_equals_a_replay_of_its_log()
    {
        var steps = RunScenario();
        for (var first = 0; first < steps.Count; first++)
        {
            RunScenario(first);
            // The second failure hits the recovery from the first.
            for (var second = first + 1; second < first + 8; second++)
                RunScenario(first, second);
        }

        Assert.Equal(
            "append.build append.defer append.written commit.notify load.finish load.open load.replay mailbox.wake operation reply rollback timer "
                + "transactional.append transactional.written unload write.replay write.serialize",
            string.Join(' ', steps.Distinct().Select(step => step["coordinator.".Length..]).Order(StringComparer.Ordinal))
        );
    }

    [Theory]
    [InlineData(false, ErrorCode.CoordinatorNotAvailable, 1)]
    [InlineData(true, ErrorCode.NotCoordinator, 2)]
    public void A_failed_operation_reloads_the_shard_only_if_it_has_untracked_changes(bool hasUntrackedChanges, ErrorCode error, int loads)
    {
        using var host = new Host(new MemoryLogs());
        var parked = new ParkedReply<bool>().FailWhen(host.Runtime.UnloadedToken(Tp));
        var write = host.Runtime.WriteAsync<bool>(Tp, shard =>
        {
            shard.Context.HasUntrackedChanges = hasUntrackedChanges;
            shard.Replay(0, -1, CountingShard.Record("partial"));
            throw new InsufficientMemoryException();
        });
        host.Advance(0);

        Assert.Equal(error, Assert.IsType<KafkaException>(write.Exception?.InnerException).ErrorCode);
        Assert.Equal((loads, hasUntrackedChanges), (host.LoadCount, parked.IsCompleted));
        Assert.Empty(host.State());
    }

    [Fact]
    public void A_failure_that_repeats_after_each_load_is_retried_with_backoff()
    {
        using var host = new Host(new MemoryLogs());
        for (var i = 0; i < 10; i++)
        {
            host.Runtime.Reload(Tp, new InvalidOperationException("bug"));
            host.Advance(1);
        }

        Assert.Equal((2, 1), (host.LoadCount, host.Runtime.Statistics.FailedPartitions));
        host.Advance(60_000);
        Assert.Equal(1, host.Runtime.Statistics.ActivePartitions);
    }

    [Fact]
    public void An_exception_that_escapes_from_an_event_ends_the_process_and_releases_the_mailbox()
    {
        var mailbox = new ShardMailbox(new QueueScheduler(), onPause: () => { }, onWakeFailed: () => Assert.Fail("No run is scheduled."));
        var (failure, exits, previous) = (new InsufficientMemoryException(), new List<Exception>(), SynchronizationContext.Current);
        SynchronizationContext.SetSynchronizationContext(new SimulatedProcess { FatalErrorHandler = (_, cause) => exits.Add(cause) });
        try
        {
            Assert.Throws<InsufficientMemoryException>(() => mailbox.TryRun(() => throw failure));
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(previous);
        }

        Assert.Same(failure, Assert.Single(exits));
        Assert.Null(mailbox.PendingEvent);
    }

    /// <param name="failing">The positions of the steps that throw.</param>
    /// <returns>The steps that were reached.</returns>
    private static List<string> RunScenario(params int[] failing)
    {
        var (logs, steps) = (new MemoryLogs { HoldsHighWatermark = true, MaxBatchBytes = 200 }, new List<string>());
        var (writes, others) = (new List<Task<string>>(), new List<Task>());
        using var host = new Host(logs);
        using (FailurePoint.InjectOnThisThread(Inject))
        {
            Write("a", "b");
            others.Add(host.Runtime.ReadAsync(Tp, shard => shard.Groups.Count()));
            Write("c");
            Write(new string('d', 80));
            Commit();
            writes.Add(host.Runtime.WriteTransactionalAsync(Tp, new TransactionalProducer(1, 0, null), shard => shard.Add("e")));
            Write("f");
            others.Add(host.Runtime.CompleteTransactionAsync(Tp, new TransactionEnd(1, 0, 0, true, 2)));
            Commit();
            logs.AppendError = ErrorCode.NotEnoughReplicas;
            Write("g", "a");
            host.Advance(100);
            logs.AppendError = null;
            others.Add(host.Runtime.ReadAsync(Tp, shard =>
                {
                    shard.Context.Timer.Schedule("timer", 50, () => shard.Add("h"));
                    return true;
                }));
            Commit();
            Write("i");
            host.Runtime.Load(Tp, 2);
            Commit();
            writes.Add(host.Runtime.StartWriteAsync(Tp, shard => shard.Add("j"), mayRunInline: true));
            Commit();
        }

        // Long enough for the backoffs, but not for a request to time out.
        host.Advance(3_000);
        Commit();
        var context = $"Failed steps: {string.Join(", ", failing.Select(position => $"{position} {steps.ElementAtOrDefault(position)}"))}";
        var requests = others.Concat(writes).ToList();
        Assert.True(requests.TrueForAll(request => request.IsCompleted), context);
        var errors = requests.Where(request => request.IsFaulted).Select(request => CoordinatorErrors.ToClientError(request.Exception!.InnerException!));
        Assert.True(
            errors.All(error => error is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress),
            context
        );
        var live = host.State();
        using var replayed = new Host(logs);
        Assert.True(replayed.State().SequenceEqual(live), context);
        Assert.True(writes.TrueForAll(write => write.IsFaulted || live.Exists(entry => entry.Group == write.Result())), context);
        return steps;

        void Inject(string step)
        {
            steps.Add(step);
            if (failing.Contains(steps.Count - 1))
                throw new InsufficientMemoryException();
        }

        void Write(params string[] groups) => writes.Add(host.Runtime.WriteAsync(Tp, shard => shard.Add(groups)));

        void Commit()
        {
            host.Advance(100);
            logs.Commit();
            host.Advance(100);
        }
    }

    private sealed class SimulatedProcess : OneThread
    {
        public override void PostBlocking(Action work) => work();
    }

    private sealed class Host : IDisposable
    {
        private readonly QueueScheduler _scheduler = new();
        private readonly ManualTimeProvider _time = new();

        public Host(MemoryLogs logs)
        {
            Runtime = new(
                new(-1, 5_000, 1_000, CompressionType.None),
                logs,
                new GroupRecordSerde(),
                context =>
                {
                    LoadCount++;
                    return new(context);
                },
                _time,
                new Random(1),
                _scheduler,
                NullLogger.Instance
            );
            Runtime.Load(Tp, 1);
            _scheduler.RunAll();
        }

        public CoordinatorRuntime<CountingShard> Runtime { get; }

        public int LoadCount { get; private set; }

        public void Advance(long ms)
        {
            _scheduler.RunAll();
            _time.Advance(ms);
            _scheduler.RunAll();
        }

        public List<(string Group, long Offset)> State()
        {
            var read = Runtime.ReadAsync(Tp, shard => shard.Groups.Order(StringComparer.Ordinal).Select(group => (group, shard.OffsetOf(group))).ToList());
            _scheduler.RunAll();
            return read.Result();
        }

        public void Dispose()
        {
            Runtime.Dispose();
            _scheduler.RunAll();
        }
    }
}
