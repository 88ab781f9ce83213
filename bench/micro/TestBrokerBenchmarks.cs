using Barnabas.Testing;
using BenchmarkDotNet.Attributes;

namespace Barnabas.Micro;

/// <summary>Starts and stops the in-process broker and cluster that applications use in their tests.</summary>
public class TestBrokerBenchmarks
{
    [Benchmark]
    public async Task Broker()
    {
        await using var broker = await TestBroker.StartAsync();
    }

    [Benchmark]
    public async Task ThreeNodes()
    {
        await using var cluster = await TestCluster.StartAsync();
    }
}
