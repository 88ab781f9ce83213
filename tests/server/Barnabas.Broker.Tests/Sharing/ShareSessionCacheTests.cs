using Barnabas.Broker.Sharing;
using Barnabas.Protocol;

namespace Barnabas.Broker.Tests.Sharing;

public sealed class ShareSessionCacheTests
{
    [Fact]
    public void A_session_is_not_opened_while_the_state_of_unused_groups_is_removed()
    {
        var sessions = new ShareSessionCache(maxSessions: 10);
        var opening = new Thread(() => sessions.Fetch("jobs", "member", ShareSession.InitialEpoch, [], [], hasAcknowledgements: false, connectionId: 1));

        var countDuringRemoval = sessions.WithGroups(_ =>
        {
            opening.Start();
            SpinWait.SpinUntil(() => (opening.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) != 0, TimeSpan.FromSeconds(5));
            return sessions.Count;
        });
        opening.Join();

        Assert.Equal(0, countDuringRemoval);
        Assert.Equal(["jobs"], sessions.WithGroups(groups => groups));
    }

    [Fact]
    public void Sessions_are_limited_by_memory_and_a_closed_connection_releases_it()
    {
        var sessions = new ShareSessionCache(maxSessions: 10) { MaxBytes = 60_000 };
        Fetch("first", ShareSession.InitialEpoch, 100);
        Fetch("first", 1, 100);

        Assert.Equal(ErrorCode.ShareSessionLimitReached, Assert.Throws<KafkaException>(() => Fetch("first", 2, 200)).ErrorCode);
        Assert.Equal(ErrorCode.ShareSessionLimitReached, Assert.Throws<KafkaException>(() => Fetch("second", ShareSession.InitialEpoch, 100)).ErrorCode);
        sessions.RemoveConnection(1);
        Assert.Equal(100, Fetch("second", ShareSession.InitialEpoch, 100));

        int Fetch(string member, int epoch, int partitions) =>
            sessions
                .Fetch("jobs", member, epoch, [.. Enumerable.Range(0, partitions).Select(index => new SharedPartition(default, index))], [], false, 1)
                .Count;
    }
}
