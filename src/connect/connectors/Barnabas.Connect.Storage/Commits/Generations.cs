using System.Text;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>
/// Assigns a generation number to each independent sequence of offsets in a partition. A re-created topic, a topic of the same name on another cluster, and a
/// log truncation each start a new generation. The number is part of the data file names. Each generation is recorded in one file, which contains the topic ID
/// and is shared by all connectors.
/// </summary>
internal sealed class Generations(IFileStore store, string directory, string? topicId)
{
    /// <summary>The value that means that no generation is assigned. It is lower than every generation number.</summary>
    public const int Unassigned = -1;

    private readonly byte[] _owner = Encoding.UTF8.GetBytes($"{topicId}\n");

    /// <summary>Returns the topic's latest generation. Starts a new generation if the topic has none with a number above <paramref name="after"/>.</summary>
    public async Task<int> FindOrStartAsync(int after, CancellationToken cancellationToken)
    {
        while (true)
        {
            var entries = await store.ListAsync(directory, cancellationToken);
            var known = entries
                .Select(entry => VersionedFile.VersionOf(entry.Name) is { } number && entry.Name == VersionedFile.NameOf(number) ? number : -1)
                .Where(number => number > after && number < int.MaxValue)
                .Select(number => (int)number)
                .OrderDescending()
                .ToList();
            foreach (var generation in known)
            {
                if (await store.ReadAsync(PathOf(generation), cancellationToken) is { } owner && owner.AsSpan().SequenceEqual(_owner))
                    return generation;
            }

            var next = known.FirstOrDefault(after) + 1;
            if (await store.TryCreateAsync(PathOf(next), _owner, cancellationToken))
                return next;
        }
    }

    private string PathOf(int generation) => $"{directory}/{VersionedFile.NameOf(generation)}";
}
