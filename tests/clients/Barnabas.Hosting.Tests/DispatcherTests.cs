using Barnabas.Hosting.Dispatching;
using Barnabas.Protocol;

namespace Barnabas.Hosting.Tests;

public sealed class DispatcherTests
{
    private static readonly TopicPartition First = new("orders", 0);
    private static readonly TopicPartition Second = new("orders", 1);
    private static readonly InvalidOperationException Error = new("The handler failed.");

    private readonly Dictionary<TopicPartition, long> _positions = new() { [First] = 0, [Second] = 0 };
    private Dispatcher _dispatcher = null!;
    private TimeSpan _now;

    [Theory]
    [InlineData(null, true)]
    [InlineData(1, false)]
    public void A_slow_handler_call_blocks_other_partitions_only_if_Concurrency_is_set_explicitly(int? concurrency, bool othersProceed)
    {
        Create(new() { Concurrency = concurrency });
        Add(First, "ab");
        var slow = Start();
        Add(Second, "c");
        Assert.Empty(StartAll());
        Assert.Equal(othersProceed ? Dispatcher.MaxBlockingTime : TimeSpan.MaxValue, _dispatcher.NextStart);

        _now += TimeSpan.FromMinutes(1);
        Assert.Equal(othersProceed ? [Second] : [], StartAll().Select(call => call.Partition));
        Assert.Same(slow, Assert.Single(_dispatcher.FindCallsStartedBefore(_now)));
    }

    [Fact]
    public void A_failing_record_is_rejected_after_two_consecutive_checks_confirm_that_its_topic_was_recreated()
    {
        Uuid oldId = new(1, 1),
            newId = new(2, 2);
        Create(new());
        _dispatcher.Add(new(First, 7, null, []), oldId, _now);
        Assert.False(_dispatcher.CheckTopics(_ => newId));
        foreach (var current in (Uuid[])[newId, oldId, Uuid.Zero, newId, newId])
        {
            Assert.Equal(FailureAction.Retry, Fail(Start()));
            Assert.True(_dispatcher.CheckTopics(_ => current));
            _now += TimeSpan.FromMinutes(5);
        }

        var last = Start();
        Assert.Equal(FailureAction.Reject, Fail(last));
        _dispatcher.Complete(last, _now);
        _dispatcher.Add(new(First, 0, null, []), newId, _now);
        Assert.Equal(FailureAction.Retry, Fail(Start()));
    }

    [Fact]
    public void Dead_letters_overlap_while_their_topic_works_and_hold_back_the_commit()
    {
        Create(new() { Attempts = 1 });
        Add(First, "aaaaaa");
        var probe = Reject();
        Assert.Empty(StartAll());
        _dispatcher.Complete(probe, _now);

        var (second, third) = (Reject(), Reject());
        _dispatcher.Complete(Start(), _now);
        _dispatcher.Complete(third, _now);
        _dispatcher.FailDeadLetter(second, "dead", Error, _now);
        var fifth = Reject();
        Assert.Empty(StartAll());
        Assert.Equal(1, _dispatcher.FirstPendingOffset(First));

        _now += TimeSpan.FromMinutes(5);
        var again = Start();
        _dispatcher.BeginDeadLetter(again);
        _dispatcher.Complete(again, _now);
        Assert.Empty(StartAll());
        Assert.Equal(4, _dispatcher.FirstPendingOffset(First));
        _dispatcher.Complete(fifth, _now);
        Assert.Equal(5, Start().Offset);

        Call Reject()
        {
            var call = Start();
            Assert.Equal(FailureAction.Reject, Fail(call));
            _dispatcher.BeginDeadLetter(call);
            return call;
        }
    }

    [Fact]
    public void Partitions_get_equal_shares_of_handler_time()
    {
        Create(new());
        Add(First, "aa");
        var slow = Start();
        Add(Second, "bbbbb");
        _now += TimeSpan.FromSeconds(2);
        _dispatcher.Complete(slow, _now);
        Assert.Equal([1, 1, 1, 1, 1, 0], RunAll().Select(call => call.Partition.Partition));
    }

