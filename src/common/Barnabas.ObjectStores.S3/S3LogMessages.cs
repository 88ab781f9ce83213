using Microsoft.Extensions.Logging;

namespace Barnabas.ObjectStores.S3;

internal static partial class S3LogMessages
{
    [LoggerMessage(2490, LogLevel.Warning, "{Failure}. Retrying for up to {Seconds} more seconds.")]
    public static partial void Retrying(ILogger logger, string failure, long seconds);

    [LoggerMessage(
        2491,
        LogLevel.Warning,
        "Uploads to {Store} are slow: the network's bandwidth or the server limits them to {KibPerSecond} KiB/s in total. {Running} are running and {Waiting} "
            + "are waiting, so that they finish one after another. If data arrives faster than this, the backlog grows."
    )]
    public static partial void UploadsAreSlow(ILogger logger, string store, long kibPerSecond, int running, int waiting);

    [LoggerMessage(
        2492,
        LogLevel.Warning,
        "A multipart upload was rejected, so each object is now written with one PUT, which starts again after a failure. {Failure}."
    )]
    public static partial void MultipartRejected(ILogger logger, string failure);

    [LoggerMessage(
        2493,
        LogLevel.Warning,
        "Failed to abort the multipart upload {UploadId} of {Name}: {Reason}. Its parts use storage until a lifecycle rule aborts incomplete uploads."
    )]
    public static partial void UploadNotAborted(ILogger logger, string uploadId, string name, string reason);

    [LoggerMessage(
        2494,
        LogLevel.Information,
        "Large objects are written to {Store} in parts. A crash can leave incomplete multipart uploads, so the bucket needs a lifecycle rule that aborts them."
    )]
    public static partial void MultipartStarted(ILogger logger, string store);
}
