namespace Barnabas.Configuration;

/// <summary>Whether a broker's key can change while it runs (KIP-226).</summary>
public enum ConfigUpdateMode
{
    /// <summary>Requires a broker restart.</summary>
    ReadOnly,

    /// <summary>Can be updated dynamically per broker.</summary>
    PerBroker,

    /// <summary>Can be updated dynamically per broker or as a cluster-wide default.</summary>
    ClusterWide,
}
