namespace Barnabas.Client.Consumer.Membership;

/// <summary>Determines how a commit handles deleted and re-created topics.</summary>
internal enum CommitKind
{
    /// <summary>Without OffsetCommit v10, relies on a check of the topic IDs from the last second, because manual commits can be frequent.</summary>
    Manual,

    /// <summary>Like <see cref="Manual"/>, but omits unknown partitions without a retry, which would delay later commits.</summary>
    Background,

    /// <summary>Always checks topic IDs. This takes an additional Metadata request on older coordinators.</summary>
    Verified,
}
