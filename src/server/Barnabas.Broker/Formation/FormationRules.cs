namespace Barnabas.Broker.Formation;

/// <summary>The state of another controller, as seen by a node with empty log directories.</summary>
internal enum PeerState
{
    Unreachable,

    /// <summary>The peer also has empty log directories and is waiting to format them.</summary>
    Unformatted,

    Formatted,

    /// <summary>The peer is the quorum leader, and a majority has replicated its log. This state is detected only for static voters.</summary>
    Leader,
}

/// <summary>Another controller.</summary>
/// <param name="Address">Its host and port.</param>
/// <param name="VoterId">Its id in <c>controller.quorum.voters</c>, or null.</param>
/// <param name="State">Its state.</param>
/// <param name="ClusterId">Its cluster, if it is formatted.</param>
internal sealed record Peer(string Address, int? VoterId, PeerState State, string? ClusterId = null);

/// <summary>A Raft request that a node with metadata sent to this node's controller address.</summary>
/// <param name="ClusterId">The sender's cluster.</param>
/// <param name="NodeId">The sender.</param>
/// <param name="IsFromLeader">True if the sender leads the quorum and counts this node among the voters.</param>
internal sealed record QuorumContact(string ClusterId, int NodeId, bool IsFromLeader);

/// <summary>The next step of a node with empty log directories.</summary>
internal closed record FormationStep
{
    /// <summary>Format for an existing cluster.</summary>
    public sealed record Join(string ClusterId) : FormationStep;

    /// <summary>Format for a new cluster, unless the node has a <see cref="FormatRecord"/>.</summary>
    public sealed record Create : FormationStep;

    /// <summary>Query the other controllers again.</summary>
    public sealed record Wait(string Reason) : FormationStep;
}

/// <summary>Decides whether a node with empty log directories may format them, and for which cluster. No I/O.</summary>
/// <param name="NodeId">This node.</param>
/// <param name="IsStaticVoter">Whether <c>controller.quorum.voters</c> lists this node.</param>
internal sealed record FormationRules(int NodeId, bool IsStaticVoter)
{
    /// <param name="configured">The other controllers in the configuration.</param>
    /// <param name="contact">The most significant request that this node has received, or null.</param>
    public FormationStep Decide(IReadOnlyList<Peer> configured, QuorumContact? contact)
    {
        if (IsStaticVoter)
            return DecideAsStaticVoter(configured, contact);
        if (configured.FirstOrDefault(peer => peer.ClusterId is not null) is { ClusterId: { } clusterId })
            return new FormationStep.Join(clusterId);
        if (contact is { IsFromLeader: true })
            return new FormationStep.Join(contact.ClusterId);
        return configured.Count > 0
            ? new FormationStep.Wait($"No controller at {Addresses(configured)} has reported a cluster id")
            : CreateUnlessKnown(contact);
    }

    /// <summary>
    /// Decides the next step for a static voter with empty log directories. Formatting lets the voter vote immediately, even though it has lost any records
    /// that it acknowledged. If there is no leader, empty voters therefore format in node id order, and stop once a majority of the voters is formatted. A
    /// candidate then needs the vote of every voter that has data, so the voter with the longest log is elected.
    /// </summary>
    private FormationStep DecideAsStaticVoter(IReadOnlyList<Peer> others, QuorumContact? contact)
    {
        if (others.FirstOrDefault(peer => peer.State == PeerState.Leader) is { ClusterId: { } led })
            return new FormationStep.Join(led);
        if (others.Where(peer => peer.State == PeerState.Unreachable).ToList() is { Count: > 0 } unreachable)
            return new FormationStep.Wait($"The quorum has no leader, and the voters at {Addresses(unreachable)} do not respond; they may hold its metadata");
        var formatted = others.Where(peer => peer.State == PeerState.Formatted).ToList();
        if (formatted.DistinctBy(peer => peer.ClusterId).Count() > 1)
            return new FormationStep.Wait($"The voters at {Addresses(formatted)} belong to different clusters");
        if (formatted.Count > (others.Count + 1) / 2)
            return new FormationStep.Wait($"The voters at {Addresses(formatted)} have not elected a leader yet");
        if (others.FirstOrDefault(peer => peer.State == PeerState.Unformatted && peer.VoterId < NodeId) is { } first)
            return new FormationStep.Wait($"Voter {first.VoterId} formats its directories first");
        return formatted is [{ ClusterId: { } clusterId }, ..] ? new FormationStep.Join(clusterId) : CreateUnlessKnown(contact);
    }

    private static FormationStep CreateUnlessKnown(QuorumContact? contact) =>
        contact is not null
            ? new FormationStep.Wait(
                $"Node {contact.NodeId} of cluster {contact.ClusterId} uses this address as a controller, so a new cluster here would be a second one. "
                    + "If this node's disk is not mounted, mount it. To create a new cluster, stop the nodes of the old one and restart this node"
            )
            : new FormationStep.Create();

    private static string Addresses(IEnumerable<Peer> peers) => string.Join(",", peers.Select(peer => peer.Address));
}
