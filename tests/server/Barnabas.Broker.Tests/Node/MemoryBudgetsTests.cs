using Barnabas.Broker.Node;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Broker.Tests.Node;

public sealed class MemoryBudgetsTests
{
    private const long MiB = 1024 * 1024;

    [Theory]
    [InlineData(96, "12 32 12 6 6")]
    [InlineData(4096, "512 512 128 32 64")]
    [InlineData(65_536, "512 512 128 256 64")]
    [InlineData(1_048_576, "512 512 128 1024 64")]
    public void The_default_budgets_follow_the_heap_limit(long limitMiB, string expectedMiB) => Assert.Equal(expectedMiB, Describe(limitMiB));

    [Fact]
    public void Configured_budgets_are_not_reduced() =>
        Assert.Equal("128 128 128 6 6", Describe(96, "queued.max.request.bytes", "barnabas.decompression.max.bytes", "log.cleaner.dedupe.buffer.size"));

    private static string Describe(long limitMiB, params string[] keysOf128MiB)
    {
        var properties = keysOf128MiB.ToDictionary(key => key, _ => $"{128 * MiB}");
        (properties["process.roles"], properties["node.id"], properties["controller.listener.names"]) = ("broker", "1", "CONTROLLER");
        properties["controller.quorum.voters"] = "2@localhost:9093";
        var (config, budgets) = (BrokerConfig.Create(properties), new MemoryBudgets(limitMiB * MiB));
        long[] all = [budgets.Requests(config), budgets.Decompression(config), budgets.Deduplication(config), budgets.TailCache, budgets.FetchResponses];
        return string.Join(' ', all.Select(bytes => bytes / MiB));
    }
}
