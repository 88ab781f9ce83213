using Barnabas.Configuration.Brokers;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

/// <summary>Decides at startup whether a broker uses remote storage.</summary>
internal static class TieringActivation
{
    /// <summary>A file in the metadata directory with the location of the remote storage that this node has used.</summary>
    public const string MarkerFile = "barnabas-tiered-storage";

    /// <returns>Null if the node has no remote storage.</returns>
    /// <exception cref="Barnabas.Configuration.ConfigException">A setting is missing, invalid or not supported.</exception>
    public static RemoteStorageOptions? Resolve(BrokerConfig config, ILogger logger)
    {
        if (!config.IsBroker)
            return null;
        if (RemoteStorageOptions.HasOwnKey(config))
            return RemoteStorageOptions.Of(config);
        if (!RemoteStorageOptions.HasKafkaKeys(config))
            return null;
        if (RemoteStorageOptions.UnsupportedManager(config) is not { } unsupported)
            return RemoteStorageOptions.Of(config);
        TieringLogMessages.ManagerNotSupported(logger, unsupported);
        return null;
    }

    public static string MarkerPath(BrokerConfig config) => Path.Combine(Path.GetFullPath(config.MetadataLogDir), MarkerFile);
}
