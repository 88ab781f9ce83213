using Barnabas.Connect.Testing;

namespace Example.Counter;

public sealed class CounterTests
{
    [Fact]
    public async Task A_crash_neither_skips_nor_repeats_a_number()
    {
        await using var connect = await ConnectorHarness.StartAsync(() => new CounterConnector(), new() { ExactlyOnce = true });
        await connect.ConfigureAsync(new Dictionary<string, string> { ["topic"] = "numbers", ["interval.ms"] = "10" });
        await connect.ReadAsync("numbers", minCount: 3);

        await connect.CrashAsync();

        var afterCrash = await connect.ReadAsync("numbers", minCount: 0);
        var numbers = await connect.ReadValuesAsync("numbers", afterCrash.Count + 3);
        Assert.Equal(Enumerable.Range(1, numbers.Count).Select(number => $"{number}"), numbers);
    }
}
