using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Sharing;

/// <summary>Identifies a share partition: a topic partition as consumed by one share group.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="TopicId">The topic.</param>
/// <param name="Partition">The partition's index.</param>
public readonly record struct SharePartitionKey(string GroupId, Uuid TopicId, int Partition)
{
    /// <summary>Parses a FindCoordinator key of the form <c>group:topicId:partition</c>. The group id may contain colons.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out SharePartitionKey? key)
    {
        key = null;
        var partitionAt = text.LastIndexOf(':');
        var topicAt = partitionAt <= 0 ? -1 : text.LastIndexOf(':', partitionAt - 1);
        if (
            topicAt <= 0
            || !Uuid.TryParse(text[(topicAt + 1)..partitionAt], out var topicId)
            || !int.TryParse(text.AsSpan(partitionAt + 1), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var partition)
        )
        {
            return false;
        }

        key = new SharePartitionKey(text[..topicAt], topicId, partition);
        return true;
    }

    /// <summary>Returns the FindCoordinator key, whose hash selects the partition of the state topic.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{GroupId}:{TopicId}:{Partition}");
}
