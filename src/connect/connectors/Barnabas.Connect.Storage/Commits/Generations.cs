using System.Text;
using Barnabas.Connect.Storage.Stores;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>
/// Numbers the histories of a partition whose offsets are unrelated: re-created topics, topics of the same name on other clusters, and the records after
/// a truncation. The number is part of the file names. All connectors share one file per number, which contains the topic ID.
/// </summary>
internal sealed class Generations(IFileStore store, string directory, string? topicId)
{
    /// <summary>Lower than every generation.</summary>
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
