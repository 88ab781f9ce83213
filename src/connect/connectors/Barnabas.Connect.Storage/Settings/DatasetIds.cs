using System.Security.Cryptography;
using System.Text;

namespace Barnabas.Connect.Storage.Settings;

/// <summary>Hashes of a connector's settings. Comparing them shows whether two connectors write the same dataset.</summary>
/// <param name="Location">Covers the format and the directories below a topic's directory.</param>
/// <param name="Content">Also covers the transforms, which can route, change and drop records.</param>
internal sealed record DatasetIds(string Location, string Content)
{
    public static DatasetIds Of(string[] locationSettings, IReadOnlyDictionary<string, string> configs)
    {
        var transforms = configs
            .Where(pair => pair.Key.Split('.')[0] is "transforms" or "predicates" && !string.IsNullOrEmpty(pair.Value))
            .Select(pair => $"{pair.Key}={pair.Value}")
            .Order(StringComparer.Ordinal);
        return new(Hash(locationSettings), Hash(locationSettings.Concat(transforms)));
    }

    private static string Hash(IEnumerable<string> parts) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))), 0, 8);
}
