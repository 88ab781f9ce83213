using System.Globalization;

namespace Barnabas.Interop.Tests;

/// <summary>Runs the group fault tests on a single node that is killed (kill -9).</summary>
[Collection(Alone.Name)]
public sealed class GroupsUnderKillsTests(GroupsUnderKills groups) : GroupsUnderFireTests(groups), IClassFixture<GroupsUnderKills>;

/// <summary>Runs the group fault tests on a cluster whose nodes are killed, paused and partitioned.</summary>
[Collection(Alone.Name)]
public sealed class GroupsOfAClusterTests(GroupsOfACluster groups) : GroupsUnderFireTests(groups), IClassFixture<GroupsOfACluster>;

/// <summary>Checks the guarantees of share, consumer and streams groups when nodes fail under load.</summary>
public abstract class GroupsUnderFireTests(GroupsUnderFire groups)
{
    [Fact]
    public async Task A_share_group_keeps_acknowledgements_and_redelivers_unacknowledged_records()
    {
        await groups.RunAsync();
        var accepted = new HashSet<string>();
        var released = new Dictionary<string, int>();
        var counts = new Dictionary<string, int>();
        var unanswered = new HashSet<string>();
        foreach (var words in groups.Lines.Select(static line => line.Split(' ')))
        {
            switch (words[0])
            {
                case "got":
                    var (value, count) = (words[1], Number(words[2]));
                    Assert.False(accepted.Contains(value), WithSeed($"{value} was redelivered after it was accepted"));
                    Assert.True(
                        count > released.GetValueOrDefault(value),
                        WithSeed($"{value} has delivery count {count} after its release at count {released.GetValueOrDefault(value)}")
                    );
                    counts[value] = count;
                    break;
                case "accepted":
                    accepted.Add(words[1]);
                    break;
                case "released":
                    released[words[1]] = counts[words[1]];
                    break;
                case "unanswered" when words[1] == "accepted":
                    unanswered.Add(words[2]);
                    break;
            }
        }

        // The group has finished, so any record without a confirmed accept must have had its response lost in a failure.
        Assert.Equal([], All().Where(value => !accepted.Contains(value) && !unanswered.Contains(value)));
        Assert.NotEmpty(released);
        AssertEpochs("sharers");
    }

    [Fact]
    public async Task A_consumer_group_keeps_its_members_and_committed_offsets_across_failures()
    {
        await groups.RunAsync();
        var read = new Dictionary<string, long>();
        var (committed, before) = (new Dictionary<string, long>(), new Dictionary<string, long>());
        foreach (var words in groups.Lines.Select(static line => line.Split(' ')))
        {
            switch (words[0])
            {
                case "read":
                    // No member lost its position: each record is read once, in order.
                    Assert.True(
                        read.GetValueOrDefault(words[1]) == Number(words[2]),
                        WithSeed($"partition {words[1]}: {words[2]} was read after {read.GetValueOrDefault(words[1]) - 1}")
                    );
                    read[words[1]] = Number(words[2]) + 1;
                    break;
                case "committed":
                    committed[words[1]] = Number(words[2]);
                    break;
                case "describing":
                    before = new(committed);
                    break;
                case "offset":
                    Assert.True(
                        Number(words[2]) >= before.GetValueOrDefault(words[1]),
                        WithSeed($"partition {words[1]}: the committed offset regressed from {before.GetValueOrDefault(words[1])} to {words[2]}")
                    );
                    break;
            }
        }

        Assert.Equal(groups.Records, read.Values.Sum());
        Assert.Equal(groups.Records, committed.Values.Sum());
        Assert.DoesNotContain(groups.Lines, static line => line.StartsWith("lost ", StringComparison.Ordinal));
        AssertEpochs("readers");
    }

    [Fact]
    public async Task A_streams_group_keeps_its_members_and_skips_no_records_across_failures()
    {
        await groups.RunAsync();
        var written = groups
            .Lines.Where(static line => line.StartsWith("out done ", StringComparison.Ordinal))
            .Select(static line => line["out done ".Length..])
            .ToHashSet();
        Assert.Equal([], All().Except(written));
        Assert.DoesNotContain("streams ERROR", groups.Lines);
        AssertEpochs("streamers");
    }

    private void AssertEpochs(string name)
    {
        var seen = groups.Seen.Select(all => Assert.Single(all, group => group.Name == name)).ToList();
        foreach (var (before, after) in seen.Zip(seen.Skip(1)))
        {
            Assert.True(after.Epoch >= before.Epoch, WithSeed($"{name} regressed from epoch {before.Epoch} to {after.Epoch}"));
            Assert.Equal(before.Members.Keys.Order(StringComparer.Ordinal), after.Members.Keys.Order(StringComparer.Ordinal));
            Assert.All(before.Members, member =>
                Assert.True(
                    after.Members[member.Key] >= member.Value,
                    WithSeed($"{member.Key} of {name} regressed from epoch {member.Value} to {after.Members[member.Key]}")
                )
            );
        }
    }

    private IEnumerable<string> All() => Enumerable.Range(0, groups.Records).Select(static value => value.ToString(CultureInfo.InvariantCulture));

    private string WithSeed(string what) => $"{what} (BARNABAS_SEED={groups.Seed})";

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
