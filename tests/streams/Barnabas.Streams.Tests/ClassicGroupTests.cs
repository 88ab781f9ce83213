using Barnabas.Streams.Groups;

namespace Barnabas.Streams.Tests;

/// <summary>Applications on clusters without streams groups.</summary>
public sealed class ClassicGroupTests
{
    [Fact]
    public async Task The_default_classic_protocol_supports_copartitioned_tasks_standby_replicas_and_host_metadata()
    {
        await using var cluster = await TestBed.StartAsync(new Dictionary<string, string> { ["group.coordinator.rebalance.protocols"] = "classic" });
        await cluster.AddTopicsAsync(("wide", 8), ("narrow", 3), ("counts", 1));
        await using var one = await StartAsync("one:80");
        await using var other = await StartAsync("other:80");
        await Wait.UntilAsync(() => one.Instances.Count(host => host.ActivePartitions.Count(partition => partition.Topic == "wide") == 4) == 2);
        Assert.All(one.Instances, host =>
            Assert.All(host.ActivePartitions, partition => Assert.Contains(new("wide", partition.Partition), host.ActivePartitions))
        );
        Assert.True((await cluster.Admin.DescribeStreamsGroupsAsync(["classic"]))["classic"].Error is not null);
        await cluster.WriteAsync("wide", ("anna", "1"));
        await cluster.ReadUntilAsync("counts", ("anna", 1L));
        await TestBed.WaitUntilRunningAsync(one, other);

        var hosts = (await one.QueryMetadataForKeyAsync("all", "anna"))!;
        var (active, standby) = hosts.ActiveHost == "one:80" ? (one, other) : (other, one);
        Assert.NotEqual(hosts.ActiveHost, Assert.Single(hosts.StandbyHosts));
        Assert.True(active.Store<string, long>("all").TryGet("anna", out _));
        await Wait.UntilAsync(() => standby.Store<string, long>("all", allowStale: true).TryGet("anna", out _));
        Assert.False(standby.Store<string, long>("all").TryGet("anna", out _));

        await active.DisposeAsync();
        await cluster.WriteAsync("wide", ("anna", "2"));
        await cluster.ReadUntilAsync("counts", ("anna", 2L));

        Task<KafkaStreams> StartAsync(string host) =>
            cluster.RunAsync(
                "classic",
                builder => builder.Stream<string, string>(["wide", "narrow"]).GroupByKey().Count(new() { Name = "all" }).ToStream().To("counts"),
                options => options with { ApplicationServer = host, StandbyReplicas = 1, ThreadCount = 2 }
            );
    }

    [Fact]
    public async Task A_changelog_with_too_few_partitions_fails_with_a_descriptive_error()
    {
        await using var cluster = await TestBed.StartAsync(("clicks", 3), ("grown-all-changelog", 2));
        await using var streams = await cluster.RunAsync(
            "grown",
            builder => builder.Stream<string, string>("clicks").GroupByKey().Count(new() { Name = "all" }),
            options => options with { GroupProtocol = StreamsGroupProtocol.Classic }
        );
        var error = await Assert.ThrowsAsync<TopologyException>(() => streams.Completion);
        Assert.Contains("grown-all-changelog has 2 partitions and needs 3", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(12)]
    public void Ordered_tasks_stay_on_one_member_and_the_other_tasks_are_balanced(int ordered)
    {
        var tasks = Enumerable.Range(0, 12).Select(number => new TaskId(number < ordered ? 0 : 1, number)).ToList();
        var members = new List<MemberTaskAssignment>();
        for (var joined = 0; joined < 14; joined++)
        {
            members = members.ConvertAll(member => new MemberTaskAssignment(member.Process, member.Active, member.Standby));
            members.Insert(0, new($"process {joined / 2}", new HashSet<TaskId>(), new HashSet<TaskId>()));
            StickyTaskAssignor.Assign(tasks, members, _ => 1, part => part == 0);
            Assert.Equal(tasks, members.SelectMany(member => member.Active).OrderBy(tasks.IndexOf));
            Assert.Equal(ordered, members[^1].Active.Count(task => task.Part == 0));
            var least = members.Min(member => member.Active.Count);
            Assert.All(members.Where(member => member.Active.Any(task => task.Part == 1)), member => Assert.InRange(member.Active.Count, least, least + 1));
            Assert.Distinct(members.SelectMany(member => member.Active.Concat(member.Standby).Select(task => (member.Process, task))));
        }
    }

    [Fact]
    public void Task_assignment_is_balanced_and_moves_tasks_only_to_the_new_member()
    {
        var tasks = Enumerable.Range(0, 23).Select(number => new TaskId(number % 2, number / 2)).ToList();
        var members = new List<MemberTaskAssignment>();
        for (var joined = 0; joined < 30; joined++)
        {
            members = members.ConvertAll(member => new MemberTaskAssignment(member.Process, member.Active, member.Standby));
            members.Add(new($"process {joined / 2}", new HashSet<TaskId>(), new HashSet<TaskId>()));
            StickyTaskAssignor.Assign(tasks, members, part => part, _ => false);
            Assert.Equal(tasks, members.SelectMany(member => member.Active).OrderBy(tasks.IndexOf));
            Assert.InRange(members.Max(member => member.Active.Count) - members.Min(member => member.Active.Count), 0, 1);
            Assert.All(members[..^1], member => Assert.True(member.Active.IsSubsetOf(member.WasActive)));
            Assert.Equal(tasks.Where(task => joined > 1 && task.Part == 1), members.SelectMany(member => member.Standby).OrderBy(tasks.IndexOf));
            Assert.Distinct(members.SelectMany(member => member.Active.Concat(member.Standby).Select(task => (member.Process, task))));
        }
    }
}
