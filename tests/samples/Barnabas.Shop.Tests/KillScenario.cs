using System.Diagnostics;
using System.Net;
using System.Text;
using Barnabas.Client.Producer;

namespace Barnabas.Shop.Tests;

/// <summary>
/// Places orders while the components are killed, and checks their effects. The seed determines the orders, the sequence of kills and the number of finished
/// orders at each kill. Orders are released one interval ahead of the next kill, so that every kill hits orders in progress.
/// </summary>
internal sealed class KillScenario
{
    private const string Malformed = "malformed";
    private const int Confirmed = 1;
    private const int Rejected = 2;

    private readonly ShopSystem _shop;
    private readonly Random _random;
    private readonly Order[] _orders;
    private readonly Component[] _kills;
    private readonly Dictionary<string, int> _stock;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private volatile int _released;

    public KillScenario(ShopSystem shop, int seed, int orders, int killsPerComponent)
    {
        (_shop, _random) = (shop, new Random(seed));
        // The first order waits in a retry topic for its product. The scarce product sells out.
        _stock = new()
        {
            ["tea"] = 5 * orders,
            ["coffee"] = 5 * orders,
            ["scarce"] = orders / 3,
            ["late"] = 5,
        };
        string[] products = ["tea", "coffee", "scarce"];
        _orders =
        [
            new("order-0", "late", 1, IsRolledBack: false),
            .. Enumerable
                .Range(1, orders - 1)
                .Select(index => new Order($"order-{index}", products[_random.Next(3)], _random.Next(1, 6), _random.Next(10) == 0)),
        ];
        _kills = [.. Enum.GetValues<Component>().SelectMany(component => Enumerable.Repeat(component, killsPerComponent))];
        _random.Shuffle(_kills);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private List<Order> Committed => [.. _orders.Where(order => !order.IsRolledBack)];

    public async Task RunAsync()
    {
        await _shop.StartAsync();
        Report("Started.");
        foreach (var product in _stock.Keys.Except(["late"]))
            await AddProductAsync(product);
        await using (var producer = new Producer<string, string>(new() { BootstrapServers = [_shop.Bootstrap] }))
            await producer.ProduceAsync(new("orders", Malformed, "not JSON"), Token);

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var options = new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = stop.Token };
        var load = Parallel.ForAsync(0, _orders.Length, options, PlaceAsync);
        try
        {
            _released = 1;
            await Poll.UntilAsync(() => _shop.InventoryProcess.Output.Any(line => line.Contains("The product late is not")), "the first order to fail");
            await AddProductAsync("late");
            await KillComponentsAsync();
            _released = _orders.Length;
            await load;
        }
        finally
        {
            await stop.CancelAsync();
            if (load.Exception is { } error)
                Report($"Failed to place an order: {error}");
        }
        await _shop.WaitForFinishedOrdersAsync(Committed.Count);
        Report("All orders are finished.");
        await VerifyAsync();
    }

    private async Task KillComponentsAsync()
    {
        var interval = _orders.Length / (_kills.Length + 1);
        foreach (var (index, component) in _kills.Index())
        {
            var point = (index * interval) + _random.Next(interval / 2, interval);
            _released = point + interval;
            await _shop.WaitForFinishedOrdersAsync(_orders.Take(point).Count(order => !order.IsRolledBack));
            await _shop.KillAsync(component);
            Report($"Killed {component} after order {point}.");
            // The duration of the outage.
            await Task.Delay(_random.Next(500), Token);
            await _shop.StartAsync(component);
        }
    }

    private async Task AddProductAsync(string product) =>
        Assert.Equal(HttpStatusCode.OK, (await _shop.Inventory.SendAsync(HttpMethod.Put, $"/products/{product}?stock={_stock[product]}", Token)).Status);

