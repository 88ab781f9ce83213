using Barnabas.Broker.Replication;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage.Epochs;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Enumerates the logs of three replicas, each of which may be unavailable. Each broker decides from its own view.</summary>
public sealed class OfflinePartitionTests
{
    private static readonly OffsetAndEpoch?[] Logs = [null, new(0, -1), new(1, 0), new(2, 0), new(3, 0), new(2, 1), new(3, 1), new(2, 2), new(4, 2)];

    private static IEnumerable<Dictionary<int, OffsetAndEpoch>> AllEnds =>
        from first in Logs
        from second in Logs
        from third in Logs
        select new[] { first, second, third }.Index().Where(log => log.Item is not null).ToDictionary(log => log.Index + 1, log => log.Item!.Value);

    [Fact]
    public void Exactly_the_most_complete_live_replicas_stay_electable_while_an_ELR_member_is_missing()
    {
        foreach (var ends in AllEnds.Where(ends => ends.Count > 0 && !ends.ContainsKey(3)))
        {
            var best = ends.Values.MaxBy(end => (end.Epoch, end.Offset));
            Assert.All(ends, replica => Assert.Equal(replica.Value != best, ViewOf(replica.Key, ends, elr: [3]).IsBehind));
        }
    }

    [Fact]
    public void The_nominee_never_reports_itself_as_behind()
    {
        foreach (var ends in AllEnds.Where(ends => ends.ContainsKey(1)))
        {
            if (ViewOf(1, ends, elr: []).Nominee is { } nominee)
                Assert.False(ViewOf(nominee, ends, elr: []).IsBehind);
        }
    }

    [Fact]
    public void An_emptied_last_leader_is_replaced_only_by_the_best_of_two_logs_of_which_one_was_eligible()
    {
        foreach (var ends in AllEnds.Where(ends => ends.ContainsKey(2) && ends.TryGetValue(1, out var end) && end.Offset == 0))
        {
            Assert.All(ends.Keys, broker => Assert.Null(ViewOf(broker, ends, elr: []).Nominee));
            var nominee = ViewOf(2, ends, elr: [], wasEligible: true).Nominee;
            Assert.Equal(ends.Values.Count(end => end.Offset > 0) == 2, nominee is not null);
            Assert.True(nominee is null || ends[nominee.Value] == ends.Values.MaxBy(end => (end.Epoch, end.Offset)));
        }
    }

    [Fact]
    public void An_empty_last_leader_keeps_its_nominee_after_reporting_itself_as_behind()
    {
        foreach (var ends in AllEnds.Where(ends => ends.TryGetValue(1, out var end) && end.Offset == 0 && ends.Values.Any(other => other.Offset > 0)))
        {
            var view = ViewOf(1, ends, elr: []);
            var behind = view with { Local = view.Local.With(Ineligibility.Behind, true) with { IsOriginal = true } };
            Assert.True(behind.IsBehind);
            Assert.Equal(view.MostComplete, behind.Nominee);
            Assert.Null((behind with { Local = behind.Local with { IsOriginal = false } }).Nominee);
        }
    }

    [Fact]
    public void A_missing_ELR_member_is_replaced_only_by_the_best_of_two_logs_of_which_one_was_eligible()
    {
        foreach (var ends in AllEnds.Where(ends => ends.ContainsKey(1) && !ends.ContainsKey(3)))
        {
            Assert.Null(ViewOf(1, ends, elr: [3]).Nominee);
            var nominee = ViewOf(1, ends, elr: [3], wasEligible: true).Nominee;
            Assert.Equal(ends.Values.Count(end => end.Offset > 0) == 2, nominee is not null);
            Assert.True(nominee is null || ends[nominee.Value] == ends.Values.MaxBy(end => (end.Epoch, end.Offset)));
        }
    }

    private static OfflinePartition ViewOf(int broker, Dictionary<int, OffsetAndEpoch> ends, int[] elr, bool wasEligible = false)
    {
        var registration = new PartitionRegistration
        {
            Replicas = [1, 2, 3],
            Directories = [.. Enumerable.Range(1, 3).Select(id => ends.TryGetValue(id, out var end) && end.Offset == 0 ? DirectoryId.Lost : Uuid.Zero)],
            Isr = [],
            Elr = elr,
            LastKnownElr = [1],
            Leader = PartitionRegistration.NoLeader,
            LeaderEpoch = 3,
            PartitionEpoch = 9,
        };
        return new(new(Uuid.One, "orders", 0), registration, broker, ends, MinIsr: 2, new(Uuid.Zero) { WasEligible = wasEligible });
    }
}
