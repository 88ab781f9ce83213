namespace Barnabas.Coordination.Groups;

/// <summary>The protocol a group follows.</summary>
public enum GroupType
{
    /// <summary>An unrecognized group type.</summary>
    Unknown,

    /// <summary>A classic group, which uses JoinGroup and SyncGroup.</summary>
    Classic,

    /// <summary>A consumer group (KIP-848).</summary>
    Consumer,

    /// <summary>A share group (KIP-932).</summary>
    Share,

    /// <summary>A streams group (KIP-1071).</summary>
    Streams,
}

/// <summary>The names Kafka gives group types on the wire.</summary>
public static class GroupTypes
{
    /// <summary>Returns the type name used in ListGroups responses.</summary>
    public static string NameOf(GroupType type) =>
        type switch
        {
            GroupType.Classic => "classic",
            GroupType.Consumer => "consumer",
            GroupType.Share => "share",
            GroupType.Streams => "streams",
            _ => "unknown",
        };

    /// <summary>Parses <paramref name="name"/>, ignoring case. Returns <see cref="GroupType.Unknown"/> if it is not recognized.</summary>
    public static GroupType Parse(string name) =>
        name.Equals("classic", StringComparison.OrdinalIgnoreCase) ? GroupType.Classic
        : name.Equals("consumer", StringComparison.OrdinalIgnoreCase) ? GroupType.Consumer
        : name.Equals("share", StringComparison.OrdinalIgnoreCase) ? GroupType.Share
        : name.Equals("streams", StringComparison.OrdinalIgnoreCase) ? GroupType.Streams
        : GroupType.Unknown;
}
