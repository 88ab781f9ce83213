using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Metadata.Image;

/// <summary>Presents the partitions of a topic as a dictionary, without copying them.</summary>
internal sealed class AllPartitions(TopicImage topic) : IReadOnlyDictionary<int, PartitionRegistration>
{
    public int Count => topic.PartitionCount;

    public IEnumerable<int> Keys => topic.Partitions.Select(partition => partition.Key);

    public IEnumerable<PartitionRegistration> Values => topic.Partitions.Select(partition => partition.Value);

    public PartitionRegistration this[int key] => topic.Partition(key) ?? throw new KeyNotFoundException($"Topic {topic.Name} has no partition {key}.");

    public bool ContainsKey(int key) => topic.Partition(key) is not null;

    public bool TryGetValue(int key, [MaybeNullWhen(false)] out PartitionRegistration value) => (value = topic.Partition(key)) is not null;

    public IEnumerator<KeyValuePair<int, PartitionRegistration>> GetEnumerator() => topic.Partitions.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
