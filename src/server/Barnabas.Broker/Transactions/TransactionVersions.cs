using Barnabas.Broker.Cache;

namespace Barnabas.Broker.Transactions;

/// <summary>The levels of the feature transaction.version.</summary>
internal static class TransactionVersions
{
    /// <summary>The feature's name.</summary>
    public const string Feature = "transaction.version";

    /// <summary>Level 0: the feature is disabled.</summary>
    public const short None = 0;

    /// <summary>Starting at this level, every transaction bumps the epoch, and writes add partitions implicitly (KIP-890).</summary>
    public const short EpochBump = 2;

    /// <summary>The cluster's finalized level.</summary>
    public static short Of(MetadataCache metadata) => metadata.Image.Features.Level(Feature);
}
