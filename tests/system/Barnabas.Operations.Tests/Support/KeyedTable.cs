using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.Operations.Tests.Support;

/// <summary>
/// Transactions that update and delete keys of a compacted topic and commit a group offset, with a model of the resulting table. Some transactions are
/// aborted. One with an unknown outcome is repeated until it commits, so the model is exact.
/// </summary>
internal sealed class KeyedTable(Cluster cluster, string topic, int seed) : IAsyncDisposable
{
    public const int Partitions = 2;
    private const int Keys = 300;

    private readonly Random _random = new(seed);
    private readonly SortedDictionary<string, string> _model = new(StringComparer.Ordinal);
    private Task _writing = Task.CompletedTask;
    private volatile bool _isStopping;

    public string Topic => topic;

    public int Committed { get; private set; }

    public int Aborted { get; private set; }

    private TopicPartition OffsetPartition => new(topic, 0);

    public void Start()
    {
        _isStopping = false;
        _writing = Task.Run(WriteAsync);
    }

    public Task StopAsync()
    {
        _isStopping = true;
        return _writing;
    }

    /// <summary>Empties the model, after the topic was deleted and created again.</summary>
    public void Clear() => _model.Clear();

    public void AssertTable(IReadOnlyList<StoredRecord> records)
    {
        var table = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var record in records)
        {
            Assert.NotEqual(nameof(Aborted), record.Value);
            Apply(table, record.Key, record.Value);
        }
        Assert.Equal(_model.ToList(), table.ToList());
    }

    public async Task AssertCommittedOffsetAsync()
    {
        var groups = new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [topic] = [OffsetPartition] };
        var offsets = await Eventually.ResultAsync(async () => (await cluster.Admin.ListGroupOffsetsAsync(groups, requireStable: true))[topic].Value);
        Assert.Equal(Committed, offsets[OffsetPartition]?.Offset);
    }

    // After a failed assertion the cluster may be down, and the producer's timeout would hide that assertion.
    public async ValueTask DisposeAsync() => await Task.WhenAny(StopAsync(), Task.Delay(TimeSpan.FromSeconds(5)));

    private static void Apply(SortedDictionary<string, string> table, string key, string? value)
    {
        if (value is null)
            table.Remove(key);
        else
            table[key] = value;
    }

    private async Task WriteAsync()
    {
        var changes = NextChanges();
        await Eventually.SucceedsAsync(SessionAsync);

        async Task SessionAsync()
        {
            await using var producer = new Producer<string, string?>(
                new ProducerOptions
                {
                    BootstrapServers = cluster.BootstrapServers,
                    TransactionalId = topic,
                    RequestTimeout = TimeSpan.FromSeconds(5),
                }
            );
            await producer.InitTransactionsAsync();
            do
            {
                if (_random.Next(4) == 0)
                {
                    await SendAsync(producer, [.. NextChanges().Select(change => (change.Key, (string?)nameof(Aborted)))], long.MaxValue);
                    await producer.AbortTransactionAsync();
                    Aborted++;
                }
                await SendAsync(producer, changes, Committed + 1);
                await producer.CommitTransactionAsync();
                Committed++;
                changes.ForEach(change => Apply(_model, change.Key, change.Value));
                changes = NextChanges();
                await Task.Delay(TimeSpan.FromMilliseconds(40));
            } while (!_isStopping);
        }
    }

    private async Task SendAsync(Producer<string, string?> producer, List<(string Key, string? Value)> changes, long offset)
    {
        producer.BeginTransaction();
        await Task.WhenAll(changes.Select(async change => await producer.ProduceAsync(new(topic, change.Key, change.Value))));
        await producer.SendOffsetsToTransactionAsync(
            new Dictionary<TopicPartition, OffsetAndMetadata> { [OffsetPartition] = new(offset) },
            new ConsumerGroupMetadata(topic)
        );
    }

    private List<(string Key, string? Value)> NextChanges() =>
        [.. Enumerable.Range(0, _random.Next(1, 9)).Select(_ => ($"key-{_random.Next(Keys)}", _random.Next(3) == 0 ? null : $"value-{_random.Next()}"))];
}
