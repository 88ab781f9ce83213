using Barnabas.Connect.Mirror.Formats;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Mirror.Translation;

/// <summary>Follows the offset index topic of a flow, and looks up source offsets in it. Not thread-safe.</summary>
internal sealed class OffsetIndex(InternalTopicReader reader)
{
    private readonly Dictionary<TopicPartition, Dictionary<ReplicatedLog, LogIndex>> _logs = [];

    // The results of the last call, so that a group that does not move causes no reads.
    private Dictionary<(ReplicatedLog Log, long Upstream), long> _nextRecords = [];

    /// <summary>Reads the new blocks.</summary>
    public Task CatchUpAsync(CancellationToken cancellationToken) => reader.ReadNewAsync(Add, _logs.Clear, cancellationToken);

    /// <summary>Whether the index has seen this partition replicated to the remote topic with the given ID.</summary>
    public bool IsReplicated(ReplicatedLog log) => IndexesOf(log.Partition).Keys.Any(known => known.TargetId == log.TargetId);

    /// <summary>Whether the partition was once replicated to another remote topic, whose offsets mean nothing in the current one.</summary>
    public bool HasOtherTarget(ReplicatedLog log) => IndexesOf(log.Partition).Keys.Any(known => known.TargetId != log.TargetId);

    public async Task<Dictionary<(ReplicatedLog Log, long Upstream), OffsetLookup>> LookUpAsync(
        IEnumerable<(ReplicatedLog Log, long Upstream)> offsets,
        CancellationToken cancellationToken
    )
    {
        var lookups = offsets.Distinct().ToDictionary(offset => offset, offset => new OffsetLookup(offset.Upstream));
        List<(long First, long Last)> ranges = [];
        List<(ReplicatedLog Log, OffsetLookup Lookup)> unfinished = [];
        foreach (var (offset, lookup) in lookups)
        {
            if (_nextRecords.TryGetValue(offset, out var downstream))
            {
                lookup.AddNextRecord(downstream);
                continue;
            }

            // Blocks that were written before the source cluster had topic IDs remain valid after its upgrade.
            foreach (var log in new[] { offset.Log, offset.Log with { SourceId = Uuid.Zero } }.Distinct())
            {
                if (IndexesOf(log.Partition).GetValueOrDefault(log)?.Begin(lookup) is not { Count: > 0 } needed)
                    continue;
                ranges.AddRange(needed);
                unfinished.Add((log, lookup));
            }
        }

        var byLog = unfinished.ToLookup(pair => pair.Log, pair => pair.Lookup);
        foreach (var (first, last) in Merge(ranges))
            await reader.ReadAsync(first, last + 1, Show, cancellationToken);
        _nextRecords = lookups.Where(pair => pair.Value.NextRecord is not null).ToDictionary(pair => pair.Key, pair => pair.Value.NextRecord!.Value);
        return lookups;

        void Show(in RecordView record)
        {
            if (IndexBlock.Parse(record.KeyBytes, record.ValueBytes) is { Runs.Length: > 0 } block)
                foreach (var lookup in byLog[block.Log])
                    lookup.Add(block);
        }
    }

    // Reading a short gap is cheaper than another seek.
    private static List<(long First, long Last)> Merge(List<(long First, long Last)> ranges)
    {
        const int maxGap = 1000;
        List<(long First, long Last)> merged = [];
        foreach (var range in ranges.Order())
        {
            if (merged.Count > 0 && range.First <= merged[^1].Last + maxGap)
                merged[^1] = (merged[^1].First, Math.Max(merged[^1].Last, range.Last));
            else
                merged.Add(range);
        }

        return merged;
    }

    private Dictionary<ReplicatedLog, LogIndex> IndexesOf(TopicPartition partition) => _logs.GetValueOrDefault(partition) ?? [];

    private void Add(in RecordView record)
    {
        var block = IndexBlock.Parse(record.KeyBytes, record.ValueBytes);
        var indexes = _logs[block.Log.Partition] = IndexesOf(block.Log.Partition);
        if (!indexes.TryGetValue(block.Log, out var index))
            indexes[block.Log] = index = new LogIndex();
        index.Add(block, record.Offset);
    }
}
