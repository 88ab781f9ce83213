using Microsoft.Extensions.Logging;

namespace Barnabas.Connect;

internal static partial class NodeLogMessages
{
    [LoggerMessage(
        EventId = 1,
        Level = LogLevel.Information,
        Message = "Kafka Connect started: the REST API listens on {Addresses}; the Kafka cluster is {ClusterId}."
    )]
    public static partial void Started(ILogger logger, string addresses, string clusterId);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Ignored the Java archives in plugin.path {Folder}. Barnabas does not load JAR files; its own connectors are built in."
    )]
    public static partial void JarsIgnored(ILogger logger, string folder);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The topic {Topic} has lost records, as in a restore of the cluster or an unclean election. "
            + "Stopping all tasks, and restarting them from the stored configurations and offsets."
    )]
    public static partial void Reloading(ILogger logger, string topic);

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to reload the worker's topics: {Reason}. Retrying.")]
    public static partial void ReloadFailed(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Loaded {Count} plugin(s) from {File}.")]
    public static partial void PluginsLoaded(ILogger logger, int count, string file);

    [LoggerMessage(Level = LogLevel.Error, Message = "Skipped plugin {File}, which could not be loaded: {Reason}")]
    public static partial void PluginNotLoaded(ILogger logger, string file, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "exactly.once.source.support={Value} has no effect in standalone mode. Sources deliver at least once.")]
    public static partial void ExactlyOnceIgnored(ILogger logger, string value);

    [LoggerMessage(Level = LogLevel.Warning, Message = "plugin.path {Folder} does not exist. Only the built-in connectors are available.")]
    public static partial void NoPluginFolder(ILogger logger, string folder);
}
