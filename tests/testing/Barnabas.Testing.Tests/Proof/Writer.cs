using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// An idempotent producer. Checks that acknowledged records are stored exactly once and in order. Unacknowledged records may be stored, but never duplicated or
/// reordered.
/// </summary>
internal sealed class Writer(Trial trial, string name) : Actor(trial, name)
{
    private readonly Dictionary<int, List<(int Number, long Offset)>> _acknowledged = Enumerable
        .Range(0, Trial.Partitions)
        .ToDictionary(partition => partition, _ => new List<(int, long)>());
    private int _life;
    private int _failedLife;

    internal override void Check(IReadOnlyList<Stored> stored)
    {
        foreach (var (partition, acknowledged) in _acknowledged)
        {
            var there = stored.Where(record => record.Partition == partition && record.Key == Name).ToList();
            for (var i = 1; i < there.Count; i++)
                Trial.Hold(
                    NumberOf(there[i]) > NumberOf(there[i - 1]),
                    $"{Name}: partition {partition} has {there[i].Value} at {there[i].Offset} after {there[i - 1].Value}"
                );
            var found = there.ToDictionary(NumberOf, record => record.Offset);
            foreach (var (number, offset) in acknowledged)
            {
                Trial.Hold(
                    found.TryGetValue(number, out var at),
                    $"{Name}: record {number} was acknowledged at offset {offset} of partition {partition} but is missing"
                );
                Trial.Hold(offset < 0 || at == offset, $"{Name}: record {number} was acknowledged at offset {offset} of partition {partition} but is at {at}");
            }
        }
    }

    protected override async Task RunAsync(SimulatedProcess process, ClientEnvironment environment)
    {
        var number = 0;
        while (!Trial.IsOver)
        {
            await using var producer = new Producer<string?, string?>(
                new ProducerOptions
                {
                    BootstrapServers = Trial.Cluster.BootstrapServers,
                    Linger = TimeSpan.FromMilliseconds(1),
                    RequestTimeout = TimeSpan.FromSeconds(2),
                    DeliveryTimeout = TimeSpan.FromSeconds(60),
                },
                Serializers.Utf8,
                Serializers.Utf8,
                environment
            );
            _life++;
            var deliveries = new List<Task<bool>>();
            while (!Trial.IsOver && deliveries.TrueForAll(delivery => !delivery.IsCompleted || delivery.Result))
            {
                for (var i = 0; i < Trial.Random.Next(1, 5); i++)
                    deliveries.Add(DeliverAsync(producer, number++));
                await Task.Delay(TimeSpan.FromMilliseconds(Trial.Random.Next(200)), process.Time);
            }
            // A failed record may reach the log after later records, so the next producer starts only when all deliveries have completed.
            await Task.WhenAll(deliveries);
        }
    }

    private static int NumberOf(Stored record) => int.Parse(record.Value, CultureInfo.InvariantCulture);

    private async Task<bool> DeliverAsync(Producer<string?, string?> producer, int number)
    {
        try
        {
            var report = await producer.ProduceAsync(new(Trial.Topic, Name, $"{number}") { Partition = number % Trial.Partitions });
            _acknowledged[report.TopicPartition.Partition].Add((number, report.Offset));
            return true;
        }
        catch (KafkaException e)
        {
            if (_failedLife != _life)
                Trial.World.LogEvent(Name, $"record {number} failed (later failures are not logged): {e.Message}");
            _failedLife = _life;
            return false;
        }
    }
}
