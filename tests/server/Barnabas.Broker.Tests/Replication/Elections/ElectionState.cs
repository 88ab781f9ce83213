using Barnabas.Storage.Epochs;

namespace Barnabas.Broker.Tests.Replication.Elections;

/// <summary>The condition of one replica of an offline partition. The last leader had leader epoch 1, and wrote offsets 2 to 4.</summary>
internal enum Replica
{
    /// <summary>The broker is fenced.</summary>
    Down,

    /// <summary>The broker runs, but the log is in a failed directory.</summary>
    FailedDirectory,

    /// <summary>The log was created empty in place of another one.</summary>
    Replaced,

    /// <summary>The log has lost all records in place, as after a power failure.</summary>
    Wiped,

    /// <summary>The log has never received a record.</summary>
    Empty,

    /// <summary>The log has two records of epoch 0.</summary>
    Lagging,

    /// <summary>The log has six records of epoch 0, of which four were never committed.</summary>
    Diverged,

    /// <summary>The replica was in the ISR or ELR when its broker crashed, and has lost its last two records.</summary>
    TailLost,

    /// <summary>The replica was in the ISR or ELR when its broker crashed, and has all five records.</summary>
    Complete,

    /// <summary>An Apache Kafka broker with four records. It reports the current leader epoch, and compares no logs.</summary>
    Kafka,
}

/// <summary>The replicas that the metadata lists. A clean shutdown keeps a broker in the ELR, and a crash removes it. Broker 2 led last.</summary>
internal enum Membership
{
    /// <summary>The ELR is disabled, so the last leader stays in the ISR.</summary>
    LastLeaderInIsr,
    LastLeaderInElr,
    LastLeaderAndFollowerInElr,
    FollowerInElr,
    OnlyLastLeader,
    None,
}

/// <summary>The event after which the partition's leader is observed.</summary>
internal enum Trigger
{
    /// <summary>The brokers have compared their logs.</summary>
    Compared,

    /// <summary>barnabas.election.replica.wait.ms has elapsed.</summary>
    Waited,

    /// <summary>The brokers have started together, with unclean.leader.election.enable.</summary>
    AutomaticUnclean,

    /// <summary>An operator has requested an unclean election after the comparison.</summary>
    RequestedUnclean,
}

/// <summary>One state of an offline partition with the replicas 1, 2 and 3.</summary>
internal sealed record ElectionState(Membership Membership, int MinIsr, Trigger Trigger, Replica First, Replica Second, Replica Third)
{
    public const int LastLeader = 2;
    public const int LeaderEpoch = 2;

    public static int[] Brokers { get; } = [1, 2, 3];

    public static IEnumerable<ElectionState> All =>
        from membership in Enum.GetValues<Membership>()
        from minIsr in (int[])[1, 2]
        from trigger in Enum.GetValues<Trigger>()
        from first in Enum.GetValues<Replica>()
        from second in Enum.GetValues<Replica>()
        from third in Enum.GetValues<Replica>()
        select new ElectionState(membership, minIsr, trigger, first, second, third);

    public bool IsUnclean => Trigger is Trigger.AutomaticUnclean or Trigger.RequestedUnclean;

    public Replica this[int broker] =>
        broker switch
        {
            1 => First,
            2 => Second,
            _ => Third,
        };

    public int[] Isr() => Membership == Membership.LastLeaderInIsr ? [LastLeader] : [];

    public int[] Elr() =>
        Membership switch
        {
            Membership.LastLeaderInElr => [LastLeader],
            Membership.LastLeaderAndFollowerInElr => [LastLeader, 3],
            Membership.FollowerInElr => [3],
            _ => [],
        };

    public bool IsListed(int broker) => Isr().Contains(broker) || Elr().Contains(broker);

    public bool Has(Replica replica) => First == replica || Second == replica || Third == replica;

    /// <summary>The end offset and last leader epoch that a broker reports, or null if its log is unavailable.</summary>
    public OffsetAndEpoch? EndOf(int broker) =>
        this[broker] switch
        {
            Replica.Down or Replica.FailedDirectory => null,
            Replica.Replaced or Replica.Wiped or Replica.Empty => new(0, -1),
            Replica.Lagging => new(2, 0),
            Replica.Diverged => new(6, 0),
            Replica.TailLost => new(3, 1),
            Replica.Complete => new(5, 1),
            _ => new(4, LeaderEpoch),
        };

    /// <summary>The number of committed records in a broker's log, or -1 if the log is unavailable.</summary>
    public long CommittedRecordsOf(int broker) => this[broker] == Replica.Diverged ? 2 : EndOf(broker)?.Offset ?? -1;
}
