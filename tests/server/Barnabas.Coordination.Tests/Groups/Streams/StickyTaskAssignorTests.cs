using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Tests.Replay;

namespace Barnabas.Coordination.Tests.Groups.Streams;

public sealed class StickyTaskAssignorTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    [InlineData(2, 1)]
    public void A_second_instance_gets_half_of_each_subtopology_and_standbys_of_the_other_half(int threads, int standbys)
    {
        var first = Assign([], 2 * threads, standbys, threads);
        var second = Assign(first, 2 * threads, standbys, threads, threads);
        var (a, b) = (TasksOf(0), TasksOf(1));
        Assert.All([a.Active["0"], a.Active["1"], b.Active["0"], b.Active["1"]], partitions => Assert.Equal(threads, partitions.Count));
        Assert.Equal(standbys == 0 ? [] : b.Active["1"], a.Standby["1"]);
        Assert.Equal(standbys == 0 ? [] : a.Active["1"], b.Standby["1"]);

        MemberTasks TasksOf(int process) =>
            Enumerable.Range(0, threads).Select(thread => second[$"{process}-{thread}"]).Aggregate((all, one) => all.Union(one));
    }

    [Fact]
    public void A_third_instance_gets_a_task_when_four_tasks_do_not_divide_evenly() =>
        Assert.Equal([1, 1, 2], Assign(Assign([], 2, 0, 1, 1), 2, 0, 1, 1, 1).Values.Select(tasks => tasks.Active.Tasks.Count()).Order());

    [Fact]
    public void Every_task_has_one_owner_and_its_standbys_in_other_processes() => ReplayCheck.ForEachSeed(100, seed =>
        {
            var random = new Random(seed);
            var (partitions, standbys) = (random.Next(1, 9), random.Next(3));
            var assignment = new Dictionary<string, MemberTasks>();
            for (var round = 0; round < 4; round++)
            {
                int[] threads = [.. Enumerable.Range(0, random.Next(1, 5)).Select(_ => random.Next(1, 4))];
                assignment = Assign(assignment, partitions, standbys, threads);
                var active = assignment.Values.SelectMany(tasks => tasks.Active.Tasks).ToList();
                Assert.Equal((2 * partitions, 2 * partitions), (active.Count, active.Distinct().Count()));
                var copies = assignment
                    .SelectMany(member => member.Value.Active.Tasks.Concat(member.Value.Standby.Tasks), (member, task) => (member.Key[0], task))
                    .ToList();
                Assert.Equal(partitions * (2 + Math.Min(standbys, threads.Length - 1)), copies.Count);
                Assert.Distinct(copies);
            }
        });

    /// <summary>Assigns a stateless and a stateful subtopology to processes with the given thread counts.</summary>
    private static Dictionary<string, MemberTasks> Assign(Dictionary<string, MemberTasks> previous, int partitions, int standbys, params int[] threads)
    {
        var members = threads.SelectMany(
            (count, process) => Enumerable.Range(0, count).Select(thread => new StreamsGroupMember($"{process}-{thread}") { ProcessId = $"{process}" })
        );
        List<StreamsTask> tasks = [.. Enumerable.Range(0, 2 * partitions).Select(i => new StreamsTask($"{i / partitions}", i % partitions))];
        return StickyTaskAssignor.Assign(
            members.ToDictionary(member => member.MemberId),
            id => previous.GetValueOrDefault(id, MemberTasks.Empty),
            tasks,
            id => id == "1",
            standbys
        );
    }
}
