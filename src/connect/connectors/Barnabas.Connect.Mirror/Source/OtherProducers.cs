using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>Reports the gaps in remote logs that other producers have caused. Belongs to the worker's journal writer.</summary>
internal sealed class OtherProducers(FlowSession session)
{
    private readonly Dictionary<ReplicatedPartition, TargetGap> _unread = [];

    /// <summary>Reports a gap, or keeps it for <see cref="ReadGapsAsync"/> if it may consist of transaction markers.</summary>
    /// <exception cref="ConnectException">The flow is exclusive, so the transaction must be aborted.</exception>
    public void Add(ReplicatedPartition partition, TargetGap gap)
    {
        // A partition that is known to be shared would need a read in every transaction.
        if (!gap.MayBeMarkers || partition.ForeignOffsets > 0 || !_unread.TryAdd(partition, gap))
            Report(partition, gap);
    }

    /// <summary>Reports the remaining gaps, except for those that are confirmed to have no records.</summary>
    /// <inheritdoc cref="Add" path="/exception"/>
    public async ValueTask ReadGapsAsync(CancellationToken cancellationToken)
    {
        if (_unread.Count == 0)
            return;
        var options = InternalTopicReader.OptionsFor(session.Config.Target) with
        {
            IsolationLevel = IsolationLevel.ReadUncommitted,
            AutoOffsetReset = OffsetReset.None,
        };
        await using var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, session.Environment);
        var ranges = _unread.ToDictionary(pair => pair.Key.Target, pair => (pair.Value.From, pair.Value.To));
        var contents = await RecordSearch.RunAsync(consumer, ranges, session.Time, cancellationToken);
        foreach (var (partition, gap) in _unread.Where(pair => contents[pair.Key.Target] != RangeContents.NoRecords))
            Report(partition, gap);
        _unread.Clear();
    }

    private void Report(ReplicatedPartition partition, TargetGap gap)
    {
        partition.ForeignOffsets += gap.Unexplained;
        var problem = $"Another producer appears to have written to {partition.Target} on the target.";
        if (ExclusiveTarget.IsRequiredBy(session.Config))
            throw new ConnectException(problem);
        session.Warnings.Set($"shared {partition.Target}", $"{problem} A group that resumes at a translated offset skips that producer's earlier records.");
    }
}
