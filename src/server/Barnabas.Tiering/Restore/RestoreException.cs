using Barnabas.Protocol;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Tiering.Restore;

/// <summary>A restore cannot start or continue. The message is written for the user of <c>barnabas tiered-storage</c>.</summary>
internal sealed class RestoreException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether an exception reports a missing, corrupt or unsupported object, as opposed to a failure of the store.</summary>
    public static bool IsDamage(Exception error) => error is Stores.MissingObjectException or InvalidDataException;

    public static RestoreException Damaged(Uuid segmentId, Exception error) =>
        new($"{error.Message.TrimEnd('.')}. To restore without this segment, add --skip-segment {segmentId}", error);

    public static RestoreException Superseded(RemoteSegment newest, RemoteSegment later) =>
        new(
            $"The store has two histories, as after the cluster was restored from a backup: {newest} has the highest leader epoch, but {later} has later "
                + $"timestamps. Choose one with --history {newest.Id} or --history {later.Id}, or add --skip-segment ID for each segment of the other"
        );

    public static RestoreException Forked(RemoteRange range, RemoteSegment other) =>
        new(
            $"Two segments have different records at offset {range.EndOffset - 1}, as after the cluster was restored from a backup: {range.Segment} with the "
                + $"largest timestamp {range.Segment.MaxTimestamp}, and {other} with {other.MaxTimestamp}. "
                + "Add --skip-segment ID for each segment of the abandoned history"
        );
}
