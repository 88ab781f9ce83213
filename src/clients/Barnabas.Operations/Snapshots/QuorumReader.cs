using Barnabas.Client.Admin;

namespace Barnabas.Operations.Snapshots;

/// <summary>
/// Determines which voters are running. A voter that stopped a moment ago still looks current in one DescribeQuorum response, so this class waits for each
/// voter's next fetch. It compares only timestamps of the quorum leader's clock.
/// </summary>
internal sealed class QuorumReader(AdminClient admin, TimeProvider time, TimeSpan timeout)
{
    // A follower fetches at least every 500 ms.
    private static readonly TimeSpan MaxFetchInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public async Task<QuorumState> ReadAsync(QuorumDescription first, CancellationToken stop)
    {
        var started = time.GetTimestamp();
        var features = await admin.DescribeFeaturesAsync(null, timeout, stop);
        var latest = first;
        while (latest.Voters.Any(voter => !IsCaughtUp(voter) && !IsSilent(voter)) && time.GetElapsedTime(started) < MaxFetchInterval)
        {
            await Task.Delay(PollInterval, time, stop);
            latest = await admin.DescribeMetadataQuorumAsync(timeout, stop);
        }
        return new QuorumState(
            latest.LeaderId,
            [.. latest.Voters.OrderBy(voter => voter.ReplicaId).Select(voter => new VoterState(voter.ReplicaId, voter.DirectoryId, IsCaughtUp(voter)))],
            [.. latest.Observers.Select(observer => observer.ReplicaId)],
            IsDynamic: features.Finalized.GetValueOrDefault("kraft.version").Highest > 0
        );

        bool IsCaughtUp(QuorumReplica voter) =>
            voter.ReplicaId == latest.LeaderId
            || (voter.LogEndOffset >= first.HighWatermark && voter.LastFetchTimestamp >= (latest.LeaderEpoch == first.LeaderEpoch ? LeaderTime(first) : 0));

        bool IsSilent(QuorumReplica voter) => LeaderTime(latest) - voter.LastFetchTimestamp > MaxFetchInterval.TotalMilliseconds;
    }

    // The leader reports its current time as its own last fetch.
    private static long? LeaderTime(QuorumDescription quorum) => quorum.Voters.Max(voter => voter.LastFetchTimestamp);
}
