using Barnabas.Protocol;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// Tracks the records that a consumer group has processed, across all members. Each partition must be processed in order, with repeats only after a lost
/// commit, and must have one owner per generation.
/// </summary>
internal sealed class Progress(Trial trial, string group)
{
    private readonly Dictionary<int, SortedList<long, string>> _processed = Enumerable
        .Range(0, Trial.Partitions)
        .ToDictionary(partition => partition, _ => new SortedList<long, string>());
    private readonly Dictionary<(int Generation, int Partition), string> _owners = [];

    internal void Own(string member, int generation, TopicPartition partition)
    {
        if (generation < 0)
            return;
        var owner = _owners.GetValueOrDefault((generation, partition.Partition), member);
        trial.Hold(owner == member, $"{group}: {partition} belongs to {owner} and to {member} in generation {generation}");
        _owners[(generation, partition.Partition)] = member;
    }

    internal void Process(string member, int partition, long offset, string value)
    {
        var processed = _processed[partition];
        if (processed.Count == 0 || offset > processed.GetKeyAtIndex(processed.Count - 1))
            processed.Add(offset, value);
        else
            trial.Hold(
                processed.GetValueOrDefault(offset) == value,
                $"{group}: {member} reads {value} at {offset} of partition {partition}, which the group had left out until "
                    + $"{processed.GetKeyAtIndex(processed.Count - 1)}"
            );
    }

    /// <summary>Checks that every stored record was processed.</summary>
    internal void Check(IReadOnlyList<Stored> stored)
    {
        foreach (var record in stored)
            trial.Hold(_processed[record.Partition].GetValueOrDefault(record.Offset) == record.Value, $"{group}: no member processed {record}");
    }
}
