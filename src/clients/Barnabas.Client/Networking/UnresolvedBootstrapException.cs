using Barnabas.Protocol;

namespace Barnabas.Client.Networking;

/// <summary>
/// None of the bootstrap host names resolves. Not retriable, because the usual cause is a typo; the next call resolves the names again. A client that has
/// connected before keeps retrying automatically.
/// </summary>
public sealed class UnresolvedBootstrapException(string configName, IReadOnlyList<string> hosts, Exception? inner)
    : KafkaException(
        ErrorCode.InvalidConfig,
        $"No resolvable bootstrap urls given in {configName}: {string.Join(", ", hosts)} {(hosts.Count == 1 ? "does" : "do")} not resolve to an address",
        inner
    )
{
    /// <summary>The unresolved host names.</summary>
    public IReadOnlyList<string> Hosts { get; } = hosts;
}
