using System.Text;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Tests.Support;

/// <summary>A simulated store with renames.</summary>
internal sealed class MemoryStore(SortedDictionary<string, byte[]>? shared = null) : SimulatedFileStore(shared);

/// <summary>Reads the dataset of the topic <c>t</c>.</summary>
internal static class StoredData
{
    extension(SimulatedFileStore store)
    {
        public List<string> DataFiles => [.. store.Files.Keys.Where(path => path.StartsWith("topics/t/", StringComparison.Ordinal))];

        public List<string> Lines =>
            [.. store.DataFiles.SelectMany(path => Encoding.UTF8.GetString(store.Files[path]).Split('\n', StringSplitOptions.RemoveEmptyEntries))];
    }
}
