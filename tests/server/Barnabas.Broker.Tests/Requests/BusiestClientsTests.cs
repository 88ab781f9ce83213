using System.Net;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Requests;

public sealed class BusiestClientsTests
{
    private static readonly Uuid Orders = new(1, 1);
    private static readonly Dictionary<Uuid, string> Topics = new() { [Orders] = "orders" };

    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);

    [Fact]
    public void A_flooding_client_is_found_among_many_short_lived_ones()
    {
        var table = new BusiestClients(_time);
        for (var index = 0; index < 100_000; index++)
        {
            table.Count(KeyOf($"job-{index}"), 100, 1);
            if (index >= 50_000 && index % 10 == 0)
                table.Count(KeyOf("flood"), 100, 1);
        }
        _time.Advance(TimeSpan.FromSeconds(5));
        var (rates, isComplete) = table.Read(Topics);
        var busiest = rates.MaxBy(rate => rate.RecordsPerSecond)!;
        Assert.Equal(("flood", false), (busiest.Client!.ClientId, isComplete));
        Assert.InRange(busiest.RecordsPerSecond, 950, 1000);
        Assert.InRange(rates.Count, 1, BusiestClients.Capacity);
    }

    [Fact]
    public void Rates_expire_and_do_not_pass_to_a_topic_of_the_same_name()
    {
        var table = new BusiestClients(_time);
        table.Count(KeyOf("shop"), 500, 50);
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.True(table.Read(Topics) is ([{ RecordsPerSecond: 10, BytesPerSecond: 100 }], true));
        Assert.Empty(table.Read(new Dictionary<Uuid, string> { [new(2, 2)] = "orders" }).Rates);
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Empty(table.Read(Topics).Rates);
        table.Count(KeyOf("other"), 500, 50);
        Assert.Equal("other", Assert.Single(table.Read(Topics).Rates).Client!.ClientId);
    }

    [Fact]
    public void Concurrent_requests_at_the_start_of_a_window_are_all_counted()
    {
        var table = new BusiestClients(_time);
        for (var window = 0; window < 200; window++)
        {
            Parallel.For(0, 8, _ => table.Count(KeyOf("shop"), 100, 5));
            _time.Advance(TimeSpan.FromSeconds(5));
            var (rates, isComplete) = table.Read(Topics);
            Assert.Equal((8.0, true), (rates.Sum(rate => rate.RecordsPerSecond), isComplete));
        }
    }

    [Fact]
    public void Counting_allocates_nothing()
    {
        var table = new BusiestClients(_time);
        var keys = Enumerable.Range(0, 5000).Select(index => KeyOf($"job-{index}")).ToArray();
        Assert.Equal(0, Math.Min(CountAll(), CountAll()));

        long CountAll()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            foreach (var key in keys)
                table.Count(key, 100, 1);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static BusiestClients.Key KeyOf(string clientId) => new(Orders, IsProducer: true, clientId, KafkaPrincipal.Anonymous, IPAddress.Loopback);
}
