namespace Barnabas.Raft.Driver;

/// <summary>A listener and its delivery progress. Used only on the Raft thread.</summary>
internal sealed class ListenerContext(IRaftListener listener)
{
    internal IRaftListener Listener { get; } = listener;

    /// <summary>The next offset to deliver.</summary>
    internal long NextOffset { get; set; }

    /// <summary>The last leader change delivered.</summary>
    internal LeaderAndEpoch? LastLeader { get; set; }
}
