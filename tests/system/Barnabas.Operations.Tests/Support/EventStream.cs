using System.Collections.Concurrent;
using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.Operations.Tests.Support;

/// <summary>Continuous acks=all load on one topic, and a model of what the topic must contain. A failed delivery fails the test.</summary>
internal sealed class EventStream(Cluster cluster, string topic, int partitions) : IAsyncDisposable
{
    private const int Keys = 50;
    private const int RecordsPerBurst = 21;
    private static readonly TimeSpan BurstInterval = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<(int Partition, long Offset), int> _acknowledged = new();
    private readonly long[] _logStartOffsets = new long[partitions];
    private Task _producing = Task.CompletedTask;
    private volatile bool _isStopping;
    private int _next;

    public string Topic => topic;

    public int Acknowledged => _acknowledged.Count;

    /// <summary>Creates the topic "orders" and produces to it until at least some records are acknowledged.</summary>
    public static async Task<EventStream> StartAsync(Cluster cluster, short replicationFactor = 3)
    {
        var stream = new EventStream(cluster, "orders", partitions: 3);
        await cluster.CreateTopicAsync(stream.Topic, 3, replicationFactor);
        stream.Start();
        await stream.WaitForProgressAsync();
        return stream;
    }

    public void Start()
    {
        if (!_producing.IsCompletedSuccessfully)
            return;
        _isStopping = false;
        _producing = Task.Run(ProduceAsync);
    }

    public Task StopAsync()
    {
        _isStopping = true;
        return _producing;
    }

    /// <summary>Waits until every partition has acknowledged records that were sent after this call.</summary>
    public async Task WaitForProgressAsync()
    {
        var goal = Acknowledged + (2 * RecordsPerBurst);
        await Eventually.TrueAsync(() => _producing.IsCompleted || Acknowledged >= goal, $"The producer of {topic} gets no acknowledgements.");
        if (_producing.IsCompleted)
            await _producing;
    }

    /// <summary>Deletes the older half of a partition, which usually ends in the middle of a batch.</summary>
    public async Task DeleteRecordsAsync(int partition)
    {
        var newest = _acknowledged.Keys.Where(key => key.Partition == partition).Select(key => key.Offset).DefaultIfEmpty().Max();
        var before = new Dictionary<TopicPartition, long> { [new(topic, partition)] = (_logStartOffsets[partition] + newest) / 2 };
        await Eventually.NoProblemAsync(async () => (await cluster.Admin.DeleteRecordsAsync(before)).Values.Single().Error?.Message);
        _logStartOffsets[partition] = before.Values.Single();
    }

    /// <summary>Asserts that exactly the acknowledged records are stored, each at the offset of its acknowledgement.</summary>
    public void AssertComplete(IReadOnlyList<StoredRecord> records)
    {
        var expected = _acknowledged
            .Where(entry => entry.Key.Offset >= _logStartOffsets[entry.Key.Partition])
            .OrderBy(entry => entry.Key)
            .Select(entry => Record(entry.Key, entry.Value));
        Assert.Equal(expected, records.OrderBy(record => record.Partition));
    }

    /// <summary>For a topic with retention or compaction: asserts that every stored record was acknowledged at its offset.</summary>
    public void AssertSubset(IReadOnlyList<StoredRecord> records)
    {
        foreach (var record in records)
        {
            Assert.True(_acknowledged.TryGetValue((record.Partition, record.Offset), out var number), $"{record} of {topic} was never acknowledged.");
            Assert.Equal(Record((record.Partition, record.Offset), number), record);
        }
    }

    /// <summary>
    /// The check that ends every procedure: each replica can lead and has all records, and the cluster still accepts writes and loses nothing when
    /// <paramref name="victim"/> fails.
    /// </summary>
    public async Task AssertSurvivesFailureOfAsync(ClusterNode victim)
    {
        await StopAsync();
        await Replicas.CheckEachAsync(cluster, topic, AssertComplete);
        Start();
        await WaitForProgressAsync();
        await victim.KillAsync();
        await WaitForProgressAsync();
        await StopAsync();
        AssertComplete(await Replicas.ReadAsync(cluster, topic));
        // A metadata change shows that the quorum survived too.
        await cluster.CreateTopicAsync("created-after-the-failure", 1, 1);
        cluster.AssertNoCrash();
    }

    // After a failed assertion the cluster may be down, and the producer's timeout would hide that assertion.
    public async ValueTask DisposeAsync() => await Task.WhenAny(StopAsync(), Task.Delay(TimeSpan.FromSeconds(5)));

    private static StoredRecord Record((int Partition, long Offset) position, int number) =>
        new(position.Partition, position.Offset, $"key-{number % Keys}", $"{number}".PadRight(100, '.'));

    private async Task ProduceAsync()
    {
        await using var producer = new Producer<string, string?>(
            new ProducerOptions
            {
                BootstrapServers = cluster.BootstrapServers,
                RequestTimeout = TimeSpan.FromSeconds(5),
                Linger = TimeSpan.FromMilliseconds(2),
            }
        );
        while (!_isStopping)
        {
            await Task.WhenAll(Enumerable.Range(0, RecordsPerBurst).Select(_ => DeliverAsync(producer, _next++)));
            await Task.Delay(BurstInterval);
        }
    }

    private async Task DeliverAsync(Producer<string, string?> producer, int number)
    {
        var record = Record((number % partitions, 0), number);
        var report = await producer.ProduceAsync(new(topic, record.Key, record.Value) { Partition = record.Partition });
        Assert.True(_acknowledged.TryAdd((record.Partition, report.Offset), number), $"{topic}-{record.Partition} acknowledged offset {report.Offset} twice.");
    }
}
