using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.Interop.Tests.History;

/// <summary>Runs Barnabas.Client in the test's process.</summary>
internal sealed class BarnabasHistoryClient : HistoryClient
{
    private static readonly TimeSpan s_pollTimeout = TimeSpan.FromMilliseconds(300);

    private readonly ConcurrentQueue<string> _events = [];
    private readonly CancellationTokenSource _disposed = new();
    private readonly string[] _servers;
    private readonly Task _producer;
    private readonly Task _members;
    private volatile bool _stopsProducing;

    public BarnabasHistoryClient(string bootstrap, int seed)
    {
        _servers = bootstrap.Split(',');
        _producer = RunAsync(() => ProduceAsync(new(seed)));
        _members = Task.WhenAll(RunAsync(() => RejoinAsync(new(seed + 1), ConsumeAsync)), RunAsync(() => RejoinAsync(new(seed + 2), ShareAsync)));
    }

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public override Task<IReadOnlyList<string>> EventsAsync() => Task.FromResult<IReadOnlyList<string>>([.. _events]);

    public override Task StopProducingAsync()
    {
        _stopsProducing = true;
        return _producer;
    }

    public override async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        await Task.WhenAll(StopProducingAsync(), _members);
        _disposed.Dispose();
    }

    private async Task RunAsync(Func<Task> work)
    {
        try
        {
            await Task.Run(work);
        }
        catch (KafkaException exception)
        {
            _events.Enqueue($"fatal {exception}");
        }
    }

    private async Task ProduceAsync(Random random)
    {
        await using var producer = new Producer<string?, string>(
            new ProducerOptions
            {
                BootstrapServers = _servers,
                TransactionalId = "barnabas",
                TransactionTimeout = TimeSpan.FromMinutes(5),
            }
        );
        await producer.InitTransactionsAsync();
        for (var number = 0; !_stopsProducing; number++)
        {
            var name = $"barnabas-{number}";
            producer.BeginTransaction();
            try
            {
                var deliveries = new List<Task>();
                for (var index = 0; index < ClientHistory.RecordsPerTransaction; index++)
                {
                    deliveries.Add(
                        producer.ProduceAsync(new(ClientHistory.Topic, null, $"{name}/{index}") { Partition = random.Next(ClientHistory.Partitions) })
                    );
                    await Task.Delay(random.Next(30));
                }
                await Task.WhenAll(deliveries);
                if (random.Next(5) > 0)
                {
                    _events.Enqueue($"committing {name}");
                    await producer.CommitTransactionAsync();
                    _events.Enqueue($"committed {name}");
                    continue;
                }
            }
            catch (KafkaException exception) when (exception is not FatalTransactionException)
            {
                _events.Enqueue($"error {name} {exception.Message}");
            }
            await producer.AbortTransactionAsync();
            _events.Enqueue($"aborted {name}");
        }
    }

    /// <summary>Replaces a group member every few seconds.</summary>
    private async Task RejoinAsync(Random random, Func<CancellationToken, Task> member)
    {
        while (!_disposed.IsCancellationRequested)
        {
            using var lifetime = CancellationTokenSource.CreateLinkedTokenSource(_disposed.Token);
            lifetime.CancelAfter(random.Next(4000, 15_000));
            await member(lifetime.Token);
        }
    }

    private async Task ConsumeAsync(CancellationToken lifetime)
    {
        await using var consumer = new Consumer<string?, string>(
            new ConsumerOptions
            {
                BootstrapServers = _servers,
                GroupId = "consumers",
                GroupProtocol = GroupProtocol.Consumer,
                EnableAutoCommit = false,
                AutoOffsetReset = OffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadCommitted,
            }
        );
        consumer.Subscribe([ClientHistory.Topic]);
        while (!lifetime.IsCancellationRequested)
        {
            var (started, offsets) = (Now, new Dictionary<TopicPartition, OffsetAndMetadata>());
            foreach (var record in await consumer.PollAsync(s_pollTimeout, CancellationToken.None))
            {
                _events.Enqueue($"consumed {record.TopicPartition.Partition} {record.Offset} {record.Value} {started}");
                offsets[record.TopicPartition] = new(record.Offset + 1);
            }
            try
            {
                await consumer.CommitAsync(offsets, cancellationToken: CancellationToken.None);
                foreach (var (partition, committed) in offsets)
                    _events.Enqueue($"offset {partition.Partition} {committed.Offset} {Now}");
            }
            catch (KafkaException exception)
            {
                _events.Enqueue($"error {exception.Message}");
            }
        }
    }

    private async Task ShareAsync(CancellationToken lifetime)
    {
        await using var consumer = new ShareConsumer<string?, string>(
            new()
            {
                BootstrapServers = _servers,
                GroupId = "queue",
                ShareAcknowledgementMode = ShareAcknowledgementMode.Explicit,
            }
        );
        consumer.Subscribe(ClientHistory.Topic);
        while (!lifetime.IsCancellationRequested)
        {
            var records = await consumer.PollAsync(s_pollTimeout, CancellationToken.None);
            foreach (var delivered in records)
            {
                _events.Enqueue($"delivered {delivered.Record.TopicPartition.Partition} {delivered.Record.Offset} {delivered.Record.Value}");
                consumer.Acknowledge(delivered);
            }
            var errors = await consumer.CommitAsync(CancellationToken.None);
            foreach (var (record, _) in records)
            {
                if (errors.TryGetValue(record.TopicPartition, out var error) && error is null)
                    _events.Enqueue($"accepted {record.TopicPartition.Partition} {record.Offset}");
            }
        }
    }
}
