using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.File;

internal static partial class FileLogMessages
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Reading {File} from byte {Position}.")]
    public static partial void Reading(ILogger logger, string file, long position);

    [LoggerMessage(Level = LogLevel.Information, Message = "{File} was rotated after it was read up to byte {Position}. Reading the rest of {Rotated} first.")]
    public static partial void RestFound(ILogger logger, string file, string rotated, long position);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{File} was replaced or truncated after it was read up to byte {Position}, and no rotated copy was found, so any later lines "
            + "are lost. Reading {File} from the beginning."
    )]
    public static partial void RestNotFound(ILogger logger, string file, long position);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Skipped {Rotated}, which may contain lines of {File}, because it cannot be read: {Reason}")]
    public static partial void RotatedUnreadable(ILogger logger, string rotated, string file, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{File} ended with an unterminated line at byte {Position}, possibly because the disk was full. Appended a line feed. "
            + "If that line is an incomplete record of this sink, the whole record is written again."
    )]
    public static partial void PartialLineEnded(ILogger logger, string file, long position);
}
