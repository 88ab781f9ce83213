namespace Barnabas.Shop.Tests;

/// <summary>
/// Each committed order takes effect exactly once, and no rolled-back order does, although the services, the broker and PostgreSQL are killed.
/// </summary>
[Collection(Alone.Name)]
public sealed class KillTests(ITestOutputHelper output)
{
    private const int LongTimeout = 30 * 60 * 1000;

    [Fact]
    public Task Orders_take_effect_once_if_each_component_is_killed() => RunAsync(Distribution.Barnabas, orders: 400, killsPerComponent: 1);

    [Fact(Timeout = LongTimeout)]
    [LongScenario]
    public Task Ten_thousand_orders_take_effect_once_on_Barnabas() => RunAsync(Distribution.Barnabas, orders: 10_000, killsPerComponent: 5);

    [Fact(Timeout = LongTimeout)]
    [LongScenario]
    public Task Ten_thousand_orders_take_effect_once_on_Apache_Kafka() => RunAsync(Distribution.ApacheKafka(), orders: 10_000, killsPerComponent: 5);

    private async Task RunAsync(Distribution distribution, int orders, int killsPerComponent)
    {
        output.WriteLine($"BARNABAS_SEED={TestSeeds.First}");
        await using var shop = new ShopSystem(distribution);
        try
        {
            await new KillScenario(shop, TestSeeds.First, orders, killsPerComponent).RunAsync();
        }
        catch
        {
            output.WriteLine(shop.Logs);
            throw;
        }
    }
}
