using Barnabas.Protocol;
using Barnabas.Tests.Support.Requests;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>
/// Sends every API many repeated, empty and invalid elements. The budget is tiny, so that the requests are cheap. <c>SmallHeapTests</c> sends requests of
/// 1 MB to a process with a real heap limit.
/// </summary>
[Collection(Alone.Name)]
public sealed class RequestFloodTests
{
    private const int HeapBytes = 1024 * 1024;

    // Includes garbage, such as an exception per element, the first use of a component, and the client's copy of the response.
    private const long MaxAllocatedBytes = 24 * HeapBytes;

    [Theory]
    [InlineData(false, ApiKey.DescribeConfigs)]
    [LongScenarioData(true, ApiKey.AlterPartition)]
    public async Task Every_API_allocates_a_bounded_amount_for_many_elements_and_other_clients_are_served(bool onController, ApiKey expected)
    {
        await using var node = await SmallHeapNode.StartAsync(HeapBytes);
        List<string> excessive = [];
        var flood = new RequestFlood(node.Port, maxRequestBytes: 16 * 1024, longStringLength: 1000)
        {
            SendsOldestVersion = LongScenario.IsIncluded,
            Observe = async (request, exchange) =>
            {
                var before = GC.GetTotalAllocatedBytes();
                await exchange();
                if (GC.GetTotalAllocatedBytes() - before is > MaxAllocatedBytes and var bytes)
                    excessive.Add($"{request} allocated {bytes} bytes.");
            },
        };

        var covered = await flood.RunAsync(onController ? node.Port + 1 : node.Port);

        Assert.Contains(expected, covered);
        Assert.True(excessive.Count == 0, string.Join('\n', excessive));
        var failures = node
            .Log.Warnings.Where(line => line.Contains("Unexpected error", StringComparison.Ordinal))
            .Select(line => line[..Math.Min(line.Length, 900)])
            .ToList();
        Assert.True(failures.Count == 0, string.Join('\n', failures));
        await Wait.UntilAsync(() => node.Memory.ReservedBytes == 0);
    }
}
