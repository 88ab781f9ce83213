using Barnabas.Protocol;

namespace Barnabas.Tiering.Restore;

/// <summary>A restore cannot start or continue. The message is written for the user of <c>barnabas tiered-storage</c>.</summary>
internal sealed class RestoreException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether an exception reports a missing, corrupt or unsupported object, as opposed to a failure of the store.</summary>
    public static bool IsDamage(Exception error) => error is Stores.MissingObjectException or InvalidDataException;

    public static RestoreException Damaged(Uuid segmentId, Exception error) =>
        new($"{error.Message.TrimEnd('.')}. To restore without this segment, add --skip-segment {segmentId}", error);
}
