using Barnabas.Bench.Load;

namespace Barnabas.Interop.Tests;

/// <summary>Tests the rule that ends a benchmark's warm-up.</summary>
public sealed class BenchSteadyStateTests
{
    private static readonly TimeSpan SampleDuration = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    [Theory]
    [InlineData(1.0, 1.0, 1.0, 1.0, 1.0, 1.0)]
    [InlineData(1.0, 1.02, 0.98, 1.01, 0.99, 1.03)]
    [InlineData(5.0, 1.0, 1.0, 1.0, 1.0, 1.0)]
    [InlineData(1.0, 1.0, 1.0, 1.0, 1.0, 5.0)]
    public void A_steady_broker_converges_after_six_samples_despite_a_spike(params double[] samples)
    {
        var state = RunWarmUp(index => samples[index]);
        Assert.True(state.HasConverged);
        Assert.Equal(6 * SampleDuration, state.Duration);
    }

    [Theory]
    [InlineData(1.0, 9.0, 8.0, 7.0, 6.0, 5.0)]
    [InlineData(10.0, 9.0, 8.0, 9.0, 9.0, 5.0)]
    [InlineData(5.0, 5.0, 5.0, 5.0, 8.0, 8.0)]
    public void A_warm_up_continues_if_outliers_hide_a_decline_or_the_cost_is_rising(params double[] samples)
    {
        var state = new SteadyState(Limit);
        foreach (var sample in samples)
            state.Add(sample, SampleDuration);
        Assert.False(state.IsOver);
    }

    [Theory]
    [InlineData(0.5)]
    [InlineData(0.8)]
    [InlineData(0.9)]
    public void A_falling_cost_converges_within_two_percent_of_its_final_value(double decay)
    {
        var state = RunWarmUp(index => 1 + (4 * Math.Pow(decay, index)));
        Assert.True(state.HasConverged);
        Assert.InRange(state.Samples[^1], 1, 1.02);
    }

    [Fact]
    public void A_cost_that_keeps_falling_ends_at_the_limit_without_converging()
    {
        var state = RunWarmUp(index => Math.Pow(0.98, index));
        Assert.False(state.HasConverged);
        Assert.Equal(Limit, state.Duration);
    }

    private static SteadyState RunWarmUp(Func<int, double> sampleAt)
    {
        var state = new SteadyState(Limit);
        while (!state.IsOver)
            state.Add(sampleAt(state.Samples.Count), SampleDuration);
        return state;
    }
}
