using System.Globalization;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Broker.Replication;

/// <summary>The entry of a partition directory's <c>log-origin</c> file: a log's origin, and the state in which it was determined.</summary>
internal sealed record StoredOrigin(Uuid TopicId, int LeaderEpoch, long EndOffset, LogOrigin Origin)
{
    // Indexed by the origin.
    private static readonly string[] Names = ["original", "eligible", "wiped", "replacement"];

    /// <summary>
    /// Returns the entry that a log needs, or null if <see cref="OpenedLog"/> finds its origin without one. That is the case for new topics, in-sync replicas
    /// and clean restarts, which therefore write no file.
    /// </summary>
    public static StoredOrigin? Of(Uuid topicId, PartitionRegistration registration, int localId, LogOrigin origin, long endOffset)
    {
        var isOfflineAndUnlisted = !registration.HasLeader && !registration.IsInIsrOrElr(localId);
        var isNeeded = origin switch
        {
            LogOrigin.Wiped or LogOrigin.Replacement => endOffset == 0,
            LogOrigin.Eligible => isOfflineAndUnlisted,
            // An empty last leader that has reported itself as lost would look like a replacement.
            _ => isOfflineAndUnlisted && endOffset == 0 && registration.LastKnownElr.Contains(localId),
        };
        return isNeeded && registration.Replicas.Length > 1 ? new(topicId, registration.LeaderEpoch, endOffset, origin) : null;
    }

    /// <summary>
    /// Returns the entry that the intact log of an offline replica needs, or null. Without the ELR feature, only the last ISR member can be elected, and its
    /// empty log would look like a replacement because it has reported itself as lost.
    /// </summary>
    public static StoredOrigin? OfClosedLog(Uuid topicId, PartitionRegistration registration, int localId, long endOffset) =>
        endOffset == 0 && registration is { HasLeader: false, Replicas.Length: > 1 } && registration.Isr.Contains(localId)
            ? new(topicId, registration.LeaderEpoch, endOffset, LogOrigin.Original)
            : null;

    /// <summary>Parses the topic ID, leader epoch, end offset and origin. Returns null if a field is malformed.</summary>
    public static StoredOrigin? Parse(string topicId, string leaderEpoch, string endOffset, string origin) =>
        Uuid.TryParse(topicId, out var id)
        && int.TryParse(leaderEpoch, NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
        && long.TryParse(endOffset, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
        && Array.IndexOf(Names, origin) is >= 0 and var index
            ? new(id, epoch, offset, (LogOrigin)index)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{TopicId} {LeaderEpoch} {EndOffset} {Names[(int)Origin]}");
}