    private async ValueTask PlaceAsync(int index, CancellationToken cancellationToken)
    {
        while (index >= _released)
            await Task.Delay(TimeSpan.FromMilliseconds(20), cancellationToken);
        var order = _orders[index];
        var path = $"/orders/{order.Id}?product={order.Product}&quantity={order.Quantity}&card={(order.IsRolledBack ? "declined" : "valid")}";
        var (status, _) = await _shop.Orders.SendAsync(HttpMethod.Put, path, cancellationToken);
        Assert.Contains(status, order.IsRolledBack ? [HttpStatusCode.PaymentRequired] : (HttpStatusCode[])[HttpStatusCode.Accepted, HttpStatusCode.OK]);
    }

    private async Task VerifyAsync()
    {
        var committed = Committed;
        var states = await _shop.Database.QueryAsync("orders", """select "Id", "Status" from "Orders" """, row => (row.GetString(0), row.GetInt32(1)));
        var status = states.ToDictionary();
        AssertSameIds(committed.Select(order => order.Id), status.Keys);
        var confirmed = committed.FindAll(order => status[order.Id] == Confirmed);
        var rejected = committed.FindAll(order => status[order.Id] == Rejected);
        Assert.Equal(committed.Count, confirmed.Count + rejected.Count);

        // A duplicate that is still on its way would take effect after the last order, so the topics must be consumed first.
        await _shop.WaitUntilIdleAsync();
        var stock = (
            await _shop.Database.QueryAsync("inventory", """select "Id", "Stock" from "Products" """, row => (row.GetString(0), row.GetInt32(1)))
        ).ToDictionary();
        foreach (var (product, initial) in _stock)
            Assert.Equal((product, initial - confirmed.Where(order => order.Product == product).Sum(order => order.Quantity)), (product, stock[product]));
        Assert.NotEmpty(rejected);
        Assert.All(rejected, order => Assert.InRange(stock[order.Product], 0, order.Quantity - 1));

        await Task.WhenAll(VerifyTopicAsync("orders", committed), VerifyTopicAsync("stock", committed), VerifyTopicAsync("confirmations", confirmed));
        await VerifyMailAsync(confirmed);
        Assert.Equal([Malformed], (await _shop.ReadAsync("orders-failed")).Select(record => record.Key).Distinct());
        var skips = _shop.OrdersProcess.Output.Concat(_shop.InventoryProcess.Output).Count(line => line.Contains("has already handled"));
        Report($"The inboxes skipped {skips} records.");
        Report($"{confirmed.Count} orders were confirmed, {rejected.Count} rejected and {_orders.Length - committed.Count} rolled back.");
    }

    // A relay can send a message twice, but two messages for one order would mean that a handler's transaction committed twice.
    private async Task VerifyTopicAsync(string topic, List<Order> expected)
    {
        var records = (await _shop.ReadAsync(topic)).FindAll(record => record.Key != Malformed);
        var messages = records.DistinctBy(record => Encoding.UTF8.GetString(record.Headers.Single(header => header.Key == "Message-Id").Value!.Value.Span));
        AssertSameIds(expected.Select(order => order.Id), messages.Select(record => record.Key));
        Report($"The topic {topic} has {records.Count - expected.Count} duplicates.");
    }

    private async Task VerifyMailAsync(List<Order> confirmed)
    {
        await Poll.UntilAsync(() => Mailed().Distinct().Count() >= confirmed.Count, "an e-mail for each confirmed order");
        AssertSameIds(confirmed.Select(order => order.Id), Mailed().Distinct());
        Report($"{Mailed().Count() - confirmed.Count} e-mails were sent again.");

        IEnumerable<string> Mailed() =>
            _shop.OrdersProcess.Output.Where(line => line.StartsWith("E-mail: ", StringComparison.Ordinal)).Select(line => line.Split(' ')[^1]);
    }

    private static void AssertSameIds(IEnumerable<string> expected, IEnumerable<string> actual) =>
        Assert.Equal(expected.Order(StringComparer.Ordinal), actual.Order(StringComparer.Ordinal));

    private void Report(string text) => TestContext.Current.TestOutputHelper!.WriteLine($"{_clock.Elapsed.TotalSeconds, 6:F1} s  {text}");

    private sealed record Order(string Id, string Product, int Quantity, bool IsRolledBack);
}
