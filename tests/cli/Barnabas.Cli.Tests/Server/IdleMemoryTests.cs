using Barnabas.Server.Memory;
using Barnabas.Testing;
using Xunit;

namespace Barnabas.Cli.Tests.Server;

public sealed class IdleMemoryTests : IDisposable
{
    private const long Megabyte = 1024 * 1024;
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly Memory _memory = new() { ResidentBytes = 100 * Megabyte, AllocatedBytes = 50 * Megabyte };
    private readonly IdleMemory _idle;

    public IdleMemoryTests() => _idle = new IdleMemory(_memory, _time);

    public void Dispose() => _idle.Dispose();

    [Fact]
    public void An_idle_node_trims_memory_once()
    {
        Pass(periods: 20, allocatedInEach: Megabyte / 2);
        Assert.Equal(1, _memory.Trims);
    }

    [Fact]
    public void A_node_under_load_does_not_trim_memory()
    {
        Pass(periods: 20, allocatedInEach: 100 * Megabyte);
        Assert.Equal(0, _memory.Trims);
    }

    [Fact]
    public void CPU_activity_without_allocation_prevents_trimming()
    {
        Pass(periods: 20, allocatedInEach: Megabyte / 2, worksInEach: TimeSpan.FromMilliseconds(200));
        Assert.Equal(0, _memory.Trims);
        Pass(periods: 5, allocatedInEach: Megabyte / 2, worksInEach: TimeSpan.FromMilliseconds(60));
        Assert.Equal(1, _memory.Trims);
    }

    [Fact]
    public void Appending_records_prevents_trimming()
    {
        var records = 0L;
        using var broker = new IdleMemory(_memory, _time, recordsAppended: () => records += 1000);
        _idle.Dispose();
        Pass(periods: 20, allocatedInEach: 0);
        Assert.Equal(0, _memory.Trims);
    }

    [Fact]
    public void Occasional_offset_commits_do_not_prevent_trimming()
    {
        var records = 0L;
        using var broker = new IdleMemory(_memory, _time, recordsAppended: () => records += 40);
        _idle.Dispose();
        Pass(periods: 5, allocatedInEach: 0);
        Assert.Equal(1, _memory.Trims);
    }

    [Fact]
    public void Memory_is_trimmed_again_after_more_load()
    {
        Pass(periods: 5, allocatedInEach: 0);
        _memory.ResidentBytes += 50 * Megabyte;
        Pass(periods: 5, allocatedInEach: 100 * Megabyte);
        Assert.Equal(1, _memory.Trims);
        Pass(periods: 5, allocatedInEach: 0);
        Assert.Equal(2, _memory.Trims);
    }

    [Fact]
    public void The_trim_threshold_is_configurable()
    {
        using var eager = new IdleMemory(_memory, _time, 2 * Megabyte);
        _idle.Dispose();
        Pass(periods: 5, allocatedInEach: 0);
        _memory.ResidentBytes += 2 * Megabyte;
        Pass(periods: 5, allocatedInEach: 0);
        Assert.Equal(1, _memory.Trims);
        _memory.ResidentBytes += Megabyte;
        Pass(periods: 5, allocatedInEach: 0);
        Assert.Equal(2, _memory.Trims);
    }

    [Fact]
    public void Growth_below_the_threshold_does_not_trigger_a_trim()
    {
        Pass(periods: 5, allocatedInEach: 0);
        _memory.ResidentBytes += 4 * Megabyte;
        Pass(periods: 5, allocatedInEach: 100 * Megabyte);
        Pass(periods: 5, allocatedInEach: 0);
        Assert.Equal(1, _memory.Trims);
    }

    private void Pass(int periods, long allocatedInEach, TimeSpan worksInEach = default)
    {
        for (var i = 0; i < periods; i++)
        {
            _memory.AllocatedBytes += allocatedInEach;
            _memory.ProcessorTime += worksInEach;
            _time.Advance(IdleMemory.Period);
        }
    }

    private sealed class Memory : IProcessMemory
    {
        public long AllocatedBytes { get; set; }

        public TimeSpan ProcessorTime { get; set; }

        public long ResidentBytes { get; set; }

        public int Trims { get; private set; }

        public void Trim()
        {
            Trims++;
            ResidentBytes -= 20 * Megabyte;
        }
    }
}
