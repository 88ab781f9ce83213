using Microsoft.Extensions.Logging;

namespace Barnabas.Fms.Relaying;

internal static partial class RelayLogMessages
{
    [LoggerMessage(1, LogLevel.Warning, "{InputTopic} -> {OutputTopic} stopped: {Reason}. Restarting from the committed offsets in {Pause} ms.")]
    public static partial void Restarting(ILogger logger, string inputTopic, string outputTopic, string reason, double pause);

    [LoggerMessage(
        2,
        LogLevel.Warning,
        "{InputTopic} -> {OutputTopic}: failed to commit offsets ({Reason}). The records are reprocessed unless a later commit succeeds."
    )]
    public static partial void NotCommitted(ILogger logger, string inputTopic, string outputTopic, string reason);
}
