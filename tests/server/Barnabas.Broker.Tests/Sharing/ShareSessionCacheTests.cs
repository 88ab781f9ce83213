using Barnabas.Broker.Sharing;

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
}
