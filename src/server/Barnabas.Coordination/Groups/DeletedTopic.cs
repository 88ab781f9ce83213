using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups;

/// <summary>A topic that was deleted.</summary>
/// <param name="Name">The topic name.</param>
/// <param name="Id">The topic id.</param>
public sealed record DeletedTopic(string Name, Uuid Id);
