using Barnabas.Storage;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests;

public sealed class JobSchedulerTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Fact]
    public void Jobs_interleave_at_disk_operations()
    {
        var events = Run(
            (process, disk, events) =>
            {
                foreach (var name in "ab")
                    process.PostBlocking(() => Touch(disk, events, name, 10));
            }
        );

        Assert.Equal(20, events.Length);
        Assert.Contains("ab", events, StringComparison.Ordinal);
        Assert.Contains("ba", events, StringComparison.Ordinal);
    }

    [Fact]
    public void Lock_of_a_suspended_job_blocks_other_jobs_and_requests()
    {
        var gate = new Lock();
        var events = Run(
            (process, disk, events) =>
            {
                foreach (var name in "ab")
                    process.PostBlocking(() => TouchUnderLock(name));
                process.Time.CreateTimer(_ => TouchUnderLock('c'), null, TimeSpan.FromMilliseconds(5), Timeout.InfiniteTimeSpan);

                void TouchUnderLock(char name)
                {
                    lock (gate)
                        Touch(disk, events, name, 3);
                }
            }
        );

        Assert.Equal(["aaa", "bbb", "ccc"], events.Chunk(3).Select(chunk => new string(chunk)).Order());
    }

    [Fact]
    public void Spurious_wakeups_do_not_reorder_the_waiters_of_a_lock()
    {
        var gate = new Lock();
        var events = Run(
            (process, disk, events) =>
            {
                process.PostBlocking(() =>
                {
                    foreach (var name in "bc")
                    {
                        lock (gate)
                        {
                            process.PostBlocking(() => TouchUnderLock(name));
                            Touch(disk, events, 'a', 5);
                        }
                    }
                    TouchUnderLock('a');
                });

                void TouchUnderLock(char name)
                {
                    lock (gate)
                        Touch(disk, events, name, 1);
                }
            }
        );

        Assert.Matches("^a{11}bc$", events);
    }

    [Fact]
    public void Monitor_Wait_lets_a_suspended_job_run_and_pulse_the_monitor()
    {
        var gate = new object();
        var events = Run(
            (process, disk, events) =>
            {
                process.PostBlocking(() =>
                {
                    Touch(disk, events, 'a', 5);
                    lock (gate)
                        Monitor.PulseAll(gate);
                });
                process.Time.CreateTimer(
                    _ =>
                    {
                        lock (gate)
                        {
                            events.Add('[');
                            Monitor.Wait(gate);
                            events.Add(']');
                        }
                    },
                    null,
                    TimeSpan.FromMilliseconds(3),
                    Timeout.InfiniteTimeSpan
                );
            }
        );

        Assert.Matches(@"^a*\[a+\]$", events);
    }

    [Fact]
    public void Kill_aborts_a_suspended_job_before_its_next_disk_operation()
    {
        var events = Run(
            (process, disk, events) =>
            {
                process.PostBlocking(() =>
                {
                    try
                    {
                        Touch(disk, events, 'a', 1000);
                    }
                    finally
                    {
                        events.Add('f');
                        Touch(disk, events, 'x', 1);
                    }
                });
                process.Time.CreateTimer(_ => process.Kill(), null, TimeSpan.FromSeconds(1), Timeout.InfiniteTimeSpan);
            }
        );

        Assert.Matches("^a{1,999}f$", events);
    }

    private static void Touch(IDisk disk, List<char> events, char name, int count)
    {
        for (var i = 0; i < count; i++)
        {
            disk.CreateDirectory($"/{name}");
            events.Add(name);
        }
    }

    private static string Run(Action<SimulatedProcess, IDisk, List<char>> start)
    {
        var world = new World(1, interleavesJobs: true);
        using var jobs = world.Jobs;
        var process = world.NewProcess("node");
        (process.DiskStallRate, process.MaxDiskStall) = (1, TimeSpan.FromMilliseconds(100));
        List<char> events = [];
        start(process, new NodeDisks(world, process.Time, []), events);
        world.Run(() => false, Limit);
        return string.Concat(events);
    }
}
