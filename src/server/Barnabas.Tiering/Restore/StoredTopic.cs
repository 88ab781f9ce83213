using System.Globalization;
using Barnabas.Protocol;
using Barnabas.Tiering.Layouts;
using Barnabas.Tiering.Stores;

namespace Barnabas.Tiering.Restore;

/// <summary>A topic that a listing of the store has found. A name that was deleted and re-created can have several, with different IDs.</summary>
/// <param name="Name">The topic's name.</param>
/// <param name="Id">The topic ID.</param>
/// <param name="Layout">The layout of its objects.</param>
/// <param name="Partitions">The partitions that have a directory, in ascending order; never empty.</param>
internal sealed record StoredTopic(string Name, Uuid Id, SegmentLayout Layout, IReadOnlyList<int> Partitions)
{
    /// <summary>The directory in which <c>LocalTieredStorage</c> keeps all partitions.</summary>
    public const string LocalDirectory = "kafka-tiered-storage";

    public const int IdLength = 22;

    /// <summary>Lists the topics of both layouts that have objects, by name.</summary>
    /// <param name="store">The store.</param>
    /// <param name="keyPrefix">The text that precedes every key of Aiven's layout. It need not end with a slash.</param>
    /// <param name="name">The topic name to look for, or null for all topics.</param>
    /// <param name="cancellation">Cancels the listing.</param>
    /// <exception cref="IOException">The store failed.</exception>
    /// <exception cref="RestoreException">The location has no topics.</exception>
    public static async Task<List<StoredTopic>> ListAsync(IRemoteStore store, string keyPrefix, string? name, CancellationToken cancellation)
    {
        var parent = keyPrefix[..(keyPrefix.LastIndexOf('/') + 1)];
        var directories = (await ListDirectoriesAsync(store, parent, cancellation)).FindAll(entry =>
            (parent + entry).StartsWith(keyPrefix, StringComparison.Ordinal)
        );
        List<(TopicIdPartition Partition, SegmentLayout Layout)> found = [];
        var aiven = new AivenLayout(store, keyPrefix, chunkBytes: 0, customFields: []);
        var hasTopics = false;
        foreach (var directory in directories)
        {
            if (SplitId((parent + directory)[keyPrefix.Length..]) is not var (topic, id))
                continue;
            hasTopics = true;
            if (name is not null && topic != name)
                continue;
            foreach (var entry in await ListDirectoriesAsync(store, $"{parent}{directory}/", cancellation))
            {
                if (ParsePartition(entry) is { } partition)
                    found.Add((new(id, topic, partition), aiven));
            }
        }

        if (keyPrefix.Length == 0 && directories.Contains(LocalDirectory))
        {
            hasTopics = true;
            var local = new LocalTieredStorageLayout(store);
            foreach (var directory in await ListDirectoriesAsync(store, LocalDirectory + "/", cancellation))
            {
                if (SplitId(directory) is var (text, id) && text.LastIndexOf('-') is > 0 and var dash && ParsePartition(text[(dash + 1)..]) is { } partition)
                    found.Add((new(id, text[..dash], partition), local));
            }
        }

        if (!hasTopics)
        {
            var advice =
                directories.Count == 0 ? "" : $" If the cluster used a prefix, add it. The location contains: {string.Join(", ", directories.Take(10))}";
            throw new RestoreException($"Found no tiered topics in {store.NameOf(keyPrefix)}.{advice}");
        }

        List<StoredTopic> topics = [];
        foreach (var group in found.Where(item => name is null || item.Partition.Topic == name).GroupBy(static item => (item.Partition.TopicId, item.Layout)))
        {
            var partitions = group.Select(static item => item.Partition.Partition).Order();
            var topic = new StoredTopic(group.First().Partition.Topic, group.Key.TopicId, group.Key.Layout, [.. partitions]);
            if (await topic.HasObjectsAsync(cancellation))
                topics.Add(topic);
        }
        return [.. topics.OrderBy(static topic => topic.Name, StringComparer.Ordinal).ThenBy(static topic => topic.Id)];
    }

    /// <summary>Selects one of the topics that have the same name.</summary>
    /// <param name="topics">The stored topics with that name.</param>
    /// <param name="name">The name.</param>
    /// <param name="id">The ID that the user has chosen, or null.</param>
    /// <param name="targetId">The ID of the new topic, or null. It is among the stored topics if it is tiered to the same location.</param>
    /// <exception cref="RestoreException">No topic matches, or several do.</exception>
    public static StoredTopic Choose(IReadOnlyList<StoredTopic> topics, string name, Uuid? id, Uuid? targetId = null)
    {
        if (id is null && topics.Count > 1)
            topics = [.. topics.Where(topic => topic.Id != targetId)];
        var ids = string.Join(", ", topics.Select(static topic => topic.Id));
        return topics.Where(topic => id is null || topic.Id == id).ToList() switch
        {
            [var only] => only,
            _ when topics.Count == 0 => throw new RestoreException($"The store has no topic {name}. `barnabas tiered-storage list` shows its topics."),
            [] => throw new RestoreException($"The store has no topic {name} with the ID {id}. It has: {ids}"),
            _ => throw new RestoreException(
                $"The store has several topics named {name}, with the IDs {ids}. Compare them with `barnabas tiered-storage list`, and add --topic-id."
            ),
        };
    }

    public TopicIdPartition PartitionOf(int partition) => new(Id, Name, partition);

    // A deleted topic can leave empty directories.
    private async Task<bool> HasObjectsAsync(CancellationToken cancellation)
    {
        foreach (var partition in Partitions)
        {
            if ((await Layout.Store.ListAsync(Layout.PrefixOf(PartitionOf(partition)), cancellation)).Any(static name => name != DeletionMarker.Name))
                return true;
        }
        return false;
    }

    private static async Task<List<string>> ListDirectoriesAsync(IRemoteStore store, string prefix, CancellationToken cancellation) =>
        [.. (await store.ListAsync(prefix, cancellation)).Where(static name => name.EndsWith('/')).Select(static name => name[..^1])];

    // Both a topic name and an ID can contain dashes, but an ID has a fixed length.
    private static (string Text, Uuid Id)? SplitId(string name) =>
        name.Length > IdLength + 1 && name[^(IdLength + 1)] == '-' && Uuid.TryParse(name[^IdLength..], out var id) ? (name[..^(IdLength + 1)], id) : null;

    private static int? ParsePartition(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
