namespace Barnabas.Metadata.Controller;

/// <summary>The API version, principal and timeout of a controller request.</summary>
/// <param name="ApiVersion">The request version.</param>
/// <param name="Principal">The caller's principal.</param>
/// <param name="Timeout">The maximum time that the request may wait in the queue, or null for no limit.</param>
public sealed record ControllerRequestContext(short ApiVersion, string Principal, TimeSpan? Timeout = null)
{
    /// <summary>Whether a broker validated and forwarded the request.</summary>
    public bool IsForwarded { get; init; }

    /// <summary>
    /// Charges partition creations and deletions to the client's quota before they are applied; null if no quota applies. Throws a
    /// <see cref="Protocol.KafkaException"/> with THROTTLING_QUOTA_EXCEEDED.
    /// </summary>
    public Action<int>? CountPartitionChanges { get; init; }

    /// <summary>Returns whether the caller may describe a topic's configuration. Null allows all topics.</summary>
    public Func<string, bool>? IsDescribable { get; init; }

    /// <summary>The context for the node's internal requests, which use the latest API versions.</summary>
    public static ControllerRequestContext Internal { get; } = new(short.MaxValue, "User:ANONYMOUS");
}
