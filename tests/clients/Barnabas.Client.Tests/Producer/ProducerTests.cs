using System.Collections.Concurrent;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tests.Producer;

public sealed class ProducerTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Snappy)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public async Task Every_record_is_delivered_at_the_offset_that_is_reported(CompressionType type)
    {
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(broker, Options(broker) with { Compression = type });
        var deliveries = new List<Task<DeliveryReport>>();
        for (var i = 0; i < 5000; i++)
            deliveries.Add(producer.ProduceAsync(new("topic", $"key-{i % 50}", $"value-{i}"), Token));
        var reports = await Task.WhenAll(deliveries);
        for (var i = 0; i < reports.Length; i++)
        {
            Assert.Equal(Murmur2.PartitionForKey(System.Text.Encoding.UTF8.GetBytes($"key-{i % 50}"), 3), reports[i].TopicPartition.Partition);
            Assert.Equal($"value-{i}", broker.Values(reports[i].TopicPartition.Partition)[(int)reports[i].Offset]);
        }
        Assert.True(broker.ProduceRequests < 2500, $"{broker.ProduceRequests} requests for 5000 records");
    }

    [Theory]
    [InlineData(11)]
    [InlineData(12)]
    [InlineData(13)]
    [InlineData(14)]
    [InlineData(15)]
    [InlineData(16)]
    public async Task Records_are_stored_once_and_in_order_under_random_faults(int seed)
    {
        await using var broker = await ModelBroker.StartAsync();
        var random = new Random(seed);
        broker.FaultOf = (_, _) =>
            random.Next(10) switch
            {
                0 => Fault.CutBefore,
                1 => Fault.CutAfter,
                2 => new Fault(ErrorCode.NotLeaderOrFollower),
                3 => new Fault(ErrorCode.NotEnoughReplicas),
                _ => Fault.None,
            };
        await using var producer = Create(broker, Options(broker) with { BatchSizeBytes = 300, Linger = TimeSpan.Zero }, seed);
        var deliveries = new List<Task<DeliveryReport>>();
        for (var i = 0; i < 3000; i++)
            deliveries.Add(producer.ProduceAsync(new("topic", null, $"{i}") { Partition = i % 3 }, Token));
        await Task.WhenAll(deliveries);
        for (var partition = 0; partition < 3; partition++)
        {
            var expected = Enumerable.Range(0, 1000).Select(i => (string?)$"{i * 3 + partition}");
            Assert.True(expected.SequenceEqual(broker.Values(partition)), $"seed {seed}, partition {partition}");
        }
    }

    // A disconnect may be reported late, after later batches were stored through a new connection.
    [Fact]
    public async Task Batches_sent_after_an_unacknowledged_batch_stay_within_the_deduplication_window()
    {
        await using var broker = await ModelBroker.StartAsync();
        var isFirst = true;
        broker.FaultOf = (_, _) =>
        {
            var cuts = isFirst;
            isFirst = false;
            return cuts ? Fault.CutAfter : Fault.None;
        };
        using var slow = new SlowDisconnectLogger();
        var environment = broker.Environment() with { LoggerFactory = slow };
        await using var producer = new Producer<string?, string?>(
            Options(broker) with
            {
                BatchSizeBytes = 1,
                Linger = TimeSpan.Zero,
            },
            Serializers.Utf8,
            Serializers.Utf8,
            environment
        );
        var deliveries = new List<Task<DeliveryReport>> { producer.ProduceAsync(new("topic", null, "0") { Partition = 0 }, Token) };
        Assert.True(slow.Closing.Wait(TimeSpan.FromSeconds(20), Token));
        for (var i = 1; i < 20; i++)
            deliveries.Add(producer.ProduceAsync(new("topic", null, $"{i}") { Partition = 0 }, Token));
        SpinWait.SpinUntil(() => broker.Values(0).Count > 10, TimeSpan.FromMilliseconds(500));
        slow.Release.Set();
        await Task.WhenAll(deliveries);
        Assert.Equal(Enumerable.Range(0, 20).Select(i => (string?)$"{i}"), broker.Values(0));
        Assert.Equal(0, broker.Arrivals(0).Max(one => one.Epoch));
    }

    [Fact]
    public async Task Sequence_gap_triggers_an_epoch_bump()
    {
        await using var broker = await ModelBroker.StartAsync();
        var failed = false;
        broker.FaultOf = (_, batch) =>
        {
            if (failed || batch.BaseSequence == 0)
                return Fault.None;
            failed = true;
            return new Fault(ErrorCode.InvalidRecord);
        };
        await using var producer = Create(broker, Options(broker) with { Linger = TimeSpan.Zero });
        await producer.ProduceAsync(new("topic", null, "first") { Partition = 0 }, Token);
        var refused = await Assert.ThrowsAsync<ProduceException>(() => producer.ProduceAsync(new("topic", null, "second") { Partition = 0 }, Token));
        Assert.Equal(ErrorCode.InvalidRecord, refused.ErrorCode);
        await producer.ProduceAsync(new("topic", null, "third") { Partition = 0 }, Token);
        Assert.Equal(["first", "third"], broker.Values(0));
        Assert.Equal((1, 0), (broker.Arrivals(0)[^1].Epoch, broker.Arrivals(0)[^1].BaseSequence));
    }

    [Fact]
    public async Task Batch_with_an_unknown_outcome_keeps_its_sequence_number_when_an_earlier_batch_fails()
    {
        await using var broker = await ModelBroker.StartAsync();
        var attempted = new HashSet<int>();
        // Sequence numbers restart after the epoch bump, so the faults apply only to the first epoch.
        broker.FaultOf = (_, batch) =>
            batch.BaseSequence == 0 || batch.ProducerEpoch > 0 ? Fault.None
            : attempted.Add(batch.BaseSequence) ? new Fault(ErrorCode.NotEnoughReplicasAfterAppend)
            : batch.BaseSequence == 1 ? new Fault(ErrorCode.UnknownServerError)
            : Fault.None;
        await using var producer = Create(broker, Options(broker) with { Linger = TimeSpan.Zero, BatchSizeBytes = 1 });
        await producer.ProduceAsync(new("topic", null, "first") { Partition = 0 }, Token);

        var failing = producer.ProduceAsync(new("topic", null, "a") { Partition = 0 }, Token);
        await producer.ProduceAsync(new("topic", null, "b") { Partition = 0 }, Token);
        await Assert.ThrowsAsync<ProduceException>(() => failing);
        await producer.ProduceAsync(new("topic", null, "c") { Partition = 0 }, Token);

        Assert.Equal(["first", "a", "b", "c"], broker.Values(0));
    }

    [Fact]
    public async Task Producer_bumps_its_epoch_if_the_broker_lost_earlier_records()
    {
        await using var broker = await ModelBroker.StartAsync();
        var answers = new Queue<ErrorCode>([ErrorCode.None, ErrorCode.OutOfOrderSequenceNumber, ErrorCode.UnknownProducerId]);
        broker.FaultOf = (_, _) => new Fault(answers.TryDequeue(out var error) ? error : ErrorCode.None);
        await using var producer = Create(broker, Options(broker) with { Linger = TimeSpan.Zero });
        await producer.ProduceAsync(new("topic", null, "first") { Partition = 0 }, Token);
        await producer.ProduceAsync(new("topic", null, "second") { Partition = 0 }, Token);
        Assert.Equal(["first", "second"], broker.Values(0));
        Assert.Equal([0, 0, 1, 2], broker.Arrivals(0).Select(one => (int)one.Epoch));
    }

    [Fact]
    public async Task The_records_after_a_rejected_one_are_retried_without_a_backoff()
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.MaxBatchBytes = 2000;
        var backoff = TimeSpan.FromHours(1);
        var options = Options(broker) with { Linger = TimeSpan.FromSeconds(10), RetryBackoff = backoff, RetryBackoffMax = backoff };
        await using var producer = Create(broker, options);
        foreach (var value in (string[])["before", new('x', 3000), "after"])
            await producer.EnqueueAsync(new("topic", null, value) { Partition = 0 }, Token);

        await Record.ExceptionAsync(() => producer.FlushAsync(Token));

        Assert.Equal(["before", "after"], broker.Values(0));
    }

    [Fact]
    public async Task A_batch_too_large_for_the_node_is_split_until_it_fits()
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.MaxBatchBytes = 2000;
        await using var producer = Create(broker, Options(broker) with { BatchSizeBytes = 60_000, Linger = TimeSpan.FromMilliseconds(20) });
        var deliveries = new List<Task<DeliveryReport>>();
        for (var i = 0; i < 400; i++)
            deliveries.Add(producer.ProduceAsync(new("topic", null, $"{i}-{new string('x', 100)}") { Partition = 1 }, Token));
        var flush = producer.FlushAsync(Token);
        var reports = await Task.WhenAll(deliveries);
        await flush;
        Assert.Equal(Enumerable.Range(0, 400).Select(i => (long)i), reports.Select(one => one.Offset));
        Assert.Equal(Enumerable.Range(0, 400).Select(i => (string?)$"{i}-{new string('x', 100)}"), broker.Values(1));
    }

    [Theory]
    [InlineData(false, ErrorCode.None, 2000)]
    [InlineData(true, ErrorCode.None, 8000)]
    [InlineData(true, ErrorCode.MessageTooLarge, 8000)]
    [InlineData(true, ErrorCode.RecordListTooLarge, 8000)]
    public async Task A_backlog_enlarges_scaled_batches_which_are_split_if_the_topic_rejects_them(bool scales, ErrorCode rejection, int maxBytes)
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.InitProducerIdError = () => ErrorCode.CoordinatorLoadInProgress;
        broker.FaultOf = (_, batch) => batch.SizeInBytes > 2000 ? new Fault(rejection) : Fault.None;
        await using var producer = Create(broker, Options(broker) with { BatchSizeBytes = 2000, ScalesBatchSize = scales });
        List<string?> values = [.. Enumerable.Range(0, 400).Select(i => $"{i}".PadRight(100))];
        foreach (var value in values)
            await producer.EnqueueAsync(new("topic", null, value) { Partition = 1 }, Token);
        broker.InitProducerIdError = () => ErrorCode.None;
        await producer.FlushAsync(Token);
        Assert.Equal(values, broker.Values(1));
        Assert.InRange(broker.Arrivals(1).Max(arrival => arrival.SizeInBytes), maxBytes - 200, maxBytes);
    }

    [Fact]
    public async Task A_single_record_too_large_for_the_node_fails()
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.MaxBatchBytes = 200;
        await using var producer = Create(broker, Options(broker));
        var refused = await Assert.ThrowsAsync<ProduceException>(() => producer.ProduceAsync(new("topic", null, new string('x', 500)), Token));
        Assert.Equal(ErrorCode.MessageTooLarge, refused.ErrorCode);
    }

    [Fact]
    public async Task DuplicateSequenceNumber_is_treated_as_a_successful_delivery()
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.FaultOf = (_, _) => new Fault(ErrorCode.DuplicateSequenceNumber);
        await using var producer = Create(broker, Options(broker));
        Assert.Equal(-1, (await producer.ProduceAsync(new("topic", null, "value"), Token)).Offset);
    }

    [Fact]
    public async Task Record_errors_fail_the_whole_batch_with_per_record_messages()
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.FaultOf = (_, _) =>
            new Fault(ErrorCode.InvalidRecord)
            {
                RecordErrors = [new ProduceResponse.BatchIndexAndErrorMessage { BatchIndex = 1, BatchIndexErrorMessage = "no key" }],
            };
        await using var producer = Create(broker, Options(broker) with { Linger = TimeSpan.FromSeconds(10) });
        // Load the metadata first, so that both records go into one batch.
        await producer.PartitionsForAsync("topic", Token);
        Task<DeliveryReport>[] deliveries = [.. Enumerable.Range(0, 2).Select(i => producer.ProduceAsync(new("topic", null, $"{i}") { Partition = 0 }, Token))];
        await producer.FlushAsync(Token);
        Assert.StartsWith("Failed to append record because", (await Assert.ThrowsAsync<ProduceException>(() => deliveries[0])).Message);
        Assert.Equal("no key", (await Assert.ThrowsAsync<ProduceException>(() => deliveries[1])).Message);
    }

    [Fact]
    public async Task With_acks_0_a_record_is_reported_as_delivered_once_sent()
    {
        await using var broker = await ModelBroker.StartAsync();
        await using (var producer = Create(broker, Options(broker) with { Acks = Acks.None }))
        {
            Assert.Equal(-1, (await producer.ProduceAsync(new("topic", null, "value") { Partition = 2 }, Token)).Offset);
            Assert.False(producer.Options.IsIdempotent);
        }
        SpinWait.SpinUntil(() => broker.Values(2).Count == 1, TimeSpan.FromSeconds(10));
        Assert.Equal(["value"], broker.Values(2));
    }

    [Fact]
    public async Task One_in_flight_request_preserves_order_without_idempotence()
    {
        await using var broker = await ModelBroker.StartAsync();
        var random = new Random(3);
        broker.FaultOf = (_, _) => random.Next(3) == 0 ? new Fault(ErrorCode.NotEnoughReplicas) : Fault.None;
        await using var producer = Create(
            broker,
            Options(broker) with
            {
                EnableIdempotence = false,
                MaxInFlightRequests = 1,
                BatchSizeBytes = 200,
                Linger = TimeSpan.Zero,
            }
        );
        await Task.WhenAll(Enumerable.Range(0, 500).Select(i => producer.ProduceAsync(new("topic", null, $"{i}") { Partition = 0 }, Token)));
        Assert.Equal(Enumerable.Range(0, 500).Select(i => (string?)$"{i}"), broker.Values(0));
    }

    [Fact]
    public async Task Produce_uses_topic_names_if_the_broker_does_not_support_topic_ids()
    {
        await using var broker = await ModelBroker.StartAsync(builder => builder.ProduceVersion = 7);
        await using var producer = Create(broker, Options(broker));
        Assert.Equal(0, (await producer.ProduceAsync(new("topic", null, "value") { Partition = 0 }, Token)).Offset);
    }

    [Fact]
    public async Task Keyless_records_stick_to_a_partition_per_batch_and_eventually_reach_all_partitions()
    {
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(broker, Options(broker) with { BatchSizeBytes = 1000, Linger = TimeSpan.FromMilliseconds(1) });
        var reports = await Task.WhenAll(Enumerable.Range(0, 3000).Select(i => producer.ProduceAsync(new("topic", null, $"{i}"), Token)));
        Assert.Equal(3, reports.Select(one => one.TopicPartition.Partition).Distinct().Count());
        var changes = reports.Zip(reports.Skip(1)).Count(pair => pair.First.TopicPartition != pair.Second.TopicPartition);
        Assert.InRange(changes, 3, 300);
    }

    [Fact]
    public async Task Send_waits_up_to_max_block_ms_if_the_buffer_is_full()
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.FaultOf = (_, _) => new Fault(ErrorCode.NotEnoughReplicas);
        await using var producer = Create(
            broker,
            Options(broker) with
            {
                BufferMemoryBytes = 20_000,
                BatchSizeBytes = 10_000,
                MaxBlock = TimeSpan.FromMilliseconds(200),
                CloseTimeout = TimeSpan.Zero,
            }
        );

        // The first connection can take longer than the blocking time.
        await producer.Cluster.Metadata.GetTopicAsync("topic", Token);
        await producer.EnqueueAsync(new("topic", null, new string('x', 9000)) { Partition = 0 }, (_, _) => { }, Token);
        await producer.EnqueueAsync(new("topic", null, new string('x', 9000)) { Partition = 1 }, (_, _) => { }, Token);
        var blocked = await Assert.ThrowsAsync<KafkaTimeoutException>(() => producer.ProduceAsync(new("topic", null, "value") { Partition = 2 }, Token));
        Assert.StartsWith("Failed to allocate 10000 bytes within the configured max blocking time 200 ms.", blocked.Message);
        using var cancelled = new CancellationTokenSource();
        var waiting = producer.ProduceAsync(new("topic", null, "value") { Partition = 2 }, cancelled.Token);
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task Released_buffer_memory_unblocks_waiting_sends()
    {
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(
            broker,
            Options(broker) with
            {
                BufferMemoryBytes = 20_000,
                BatchSizeBytes = 5000,
                Linger = TimeSpan.FromMilliseconds(50),
            }
        );
        var deliveries = Enumerable.Range(0, 300).Select(i => producer.ProduceAsync(new("topic", null, new string('x', 900)), Token));
        Assert.Equal(300, (await Task.WhenAll(deliveries)).Length);
    }

    [Fact]
    public async Task A_record_not_delivered_in_time_fails()
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.FaultOf = (_, _) => new Fault(ErrorCode.NotEnoughReplicas);
        await using var producer = Create(
            broker,
            Options(broker) with
            {
                DeliveryTimeout = TimeSpan.FromMilliseconds(400),
                RequestTimeout = TimeSpan.FromMilliseconds(200),
            }
        );
        var late = await Assert.ThrowsAsync<ProduceException>(() => producer.ProduceAsync(new("topic", null, "value") { Partition = 0 }, Token));
        var expired = Assert.IsType<KafkaTimeoutException>(late.InnerException);
        Assert.StartsWith("Expiring 1 record(s) for topic-0:", late.Message);
        Assert.Equal(ErrorCode.NotEnoughReplicas, Assert.IsType<KafkaException>(expired.InnerException, exactMatch: false).ErrorCode);
    }

    [Fact]
    public async Task Delivery_fails_when_retries_are_exhausted()
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.FaultOf = (_, _) => new Fault(ErrorCode.NotEnoughReplicas);
        await using var producer = Create(broker, Options(broker) with { Retries = 3 });
        var failed = await Assert.ThrowsAsync<ProduceException>(() => producer.ProduceAsync(new("topic", null, "value") { Partition = 0 }, Token));
        Assert.Equal(ErrorCode.NotEnoughReplicas, failed.ErrorCode);
        Assert.Equal(4, broker.Arrivals(0).Count);
    }

    [Fact]
    public async Task Send_to_an_unknown_topic_or_partition_times_out()
    {
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(broker, Options(broker) with { MaxBlock = TimeSpan.FromMilliseconds(200) });
        // The first connection can take longer than the blocking time.
        await producer.Cluster.Metadata.GetTopicAsync("topic", Token);
        var missing = await Assert.ThrowsAsync<KafkaTimeoutException>(() => producer.ProduceAsync(new("nowhere", null, "value"), Token));
        Assert.Equal("Topic nowhere not present in metadata after 200 ms.", missing.Message);
        var partition = await Assert.ThrowsAsync<KafkaTimeoutException>(() => producer.ProduceAsync(new("topic", null, "value") { Partition = 7 }, Token));
        Assert.Equal("Partition 7 of topic topic with partition count 3 is not present in metadata after 200 ms.", partition.Message);
        Assert.Equal(3, (await producer.PartitionsForAsync("topic", Token)).Count);
    }

    [Fact]
    public async Task Record_above_max_request_size_is_rejected_immediately()
    {
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(broker, Options(broker) with { MaxRequestSizeBytes = 1000 });
        var refused = await Assert.ThrowsAsync<KafkaException>(() => producer.ProduceAsync(new("topic", null, new string('x', 1000)), Token));
        Assert.Equal(
            "The message is 1086 bytes when serialized which is larger than 1000, which is the value of the max.request.size configuration.",
            refused.Message
        );
    }

    [Fact]
    public async Task Authorization_error_of_a_batch_names_the_topic()
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.FaultOf = (_, _) => new Fault(ErrorCode.TopicAuthorizationFailed);
        await using var producer = Create(broker, Options(broker));
        var error = await Assert.ThrowsAsync<ProduceException>(() => producer.ProduceAsync(new("topic", null, "value"), Token));
        Assert.Equal("Not authorized to access topics: [topic]", error.Message);
    }

    [Fact]
    public async Task Cancelling_ProduceAsync_does_not_prevent_delivery_of_an_already_buffered_record()
    {
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(broker, Options(broker) with { Linger = TimeSpan.FromSeconds(80) });
        await producer.EnqueueAsync(new("topic", null, "first") { Partition = 0 }, Token);
        using var cancellation = new CancellationTokenSource();
        var delivery = producer.ProduceAsync(new("topic", null, "second") { Partition = 0 }, cancellation.Token);
        await cancellation.CancelAsync();
        Assert.Equal(cancellation.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => delivery)).CancellationToken);
        await producer.FlushAsync(Token);
        Assert.Equal(["first", "second"], broker.Values(0));
    }

    [Fact]
    public async Task Produce_fails_while_InitProducerId_is_unauthorized_and_recovers_once_it_is_authorized()
    {
        await using var broker = await ModelBroker.StartAsync();
        broker.InitProducerIdError = () => ErrorCode.ClusterAuthorizationFailed;
        await using var producer = Create(broker, Options(broker));
        var refused = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(new("topic", null, "value"), Token));
        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, refused.ErrorCode);
        await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(new("topic", null, "value"), Token));
        broker.InitProducerIdError = () => ErrorCode.None;
        Assert.Equal(0, (await producer.ProduceAsync(new("topic", null, "value"), Token)).Offset);
    }

    [Theory]
    [InlineData(30_000)]
    [InlineData(Timeout.Infinite)]
    public async Task Closing_delivers_sends_that_are_still_waiting_for_metadata(int timeoutMs)
    {
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(broker, Options(broker));
        var deliveries = Enumerable.Range(0, 3).Select(number => producer.ProduceAsync(new("topic", null, $"{number}") { Partition = 0 }, Token)).ToList();
        await producer.CloseAsync(TimeSpan.FromMilliseconds(timeoutMs));
        await Task.WhenAll(deliveries);
        Assert.Equal(["0", "1", "2"], broker.Values(0));
    }

    [Fact]
    public async Task Second_disposal_waits_for_the_first()
    {
        await using var broker = await ModelBroker.StartAsync();
        var producer = Create(broker, Options(broker));
        var delivery = producer.ProduceAsync(new("topic", null, "value") { Partition = 0 }, Token);
        var first = producer.DisposeAsync();
        await producer.DisposeAsync();
        Assert.Equal(["value"], broker.Values(0));
        await Task.WhenAll(first.AsTask(), delivery);
    }

    [Fact]
    public async Task Disposal_flushes_buffered_records_and_rejects_new_ones()
    {
        await using var broker = await ModelBroker.StartAsync();
        var producer = Create(broker, Options(broker) with { Linger = TimeSpan.FromSeconds(60) });
        var delivery = producer.ProduceAsync(new("topic", null, "value") { Partition = 0 }, Token);
        await producer.PartitionsForAsync("topic", Token);
        while (!producer.TryEnqueue(new("topic", null, "another") { Partition = 0 }, null))
            await Task.Yield();
        await producer.DisposeAsync();
        Assert.Equal(0, (await delivery).Offset);
        Assert.Equal(["value", "another"], broker.Values(0));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => producer.ProduceAsync(new("topic", null, "value"), Token));
    }

    [Fact]
    public async Task Disposal_does_not_wait_for_an_unreachable_broker()
    {
        var broker = await ModelBroker.StartAsync();
        var producer = Create(broker, Options(broker) with { CloseTimeout = TimeSpan.FromMilliseconds(100) });
        await producer.ProduceAsync(new("topic", null, "value"), Token);
        await broker.DisposeAsync();
        broker.Transport.Faults.CutAll();
        var lost = producer.ProduceAsync(new("topic", null, "value"), Token);
        await producer.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(10), Token);
        await Assert.ThrowsAsync<ProduceException>(() => lost);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Delivery_handlers_are_called_in_order(bool isIdempotent)
    {
        const int Count = 3000;
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(broker, Options(broker) with { EnableIdempotence = isIdempotent, BatchSizeBytes = 300, Linger = TimeSpan.Zero });
        await producer.PartitionsForAsync("topic", Token);
        var told = new ConcurrentQueue<(long, object?)>();
        var handler = new Recorder(told);
        for (var i = 0; i < Count; i++)
            await producer.EnqueueAsync(new("topic", null, $"{i}") { Partition = 0 }, handler, i, Token);
        var called = new TaskCompletionSource<DeliveryReport>();
        await producer.EnqueueAsync(new("topic", null, "last") { Partition = 0 }, (report, error) => called.SetResult(report), Token);
        await producer.FlushAsync(Token);
        Assert.Equal(Enumerable.Range(0, Count).Select(i => ((long)i, (object?)i)), told);
        Assert.Equal(Count, (await called.Task).Offset);
    }

    [Fact]
    public async Task Round_robin_partitioner_distributes_records_evenly()
    {
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(broker, Options(broker) with { Partitioner = Partitioners.RoundRobin() });
        var reports = await Task.WhenAll(Enumerable.Range(0, 9).Select(i => producer.ProduceAsync(new("topic", "key", $"{i}"), Token)));
        Assert.All(reports.GroupBy(one => one.TopicPartition), group => Assert.Equal(3, group.Count()));
    }

    private static ProducerOptions Options(ModelBroker broker) =>
        new()
        {
            BootstrapServers = [broker.Address],
            RetryBackoff = TimeSpan.FromMilliseconds(1),
            RetryBackoffMax = TimeSpan.FromMilliseconds(5),
            ReconnectBackoff = TimeSpan.FromMilliseconds(1),
            ReconnectBackoffMax = TimeSpan.FromMilliseconds(5),
            CloseTimeout = TimeSpan.FromSeconds(10),
        };

    private static Producer<string?, string?> Create(ModelBroker broker, ProducerOptions options, int seed = 1) =>
        new(options, Serializers.Utf8, Serializers.Utf8, broker.Environment(seed));

    private sealed class SlowDisconnectLogger : ILoggerFactory, ILogger
    {
        public ManualResetEventSlim Closing { get; } = new();

        public ManualResetEventSlim Release { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void AddProvider(ILoggerProvider provider) { }

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (eventId.Name != "Closed" || Closing.IsSet)
                return;
            Closing.Set();
            Release.Wait(TimeSpan.FromSeconds(20));
        }

        public void Dispose()
        {
            Release.Set();
            Closing.Dispose();
            Release.Dispose();
        }
    }

    private sealed class Recorder(ConcurrentQueue<(long, object?)> told) : IDeliveryHandler
    {
        public void OnDelivery(in DeliveryReport report, KafkaException? error, object? state)
        {
            Assert.Null(error);
            told.Enqueue((report.Offset, state));
        }
    }
}
