using Barnabas.Protocol;

namespace Barnabas.Coordination.Tests.Memory;

/// <summary>Runs alone, because it measures the heap of the process.</summary>
[CollectionDefinition(nameof(StateSizeTests), DisableParallelization = true)]
[Collection(nameof(StateSizeTests))]
public sealed class StateSizeTests
{
    [Theory]
    [MemberData(nameof(StateBudgetTests.Kinds), MemberType = typeof(StateBudgetTests))]
    public void The_estimated_size_is_close_to_the_heap_that_the_state_retains(StateKind kind)
    {
        using var state = new StateFactory(long.MaxValue);
        for (var index = 0; state.Budget.UsedBytes < 2_000_000; index++)
            Assert.Equal(ErrorCode.None, state.Add(kind, $"application-{index}", $"{index:D22}"));

        var (estimate, heap) = (state.Budget.UsedBytes, GC.GetTotalMemory(forceFullCollection: true));
        state.Dispose();
        var retained = heap - GC.GetTotalMemory(forceFullCollection: true);
        TestContext.Current.TestOutputHelper!.WriteLine($"{kind}: estimated {estimate} bytes, retained {retained}");
        Assert.InRange((double)estimate / retained, 0.85, 1.6);
    }
}
