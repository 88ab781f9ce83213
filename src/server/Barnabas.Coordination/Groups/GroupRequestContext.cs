namespace Barnabas.Coordination.Groups;

/// <summary>The API version and client identity of a group coordinator request.</summary>
/// <param name="ApiVersion">The version of the request.</param>
/// <param name="ClientId">The client id, or "" if unset. Used as the prefix of generated member ids.</param>
/// <param name="ClientHost">The peer's address as Kafka shows it: "/" and the IP address.</param>
public readonly record struct GroupRequestContext(short ApiVersion, string ClientId, string ClientHost)
{
    /// <summary>The topics that the client may describe, or null if access is unrestricted or the request needs no check.</summary>
    internal ITopicAccess? TopicAccess { get; init; }
}

/// <summary>Checks one client against the current ACLs. Instances for the same principal and host are equal. Thread-safe.</summary>
internal interface ITopicAccess
{
    bool MayDescribe(string topic);
}
