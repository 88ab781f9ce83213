using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// A transactional consume-transform-produce loop. Checks that the output topic contains each input record exactly once and in order, despite process failures.
/// </summary>
internal sealed class Transformers : Actor
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(500);

    private readonly IReadOnlyList<Actor> _writers;
    private readonly ClientFleet _crew;
    private readonly ConsumerOptions _options;
    private readonly string _output;
    private IReadOnlyList<Stored> _written = [];
    private string? _missing;

    /// <param name="trial">The trial whose topic is consumed.</param>
    /// <param name="name">The group ID, which is also the name of the output topic.</param>
    /// <param name="writers">The producers. The input topic's end offsets are final once they finish.</param>
    internal Transformers(Trial trial, string name, IReadOnlyList<Actor> writers)
        : base(trial, name)
    {
        _writers = writers;
        _output = name;
        _crew = new ClientFleet(trial, name, 2, TransformAsync);
        _options = ClientFleet.Consumer(trial, name) with { IsolationLevel = IsolationLevel.ReadCommitted, EnableAutoCommit = false };
    }

    public override string ToString() => $"{Name} ({_options.GroupProtocol}, {_missing})";

    internal override async Task PrepareAsync(AdminClient admin) =>
        _ = (await admin.CreateTopicsAsync([new NewTopic { Name = _output, PartitionCount = Trial.Partitions }]))[_output].Value;

    internal override void Check(IReadOnlyList<Stored> stored)
    {
        for (var partition = 0; partition < Trial.Partitions; partition++)
        {
            var read = stored.Where(record => record.Partition == partition).Select(Transform).ToList();
            var written = _written.Where(record => record.Partition == partition).Select(record => record.Value).ToList();
            for (var i = 0; i < Math.Max(read.Count, written.Count); i++)
                Trial.Hold(
                    read.ElementAtOrDefault(i) == written.ElementAtOrDefault(i),
                    $"{Name}: partition {partition} has {written.ElementAtOrDefault(i)} as record {i}, expected {read.ElementAtOrDefault(i)}"
                );
        }
    }

    protected override async Task RunAsync(SimulatedProcess process, ClientEnvironment environment)
    {
        await _crew.RunAsync(process);
        await Task.WhenAll(_writers.Select(writer => writer.Done));
        var ends = (await Stored.ReadAsync(Trial.Cluster.BootstrapServers, Trial.Topic, environment))
            .GroupBy(record => record.Partition)
            .ToDictionary(partition => new TopicPartition(Trial.Topic, partition.Key), partition => partition.Max(record => record.Offset) + 1);
        await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = Trial.Cluster.BootstrapServers }, environment))
        {
            do
            {
                await Task.Delay(PollTimeout, process.Time);
                var committed = (
                    await admin.ListGroupOffsetsAsync(
                        new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [Name] = [.. ends.Keys] },
                        requireStable: true
                    )
                )[Name].Value;
                _missing = string.Join(
                    ", ",
                    ends.Where(end => (committed[end.Key]?.Offset ?? 0) < end.Value).Select(end => $"{end.Key} at {committed[end.Key]?.Offset} of {end.Value}")
                );
            } while (_missing.Length > 0);
        }
        await _crew.FinishAsync();
        _written = await Stored.ReadAsync(Trial.Cluster.BootstrapServers, _output, environment);
    }

    private static string Transform(Stored record) => Transform(record.Offset, record.Value);

    private static string Transform(long offset, string value) => $"{value} from {offset}";

    private async Task TransformAsync(ClientFleet.Worker hand, ClientEnvironment environment)
    {
        while (!hand.ShouldStop)
        {
            await using var consumer = new Consumer<string?, string?>(_options, Deserializers.Utf8, Deserializers.Utf8, environment);
            await using var producer = new Producer<string?, string?>(
                new ProducerOptions
                {
                    BootstrapServers = Trial.Cluster.BootstrapServers,
                    TransactionalId = hand.Name,
                    Linger = TimeSpan.FromMilliseconds(1),
                    RequestTimeout = TimeSpan.FromSeconds(2),
                    DeliveryTimeout = TimeSpan.FromSeconds(20),
                    TransactionTimeout = TimeSpan.FromSeconds(20),
                    MaxBlock = TimeSpan.FromSeconds(20),
                },
                Serializers.Utf8,
                Serializers.Utf8,
                environment
            );
            try
            {
                await producer.InitTransactionsAsync();
                consumer.Subscribe([Trial.Topic]);
                while (!hand.ShouldStop)
                {
                    if (await consumer.PollAsync(PollTimeout) is { Count: > 0 } records)
                        await TransactAsync(hand, consumer, producer, records);
                }
            }
            catch (KafkaException e)
            {
                Trial.World.LogEvent(hand.Name, $"restarts: {e.Message}");
            }
        }
    }

    private async Task TransactAsync(
        ClientFleet.Worker hand,
        Consumer<string?, string?> consumer,
        Producer<string?, string?> producer,
        IReadOnlyList<ConsumeResult<string?, string?>> records
    )
    {
        producer.BeginTransaction();
        try
        {
            foreach (var record in records)
                _ = producer.ProduceAsync(new(_output, record.Key, Transform(record.Offset, record.Value!)) { Partition = record.Partition });
            if (Trial.Random.Next(5) == 0)
                await Task.Delay(PollTimeout * Trial.Random.NextDouble(), hand.Process.Time);
            await producer.SendOffsetsToTransactionAsync(records.NextOffsets(), consumer.GroupMetadata);
            await producer.CommitTransactionAsync();
        }
        catch (TransactionAbortableException e)
        {
            Trial.World.LogEvent(hand.Name, $"aborts: {e.Message}");
            await producer.AbortTransactionAsync();
            foreach (var partition in records.GroupBy(record => record.TopicPartition))
            {
                if (consumer.Assignment.Contains(partition.Key))
                    consumer.Seek(partition.Key, partition.Min(record => record.Offset));
            }
        }
    }
}
