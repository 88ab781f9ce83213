using System.Net.Http.Json;
using Microsoft.Playwright;

namespace Barnabas.Browser.Tests;

public sealed class ConnectTests
{
    [Fact]
    public async Task The_Connect_page_shows_validation_errors_and_connector_failures()
    {
        await using var node = await StartedNode.StartAsync("--connect", "--connect-listener", "CONNECT");
        await using var visit = await BrowserSession.StartAsync(node.Address);
        await ManageConnectorsAsync(visit, node.ConnectUrl, node.Folder, "connect");
    }

    internal static async Task ManageConnectorsAsync(BrowserSession visit, string connectUrl, string folder, string picture)
    {
        var file = Path.Combine(folder, "lines.txt");
        await File.WriteAllLinesAsync(file, ["first", "second"]);
        var page = visit.Page;
        await visit.OpenAsync("/", "Overview");
        await page.GetByRole(AriaRole.Link, new() { Name = "Connect", Exact = true }).ClickAsync();
        await visit.Button("New connector").ClickAsync();
        await visit.ChooseAsync("Connector class", "FileStreamSourceConnector (source)");
        await visit.Field("Name").FillAsync("lines");
        await visit.Button("Create").ClickAsync();
        await visit.WaitForTextAsync("Missing required configuration \"topic\"");
        await page.GetByLabel("topic *").FillAsync("lines");
        await page.GetByLabel("file", new() { Exact = true }).FillAsync(file);
        await visit.Field("Other properties, one per line: name=value").FillAsync("value.converter=org.apache.kafka.connect.storage.StringConverter");
        await visit.Button("Create").ClickAsync();
        await visit.WaitForTextAsync("Connector saved.");
        await page.GetByText("Task 0 · RUNNING").WaitForAsync();

        using (var http = new HttpClient())
        {
            var config = new Dictionary<string, string>
            {
                ["connector.class"] = "FileStreamSinkConnector",
                ["topics"] = "lines",
                ["file"] = Path.Combine(folder, "no", "such", "folder"),
                ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            };
            (await http.PutAsJsonAsync($"{connectUrl}/connectors/broken/config", config)).EnsureSuccessStatusCode();
        }
        await page.GetByText("Task 0 · FAILED").WaitForAsync();
        var failure = page.Locator(".mud-alert").Filter(new() { HasText = "folder" });
        Assert.DoesNotContain("Exception", (await failure.InnerTextAsync()).Split('\n')[0], StringComparison.Ordinal);
        Assert.Empty(await visit.AuditAsync($"{picture}-1400-en"));
        await visit.OpenAsync("/");
        await visit.WaitForTextAsync("Connector broken has failed.");
        // The data flow diagram shows the file, the source connector, the topic and the sink.
        await page.GetByRole(AriaRole.Link, new() { Name = "source lines" }).WaitForAsync();
        Assert.Empty(await visit.AuditAsync($"now-{picture}-1400-en"));

        await visit.OpenAsync("/connect");
        await page.GetByRole(AriaRole.Button, new() { Name = "Pause" }).Last.ClickAsync();
        await page.GetByText("PAUSED", new() { Exact = true }).WaitForAsync();
        await visit.Button("Actions for broken").ClickAsync();
        await page.GetByRole(AriaRole.Menuitem, new() { Name = "Delete", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await visit.WaitForTextAsync("Connector deleted.");
        await Assertions.Expect(page.GetByRole(AriaRole.Heading, new() { Name = "broken" })).ToHaveCountAsync(0);
    }
}
