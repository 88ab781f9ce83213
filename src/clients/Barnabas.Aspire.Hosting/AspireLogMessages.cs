using Microsoft.Extensions.Logging;

namespace Barnabas.Aspire.Hosting;

internal static partial class AspireLogMessages
{
    [LoggerMessage(1, LogLevel.Information, "Installing the .NET tool barnabas {Version} from {Feed}.")]
    public static partial void InstallingTool(ILogger logger, string version, string feed);

    [LoggerMessage(2, LogLevel.Warning, "{Problem} Using {Path} instead.")]
    public static partial void UsingSearchPath(ILogger logger, string problem, string path);

    [LoggerMessage(3, LogLevel.Information, "Created the topic {Topic}.")]
    public static partial void TopicCreated(ILogger logger, string topic);

    [LoggerMessage(4, LogLevel.Information, "The topic {Topic} already exists, and keeps its partitions and configuration.")]
    public static partial void TopicExists(ILogger logger, string topic);

    [LoggerMessage(5, LogLevel.Error, "Failed to create the topic {Topic}: {Reason}")]
    public static partial void TopicFailed(ILogger logger, string topic, string reason);

    [LoggerMessage(6, LogLevel.Error, "Failed to start {Resource}: {Reason}")]
    public static partial void StartFailed(ILogger logger, string resource, string reason);
}
