using Barnabas.Client.Producer;

namespace Barnabas.Operations.Tests.Support;

/// <summary>Transactions that write to all partitions, and their outcomes. Every fourth one is aborted. A record's key is its transaction.</summary>
internal sealed class TransactionHistory(Cluster cluster, string topic, int partitions) : IAsyncDisposable
{
    private const int RecordsPerPartition = 2;

    private readonly List<StoredRecord> _committed = [];

    // A transaction whose commit failed may or may not be visible.
    private readonly List<StoredRecord[]> _unknown = [];
    private Task _writing = Task.CompletedTask;
    private volatile bool _isStopping;
    private volatile int _commits;
    private int _next;

    public string Topic => topic;

    public override string ToString() => $"{_next} transactions: {_commits} committed, {_unknown.Count} with an unknown outcome";

    public void Start() => _writing = Task.Run(WriteAsync);

    public Task StopAsync()
    {
        _isStopping = true;
        return _writing;
    }

    /// <summary>Waits for enough commits that a transaction is also aborted.</summary>
    public async Task WaitForProgressAsync()
    {
        var goal = _commits + 5;
        await Eventually.TrueAsync(() => _writing.IsCompleted || _commits >= goal, $"The producer of {topic} does not commit.");
        if (_writing.IsCompleted)
            await _writing;
    }

    /// <summary>Asserts that exactly the committed transactions were read, whole and in order, with each record at the offset of its acknowledgement.</summary>
    public void AssertComplete(IReadOnlyList<StoredRecord> records)
    {
        var visible = records.Select(record => record.Key).ToHashSet();
        var expected = _committed.Concat(_unknown.Where(transaction => visible.Contains(transaction[0].Key)).SelectMany(transaction => transaction));
        Assert.Equal(expected.OrderBy(record => (record.Partition, record.Value)), records.OrderBy(record => record.Partition));
    }

    // After a failed assertion the cluster may be down, and the producer's timeout would hide that assertion.
    public async ValueTask DisposeAsync() => await Task.WhenAny(StopAsync(), Task.Delay(TimeSpan.FromSeconds(5)));

    private async Task WriteAsync()
    {
        // A session returns after a commit that follows the stop, so no transaction stays open.
        for (var isDone = false; !isDone; )
            await Eventually.SucceedsAsync(async () => isDone = await RunSessionAsync());
    }

    // Sessions are short, because the timeout for retrying one includes its successful part.
    private async Task<bool> RunSessionAsync()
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
        for (var count = 0; count < 100; count++)
        {
            var number = _next++;
            producer.BeginTransaction();
            var records = await Task.WhenAll(Enumerable.Range(0, partitions * RecordsPerPartition).Select(index => SendAsync(producer, number, index)));
            if (number % 4 == 3)
            {
                await producer.AbortTransactionAsync();
                continue;
            }
            _unknown.Add(records);
            await producer.CommitTransactionAsync();
            _unknown.Remove(records);
            _committed.AddRange(records);
            _commits++;
            if (_isStopping)
                return true;
            await Task.Delay(TimeSpan.FromMilliseconds(40));
        }
        return false;
    }

    // The values sort in the order of sending.
    private async Task<StoredRecord> SendAsync(Producer<string, string?> producer, int transaction, int index)
    {
        var record = new StoredRecord(index % partitions, 0, $"{transaction}", $"{transaction:D9}{index:D3}".PadRight(200, '.'));
        var report = await producer.ProduceAsync(new(topic, record.Key, record.Value) { Partition = record.Partition });
        return record with { Offset = report.Offset };
    }
}