    [Fact]
    public void The_commit_stops_at_the_first_incomplete_record()
    {
        Create(new() { Concurrency = 8 });
        Add(First, "aba--");
        var calls = StartAll();
        Assert.Equal([0, 1, 3, 4], calls.Select(call => call.Offset));
        foreach (var call in calls.Skip(1))
            _dispatcher.Complete(call, _now);
        Assert.Equal(0, Committable(First));
        _dispatcher.Complete(calls[0], _now);
        Assert.Equal(2, Committable(First));
        RunAll();
        Assert.Equal((5, 0), (Committable(First), _dispatcher.SizeBytes));
    }

    [Fact]
    public void PreservePartitionOrder_runs_one_call_per_partition()
    {
        Create(new() { Concurrency = 8, PreservePartitionOrder = true });
        Add(First, "ab");
        Add(Second, "cd");
        Assert.Equal([(First, 0), (Second, 0)], StartAll().Select(call => (call.Partition, call.Offset)));
    }

    [Fact]
    public void A_failing_record_backs_off_while_other_partitions_proceed()
    {
        Create(new() { Attempts = 4, RetryBackoffMax = TimeSpan.FromSeconds(3) });
        Add(First, "ab");
        foreach (var seconds in (int[])[1, 2, 3])
        {
            Assert.Equal(FailureAction.Retry, Fail(Start()));
            Add(Second, "c");
            Assert.Equal(Second, Assert.Single(RunAll()).Partition);
            Assert.Equal(TimeSpan.FromSeconds(seconds), _dispatcher.NextStart - _now);
            Assert.Equal(First, Assert.Single(_dispatcher.FindFailures()).Partition);
            _now = _dispatcher.NextStart;
        }

        Assert.Equal(FailureAction.Reject, Fail(Start()));
    }

    [Fact]
    public void The_attempt_count_survives_a_rebalance_and_excludes_cancelled_calls()
    {
        Create(new() { Attempts = 2, RetryBackoff = TimeSpan.Zero });
        Add(First, "a");
        Assert.Equal(FailureAction.Retry, Fail(Start()));
        var cancelled = Start();
        Assert.True(_dispatcher.Cancel(First));
        Assert.Equal(FailureAction.Redeliver, Fail(cancelled));
        Reassign(First);
        Add(First, "a");
        Assert.Equal(FailureAction.Reject, Fail(Start()));
    }

    [Fact]
    public void The_backoff_of_each_key_survives_rebalances()
    {
        Create(new() { Concurrency = 2 });
        Add(First, "ab");
        StartAll().ForEach(call => Fail(call));
        Reassign(First);
        Reassign(First);
        Add(First, "ab");
        Assert.Empty(StartAll());
        _now = _dispatcher.NextStart;
        Assert.Equal(TimeSpan.FromSeconds(1), _now);
        Assert.Equal([1, 1], StartAll().Select(call => call.First.Failure!.Attempts));
    }

    [Fact]
    public void Records_evicted_from_a_full_buffer_keep_their_backoff_or_completed_state_when_refetched()
    {
        Create(
            new()
            {
                Concurrency = 20,
                MaxBufferedBytes = 1_000_000,
                RetryBackoff = TimeSpan.FromMinutes(1),
            }
        );
        Add(First, "abcdefghijkl", valueBytes: 100_000);
        foreach (var call in StartAll())
        {
            if (call.Offset == 5)
                _dispatcher.Complete(call, _now);
            else
                Fail(call);
        }

        var plan = _dispatcher.PlanFetching(_now += Dispatcher.MaxBlockingTime);
        Assert.Equal([First], plan.Paused);
        Assert.Equal(3, _positions[First] = plan.Seeks[First].Offset);
        Assert.InRange(_dispatcher.SizeBytes, 300_000, 310_000);

        Add(First, "defg");
        Assert.Empty(StartAll());
        _now = TimeSpan.FromMinutes(1);
        Assert.Equal([0, 1, 2, 3, 4, 6], RunAll().Select(call => call.Offset));
        Assert.Equal((7, 0), (Committable(First), _dispatcher.SizeBytes));
    }

