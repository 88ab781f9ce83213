using Microsoft.Playwright;

namespace Barnabas.Browser.Tests;

public sealed class SensorTests
{
    [Fact]
    public async Task The_sensors_page_shows_live_data_from_the_demo()
    {
        using var scratch = new DataFolder();
        string[] demo =
        [
            Path.Combine(Distribution.Barnabas.Home, "bin", "barnabas"),
            "demo",
            "fms",
            "--sqlite",
            "--port",
            "0",
            "--connect-port",
            "0",
            "--simulator-port",
            "0",
            "--console-port",
            "0",
            "--parquet",
            Path.Combine(scratch.Path, "parquet"),
        ];
        using var process = new PrintingProcess("sh", ["-c", "exec \"$0\" \"$@\" 2>&1", .. demo]);
        await process.WaitForAsync(line => line.StartsWith("Console: ", StringComparison.Ordinal));
        var address = process.Lines[^1].Split(' ')[1];
        await using var visit = await BrowserSession.StartAsync(address[..address.LastIndexOf('/')]);
        await visit.OpenAsync(address, "Sensors");
        await visit.Page.GetByRole(AriaRole.Region, new() { Name = "Machine 1" }).WaitForAsync();
        await visit.WaitForTextAsync("motor3");
        var simulator = process.Lines.Single(line => line.StartsWith("simulator ", StringComparison.Ordinal)).Split(' ', StringSplitOptions.RemoveEmptyEntries)[
            1
        ];
        using var http = new HttpClient();
        (await http.PutAsync($"{simulator[..simulator.LastIndexOf("/1/", StringComparison.Ordinal)]}/faults/failing?device=1", null)).EnsureSuccessStatusCode();
        await visit.Page.GetByRole(AriaRole.Region, new() { Name = "Machine 1" }).GetByText("failed").WaitForAsync();
        await visit.Page.GetByRole(AriaRole.Heading, new() { Name = "Alerts" }).WaitForAsync();
        Assert.Empty(await visit.AuditAsync("sensors-1400-en"));
        // An open page would continue to poll the stopped console.
        await visit.Page.GotoAsync("about:blank");
        Assert.Equal(0, await process.EndAsync());
    }
}
