using Barnabas.Protocol;

namespace Barnabas.Client.Networking;

/// <summary>
/// Chooses the version of the first ApiVersions request on a connection, per address. A broker rejects a version that is too new with an error (KIP-511), but
/// some hosted services close the connection or never respond. A broker that restarts looks the same, so an older version is kept only if the response confirms
/// that the newer one is unsupported, or for a limited time if the newer one fails repeatedly. Thread-safe.
/// </summary>
internal sealed class ApiVersionsFallback(TimeProvider time)
{
    // The oldest version whose response includes the cluster's features.
    private const short VersionWithFeatures = 3;
    private const int MaxAddresses = 1024;

    private static readonly TimeSpan UnconfirmedLifetime = TimeSpan.FromMinutes(10);

    private readonly Dictionary<(string Host, int Port), State> _states = [];

    public static short Newest { get; } = NewestOf(ApiCatalog.Get(ApiKey.ApiVersions));

    public short VersionFor(Node node)
    {
        lock (_states)
        {
            var state = StateOf(node);
            return state.UnconfirmedSince is { } since && time.GetElapsedTime(since) >= UnconfirmedLifetime ? Set(node, new(Newest)) : state.Version;
        }
    }

    /// <summary>Records that a request received no response. Returns the next older version, or null if there is none.</summary>
    public short? OnNoResponse(Node node, short version)
    {
        lock (_states)
        {
            if (version > 0)
                return Set(node, new(version > VersionWithFeatures ? VersionWithFeatures : (short)0, StateOf(node).HasFallenBack));
            Set(node, new(Newest));
            return null;
        }
    }

    /// <summary>Records a response. Returns false if it lacks features that a new connection is expected to report.</summary>
    public bool OnResponse(Node node, short version, ApiVersionTable supported)
    {
        var failed = version == 0 ? VersionWithFeatures : Newest;
        lock (_states)
        {
            var state = StateOf(node);
            if (version == Newest || !supported.Supports(ApiKey.ApiVersions, failed))
            {
                Set(node, new(version));
                return true;
            }

            if (state.HasFallenBack)
            {
                Set(node, new(version, HasFallenBack: true, state.UnconfirmedSince ?? time.GetTimestamp()));
                return true;
            }

            Set(node, new(Newest, HasFallenBack: true));
            return version >= VersionWithFeatures;
        }
    }

    private static short NewestOf(ApiDescriptor api) => api.LatestVersionUnstable ? (short)(api.HighestVersion - 1) : api.HighestVersion;

    private State StateOf(Node node) => _states.GetValueOrDefault((node.Host, node.Port), new(Newest));

    private short Set(Node node, State state)
    {
        if (_states.Count >= MaxAddresses)
            _states.Clear();
        if (state == new State(Newest))
            _states.Remove((node.Host, node.Port));
        else
            _states[(node.Host, node.Port)] = state;
        return state.Version;
    }

    /// <param name="Version">The version for the next connection.</param>
    /// <param name="HasFallenBack">Whether the last successful connection needed an older version than the node advertises.</param>
    /// <param name="UnconfirmedSince">The timestamp at which that happened for the second time in a row.</param>
    private readonly record struct State(short Version, bool HasFallenBack = false, long? UnconfirmedSince = null);
}