    [Fact]
    public void A_failed_batch_whose_first_record_fills_the_buffer_is_evicted_until_its_retry()
    {
        Create(new() { MaxBufferedBytes = 100_000 }, isBatched: true);
        Add(First, "abc", valueBytes: 100_000);
        Fail(Start());
        var plan = _dispatcher.PlanFetching(_now);
        Assert.Equal([First], plan.Paused);
        Assert.Equal((0, 0), (plan.Seeks[First].Offset, _dispatcher.SizeBytes));
        Assert.Equal(0, Assert.Single(_dispatcher.FindFailures()).Offset);
        Assert.Empty(_dispatcher.PlanFetching(TimeSpan.FromSeconds(1)).Paused);

        // The record is never fetched again if retention has deleted it.
        _dispatcher.PlanFetching(TimeSpan.FromMinutes(2));
        Assert.Empty(_dispatcher.FindFailures());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Many_waiting_partitions_with_large_records_stay_within_the_buffer_and_reach_their_last_attempt(bool isRetryTopic, bool isBatched)
    {
        const int Partitions = 50;
        var value = new byte[90_000];
        Create(
            new()
            {
                MaxBufferedBytes = 500_000,
                Attempts = 3,
                MaxBatchWait = TimeSpan.Zero,
            },
            isBatched
        );
        for (var index = 2; index < Partitions; index++)
        {
            _positions[new("orders", index)] = 0;
            _dispatcher.Assign(new("orders", index));
        }

        var (rejected, partitions) = (0, _positions.Keys.ToList());
        for (var step = 0; rejected < 2 * Partitions; step++)
        {
            Assert.True(step < 20_000, $"Only {rejected} records were rejected.");
            var plan = _dispatcher.PlanFetching(_now += TimeSpan.FromMilliseconds(10));
            foreach (var (evicted, position) in plan.Seeks)
                _positions[evicted] = position.Offset;
            var partition = partitions[step % Partitions];
            // The delay does not shrink, as if the writer's clock were ahead.
            while (!plan.DelaysPoll && !plan.Paused.Contains(partition) && _positions[partition] < 2)
                _dispatcher.Add(new(partition, _positions[partition]++, null, value), Uuid.Zero, _now, isRetryTopic ? TimeSpan.FromSeconds(10) : null);
            Assert.InRange(_dispatcher.SizeBytes, 0, 700_000);
            while (_dispatcher.TryStart(_now) is { } call)
            {
                Assert.Equal(call.Offset, Committable(call.Partition));
                Assert.True(!isRetryTopic || _now >= TimeSpan.FromSeconds(10));
                if (Fail(call) != FailureAction.Reject)
                    continue;
                Assert.Equal(3, call.First.Failure!.Attempts);
                _dispatcher.Complete(call, _now);
                rejected++;
            }
        }
    }

    [Fact]
    public void A_reassigned_partition_waits_for_its_abandoned_call()
    {
        Create(new() { Concurrency = 8 });
        Add(First, "a");
        var abandoned = Start();
        Reassign(First);
        Add(First, "a");
        Assert.Empty(StartAll());
        _dispatcher.Complete(abandoned, _now);
        Assert.Equal(0, Committable(First));
        Assert.Single(RunAll());
    }

    [Fact]
    public void Drain_processes_only_the_records_below_the_highest_started_offset()
    {
        Create(new() { Concurrency = 2 });
        Add(First, "aaabcd");
        var calls = StartAll();
        _dispatcher.Drain(First);
        calls.ForEach(call => _dispatcher.Complete(call, _now));
        Assert.False(_dispatcher.IsDrained(First));
        Assert.Equal([1, 2], RunAll().Select(call => call.Offset));
        Assert.True(_dispatcher.IsDrained(First));
        Assert.Equal(4, Committable(First));
    }

    [Fact]
    public void Completed_records_that_follow_a_stuck_record_count_toward_MaxBufferedRecords()
    {
        Create(new() { Concurrency = 2, MaxBufferedRecords = 4 });
        Add(First, "abcd");
        var stuck = Start();
        Assert.Equal(3, RunAll().Count);
        Assert.Equal([First], _dispatcher.PlanFetching(_now).Paused);
        _dispatcher.Complete(stuck, _now);
        Assert.True(_dispatcher.HasNewCapacity);
        Assert.Empty(_dispatcher.PlanFetching(_now).Paused);
    }

    [Fact]
    public void Polling_is_delayed_before_a_partition_is_paused_if_its_buffer_is_full_but_drains_quickly()
    {
        Create(new() { MaxBufferedRecords = 2 });
        Add(First, "ab");
        RunAll();
        Add(First, "ab");
        Assert.True(_dispatcher.PlanFetching(_now) is { DelaysPoll: true, Paused.Count: 0 });
        Assert.True(_dispatcher.PlanFetching(_now + Dispatcher.MaxPollDelay) is { DelaysPoll: false, Paused.Count: 1 });
    }

    [Fact]
    public void Stuck_partition_that_fills_the_buffer_drops_its_excess_records()
    {
        Create(new() { MaxBufferedBytes = 1_000_000 });
        Add(First, "abcdefghijkl", valueBytes: 100_000);
        Start();
        Assert.Equal(2, _dispatcher.PlanFetching(_now).Paused.Count);
        var plan = _dispatcher.PlanFetching(_now + Dispatcher.MaxBlockingTime);
        Assert.Equal(3, plan.Seeks[First].Offset);
        Assert.Equal([First], plan.Paused);
        Assert.InRange(_dispatcher.SizeBytes, 300_000, 310_000);
    }

    [Fact]
    public void Batch_waits_until_it_is_full_or_MaxBatchWait_elapses()
    {
        Create(new() { MaxBatchSize = 3, MaxBatchWait = TimeSpan.FromSeconds(1) }, isBatched: true);
        Add(First, "abcd");
        Assert.Equal(3, Assert.Single(RunAll()).Records.Count);
        _now = _dispatcher.NextStart;
        Assert.Equal((TimeSpan.FromSeconds(1), 3), (_now, Assert.Single(RunAll()).Offset));
    }

    [Fact]
    public void A_batch_that_exhausts_its_attempts_is_split_into_single_records_and_batching_then_resumes()
    {
        Create(new() { MaxBatchSize = 2, Attempts = 1 }, isBatched: true);
        Add(First, "abcd");
        Assert.Equal(FailureAction.Split, Fail(Start()));
        Assert.Equal([1, 1, 2], RunAll().Select(call => call.Records.Count));
    }

    [Theory, InlineData(0), InlineData(317), InlineData(499)]
    public void A_failing_record_of_a_large_batch_is_found_by_halving_and_gets_all_attempts(int failing)
    {
        Create(new() { Attempts = 3 }, isBatched: true);
        Add(First, new string('a', 500));
        List<long> completed = [];
        List<FailureAction> alone = [];
        for (var calls = 1; Committable(First) < 500; calls++)
        {
            Assert.InRange(calls, 1, 23);
            _now += TimeSpan.FromMinutes(1);
            var call = Start();
            var action = call.Records.Any(record => record.Id.Offset == failing) ? Fail(call) : (FailureAction?)null;
            if (action is not null && call.Records.Count == 1)
                alone.Add(action.Value);
            if (action is FailureAction.Retry or FailureAction.Split)
                continue;
            completed.AddRange(call.Records.Select(static record => record.Id.Offset));
            _dispatcher.Complete(call, _now);
        }

        Assert.Equal([FailureAction.Retry, FailureAction.Retry, FailureAction.Reject], alone);
        Assert.Equal(Enumerable.Sequence(0L, 499, 1), completed);
    }

    [Fact]
    public void Key_order_limits_and_commit_safety_hold_under_random_events()
    {
        for (var seed = 1; seed <= 60; seed++)
        {
            try
            {
                RunRandomEvents(new Random(seed));
            }
            catch (Exception error)
            {
                throw new InvalidOperationException($"Seed {seed} failed.", error);
            }
        }
    }

    private void RunRandomEvents(Random random)
    {
        const int Records = 150,
            MaxPoll = 20,
            ValueBytes = 1000;
        var options = new HandlerOptions
        {
            Concurrency = random.Next(1, 6),
            MaxBufferedRecords = 30,
            MaxBufferedBytes = random.Next(3) == 0 ? 2000 : 20_000,
            MaxBatchSize = 7,
        };
        Create(options, isBatched: random.Next(3) == 0);
        (_positions[First], _positions[Second]) = (0, 0);
        var keys = new string(random.GetItems("aaabcde".AsSpan(), Records));
        HashSet<(TopicPartition, long)> handled = [];
        List<Call> running = [];
        for (var step = 0; Committable(First) + Committable(Second) < 2 * Records; step++)
        {
            Assert.True(step < 20_000, "No progress.");
            _now += TimeSpan.FromMilliseconds(random.Next(1000));
            var partition = random.Next(2) == 0 ? First : Second;
            var plan = _dispatcher.PlanFetching(_now);
            foreach (var (trimmed, position) in plan.Seeks)
                _positions[trimmed] = position.Offset;
            var from = (int)_positions[partition];
            if (!plan.DelaysPoll && !plan.Paused.Contains(partition))
                Add(partition, keys[from..Math.Min(Records, from + random.Next(MaxPoll))], ValueBytes);
            if (random.Next(100) == 0)
                Reassign(partition);
            foreach (var call in StartAll())
            {
                var earlier = Enumerable.Range(0, (int)call.Offset).Where(offset => keys[offset] == keys[(int)call.Offset]);
                Assert.All(earlier, offset => Assert.Contains((call.Partition, offset), handled));
                Assert.DoesNotContain(running, other => other.Partition == call.Partition && keys[(int)other.Offset] == keys[(int)call.Offset]);
                running.Add(call);
            }

            Assert.InRange(running.Count, 0, options.Concurrency!.Value);
            Assert.InRange(_dispatcher.SizeBytes, 0, options.MaxBufferedBytes + (MaxPoll * (ValueBytes + 400)));
            Assert.DoesNotContain(Enumerable.Range(0, (int)Committable(partition)), offset => !handled.Contains((partition, offset)));
            if (running.Count == 0)
                continue;
            var ended = running[random.Next(running.Count)];
            running.Remove(ended);
            if (random.Next(10) == 0)
            {
                _dispatcher.Fail(ended, Error, FailureKind.Retriable, isDeserialization: random.Next(2) == 0, _now);
                continue;
            }

            handled.UnionWith(ended.Records.Select(record => (ended.Partition, record.Record.Offset)));
            _dispatcher.Complete(ended, _now);
        }

        Assert.Equal(2 * Records, handled.Count);
    }

    private void Create(HandlerOptions options, bool isBatched = false)
    {
        _dispatcher = new Dispatcher(options, isBatched);
        _dispatcher.Assign(First);
        _dispatcher.Assign(Second);
    }

    // One record per character, which is its key. A dash is a null key.
    private void Add(TopicPartition partition, string keys, int valueBytes = 0)
    {
        foreach (var key in keys)
            _dispatcher.Add(new(partition, _positions[partition]++, key == '-' ? null : [(byte)key], new byte[valueBytes]), Uuid.Zero, _now);
    }

    private void Reassign(TopicPartition partition)
    {
        _positions[partition] = Committable(partition);
        _dispatcher.Remove(partition, _now);
        _dispatcher.Assign(partition);
    }

    private long Committable(TopicPartition partition) => _dispatcher.FirstIncomplete(partition)?.Position.Offset ?? _positions[partition];

    private Call Start() => Assert.IsType<Call>(_dispatcher.TryStart(_now));

    private FailureAction Fail(Call call) => _dispatcher.Fail(call, Error, FailureKind.Retriable, isDeserialization: false, _now);

    private List<Call> StartAll()
    {
        List<Call> calls = [];
        while (_dispatcher.TryStart(_now) is { } call)
            calls.Add(call);
        return calls;
    }

    private List<Call> RunAll()
    {
        List<Call> calls = [];
        while (_dispatcher.TryStart(_now) is { } call)
        {
            calls.Add(call);
            _dispatcher.Complete(call, _now);
        }

        return calls;
    }
}
