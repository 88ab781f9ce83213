using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Testing.Tests.Proof.Operations;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>Reads pages of numbered rows from the partitions of a <see cref="SourceModel"/>.</summary>
internal sealed class TestSourceTask(PluginHost host) : SourceTask
{
    private const int MaxPageSize = 20;

    private readonly Dictionary<int, SourcePosition> _positions = [];
    private PluginInstance? _instance;
    private TransactionContext? _transactions;

    private PluginInstance Instance => host.Started(_instance);

    private SourceModel Model => (SourceModel)Instance.Model;

    public override async Task StartAsync(SourceTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _instance?.Require(false, "Start was called twice");
        var tasks = TaskSet.Parse(configs);
        _instance = new(host, host.ModelOf(configs), context.TaskNumber, tasks.ToString());
        _transactions = context.Transactions;
        await _instance.StartAsync(cancellationToken);
        List<int> partitions = [.. Enumerable.Range(0, SourceModel.Partitions).Where(partition => tasks.OwnerOf(partition) == context.TaskNumber)];
        var changes = partitions.ConvertAll(Model.LastChangeOf);
        var offsets = await context.Offsets.ReadAsync([.. partitions.Select(SourceModel.PartitionKey)], cancellationToken);
        foreach (var (partition, offset, change) in partitions.Zip(offsets, changes))
        {
            var committed = offset is null ? null : SourcePosition.Parse(offset);
            Model.OnOffsetRead(partition, committed, change);
            _positions[partition] = committed ?? Model.StartWithoutOffset(partition);
            _instance.Tell($"reads partition {partition} from {_positions[partition]}");
        }
    }

    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
    {
        var hasBacklog = _positions.Any(entry => Model.Rows - entry.Value.Next >= MaxPageSize);
        await Instance.CallAsync(Callback.Poll, cancellationToken, () =>
            Task.Delay(host.Trial.Random.UpToSeconds(hasBacklog ? 0.05 : 1.5), host.Process.Time, cancellationToken)
        );
        List<SourceRecord> records = [.. _positions.Keys.ToList().SelectMany(ReadPage)];
        if (records.Count == 0 || host.Trial.Random.OneIn(2))
            _transactions?.CommitTransaction();
        return records;
    }

    public override ValueTask CommitRecordAsync(SourceRecord record, RecordPlace? place) => new(Instance.CallAsync(Callback.CommitRecord, default));

    public override ValueTask CommitAsync(CancellationToken cancellationToken) => new(Instance.CallAsync(Callback.Commit, cancellationToken));

    public override Task StopAsync() => Instance.StopAsync();

    private List<SourceRecord> ReadPage(int partition)
    {
        var start = _positions[partition];
        var end = _positions[partition] = start with { Next = Math.Min(Model.Rows, start.Next + MaxPageSize), IsAfterAbandonment = Instance.IsAbandoned };
        var records = new List<SourceRecord>();
        for (var row = start.Next; row < end.Next; row++)
        {
            var record = new SourceRecord
            {
                Topic = Model.Topic,
                Partition = partition % Trial.Partitions,
                Value = (end with { Next = row }).ToString(),
                SourcePartition = SourceModel.PartitionKey(partition),
                SourceOffset = (Model.HasOneOffsetPerPoll ? end : end with { Next = row + 1 }).ToOffset(),
            };
            records.Add(record);

            // The transaction of an aborted row contains no other row.
            if (Model.IsAborted(row))
                _transactions!.AbortTransaction(record);
            else if (Model.AbortsRows && (Model.IsAborted(row + 1) || row + 1 == end.Next))
                _transactions!.CommitTransaction(record);
        }
        return records;
    }
}
