using System.Diagnostics;
using System.Net;

namespace Barnabas.Shop.Tests;

[Collection(Alone.Name)]
public sealed class AppHostTests(ITestOutputHelper output) : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("barnabas-shop-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [LongScenario]
    public async Task The_app_host_confirms_an_order_on_SQLite_and_leaves_no_process_behind_if_it_is_killed()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test reads /proc.");
        using var orders = new ServiceClient();
        using var inventory = new ServiceClient();
        using var dashboard = new ServiceClient();
        await using var host = new KillableProcess(Describe(orders, inventory, dashboard));
        host.Start();
        try
        {
            await Poll.UntilAsync(async () => !host.IsRunning || await inventory.TrySendAsync(HttpMethod.Get, "/health", Token) is not null, "the inventory");
            Assert.True(host.IsRunning, "The app host has exited.");
            Assert.Equal(HttpStatusCode.OK, (await inventory.SendAsync(HttpMethod.Put, "/products/tea?stock=10", Token)).Status);
            Assert.Equal(
                HttpStatusCode.PaymentRequired,
                (await orders.SendAsync(HttpMethod.Put, "/orders/1?product=tea&quantity=2&card=declined", Token)).Status
            );
            Assert.Equal(HttpStatusCode.Accepted, (await orders.SendAsync(HttpMethod.Put, "/orders/2?product=tea&quantity=3&card=valid", Token)).Status);
            await Poll.UntilAsync(async () => (await orders.SendAsync(HttpMethod.Get, "/orders/2", Token)).Body.Contains("Confirmed"), "the confirmation");
            Assert.Equal("""[{"id":"tea","stock":7}]""", (await inventory.SendAsync(HttpMethod.Get, "/products", Token)).Body);
            Assert.Equal(HttpStatusCode.OK, (await dashboard.SendAsync(HttpMethod.Get, "/login", Token)).Status);
            Assert.Equal(["inventory.db", "orders.db"], Directory.GetFiles(_data, "*.db").Select(Path.GetFileName).Order(StringComparer.Ordinal));
            Assert.True(IsBrokerRunning());
        }
        finally
        {
            output.WriteLine(host.Tail);
            if (host.IsRunning)
                await host.SignalAsync("KILL");
            await Poll.UntilAsync(() => !IsBrokerRunning(), "the broker to exit");
            foreach (var client in (ServiceClient[])[orders, inventory, dashboard])
                await Poll.UntilAsync(async () => await client.TrySendAsync(HttpMethod.Get, "/", Token) is null, $"{client.Url} to close");
        }
    }

    public void Dispose() => Directory.Delete(_data, recursive: true);

    private bool IsBrokerRunning() =>
        Directory.EnumerateDirectories("/proc").Any(process => CommandLineOf(process).Contains($"--data\0{_data}/kafka", StringComparison.Ordinal));

    private static string CommandLineOf(string process)
    {
        try
        {
            return char.IsAsciiDigit(process[^1]) ? File.ReadAllText(Path.Combine(process, "cmdline")) : "";
        }
        catch (IOException)
        {
            // The process has exited.
            return "";
        }
    }

    private ProcessStartInfo Describe(ServiceClient orders, ServiceClient inventory, ServiceClient dashboard)
    {
        var start = KillableProcess.OfSample("Shop.AppHost", $"--Data={_data}", $"--OrdersPort={orders.Port}", $"--InventoryPort={inventory.Port}");
        if (Distribution.Barnabas.Home != Distribution.Checkout)
            start.ArgumentList.Add($"--Barnabas={Distribution.Barnabas.Home}/bin/barnabas");
        foreach (var (name, value) in OfflineAspire.Variables)
            start.Environment[name] = value;
        start.Environment["ASPIRE_ALLOW_UNSECURED_TRANSPORT"] = "true";
        start.Environment["ASPNETCORE_URLS"] = dashboard.Url;
        start.Environment["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = $"http://localhost:{FreePorts.Next()}";
        return start;
    }
}
