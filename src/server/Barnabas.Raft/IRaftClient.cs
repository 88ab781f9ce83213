using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;

namespace Barnabas.Raft;

/// <summary>The Raft API used by the controller and the metadata loader. Thread-safe.</summary>
public interface IRaftClient
{
    /// <summary>The current leader and epoch.</summary>
    LeaderAndEpoch LeaderAndEpoch { get; }

    /// <summary>The first offset that is not committed yet, or null before it is known.</summary>
    long? HighWatermark { get; }

    /// <summary>The highest offset known to be committed in the quorum. It is above <see cref="HighWatermark"/> while a follower catches up.</summary>
    long? QuorumHighWatermark => HighWatermark;

    /// <summary>The newest snapshot, or null.</summary>
    OffsetAndEpoch? LatestSnapshotId { get; }

    /// <summary>The quorum's kraft.version: 0 for static voters, 1 for voters stored in control records.</summary>
    short KRaftVersion { get; }

    /// <summary>Adds a listener, which gets the newest snapshot and everything committed after it.</summary>
    void Register(IRaftListener listener);

    /// <summary>
    /// Schedules an atomic append of one batch and returns immediately. Listeners receive the batch when it is committed. Batches are written in call order,
    /// and pending batches share one flush.
    /// </summary>
    /// <param name="epoch">The epoch in which the caller leads.</param>
    /// <param name="records">The record values.</param>
    /// <returns>The offset assigned to the last record.</returns>
    /// <exception cref="NotLeaderException">This node does not lead in that epoch.</exception>
    long ScheduleAppend(int epoch, IReadOnlyList<ReadOnlyMemory<byte>> records);

    /// <summary>
    /// Schedules the control records for a voter set change, in call order with other appends. The change takes effect as soon as it is written (KIP-853).
    /// </summary>
    /// <param name="epoch">The epoch in which the caller leads.</param>
    /// <param name="kraftVersion">The new kraft.version, or null to keep the current one.</param>
    /// <param name="voters">The new voters.</param>
    /// <returns>The offset assigned to the last control record.</returns>
    /// <exception cref="NotLeaderException">This node does not lead in that epoch.</exception>
    long ScheduleVoters(int epoch, short? kraftVersion, VoterSet voters);

    /// <summary>
    /// The voter set to store when a static quorum becomes dynamic. This leader is listed with its own directory id and endpoints. Each other voter is
    /// listed with the directory id from its fetch requests in this epoch, or without a directory id if it has not fetched.
    /// </summary>
    VoterSet UpdatedVoters { get; }

    /// <summary>Starts a snapshot of everything below the id's offset.</summary>
    /// <param name="id">The end offset (exclusive) and the epoch of the record before it.</param>
    /// <param name="lastContainedLogTimeMs">The append time of the last contained record.</param>
    /// <returns>The writer, or null when that snapshot exists already.</returns>
    /// <exception cref="ArgumentException">The offset is not committed.</exception>
    SnapshotWriter? CreateSnapshot(OffsetAndEpoch id, long lastContainedLogTimeMs);

    /// <summary>Returns the quorum state for DescribeQuorum.</summary>
    QuorumDescription Describe();
}
