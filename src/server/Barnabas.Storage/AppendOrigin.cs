namespace Barnabas.Storage;

/// <summary>The source of an append, which determines the validation performed.</summary>
public enum AppendOrigin
{
    /// <summary>A follower replicating records that the leader has already validated.</summary>
    Replication,

    /// <summary>A coordinator on this broker. Sequence numbers are not checked, and control batches are allowed.</summary>
    Coordinator,

    /// <summary>A produce request: everything is validated.</summary>
    Client,

    /// <summary>The Raft leader, which assigns offsets and epochs itself.</summary>
    RaftLeader,
}

/// <summary>The upper offset bound of a read.</summary>
public enum FetchIsolation
{
    /// <summary>To the log end offset (followers).</summary>
    LogEnd,

    /// <summary>To the high watermark (consumers, read_uncommitted).</summary>
    HighWatermark,

    /// <summary>To the last stable offset (consumers, read_committed).</summary>
    TransactionCommitted,
}
