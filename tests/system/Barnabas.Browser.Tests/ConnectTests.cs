using System.Net.Http.Json;
using System.Text.Json;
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

    [Fact]
    public async Task Connectors_are_edited_without_loss_under_a_base_path()
    {
        await using var node = await StartedNode.StartAsync("--connect", "--connect-listener", "CONNECT");
        using var console = await Cluster.ConsoleAsync(node.Bootstrap, "--connect", node.ConnectUrl, "--base-path", "/tools/kafka");
        await using var visit = await BrowserSession.StartAsync(console.Lines[^1].Split(' ')[1]);
        using var http = new HttpClient();
        var folder = Path.Combine(node.Folder, "later");
        var config = new Dictionary<string, string>
        {
            ["name"] = "archive",
            ["connector.class"] = "FileStreamSink",
            ["topics"] = "orders",
            ["file"] = Path.Combine(folder, "orders.txt"),
            ["custom.query"] = "SELECT *\r\nWHERE a=1 ",
        };
        await visit.OpenAsync("/tools/kafka/connect", "Connectors");
        await CreateAsync();
        await visit.WaitForTextAsync("Task 0 · FAILED");
        Directory.CreateDirectory(folder);
        await visit.Button("Restart task 0 of archive").ClickAsync();
        await visit.WaitForTextAsync("Task 0 · RUNNING");

        config["topics"] = "payments";
        await CreateAsync();
        await visit.WaitForTextAsync("already exists");
        Assert.Empty(await visit.AuditAsync("connector-json-1400-en", withAxe: false));
        await visit.Button("Cancel").ClickAsync();

        await visit.Button("Actions for archive").ClickAsync();
        await visit.Page.GetByRole(AriaRole.Menuitem, new() { Name = "Edit", Exact = true }).ClickAsync();
        await visit.Button("Edit as JSON").ClickAsync();
        await visit.Button("Edit as form").ClickAsync();
        await Assertions.Expect(visit.Field("topics")).ToHaveValueAsync("orders", new() { Timeout = 60_000 });
        await visit.Field("topics").FillAsync("payments");
        await visit.Button("Save").ClickAsync();
        await visit.Page.GetByRole(AriaRole.Dialog).WaitForAsync(new() { State = WaitForSelectorState.Detached });
        Assert.Equal(config, await http.GetFromJsonAsync<Dictionary<string, string>>($"{node.ConnectUrl}/connectors/archive/config"));

        // The ID is decoded once, and the workers are listed as members.
        await visit.MoveAsync("/tools/kafka/groups/team%252Fbilling.v1");
        await visit.WaitForTextAsync("team%2Fbilling.v1");
        await visit.MoveAsync("/tools/kafka/groups/connect-cluster");
        await visit.WaitForTextAsync("Members 1");

        async Task CreateAsync()
        {
            await visit.Button("New connector").ClickAsync();
            await visit.Button("Edit as JSON").ClickAsync();
            await visit.Field("Configuration (JSON)").FillAsync(JsonSerializer.Serialize(new { name = "archive", config }));
            await visit.Button("Create").ClickAsync();
        }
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
        // The offsets of several connectors can be open at once.
        var offsets = page.Locator("summary:text-is('Offsets')");
        await offsets.First.ClickAsync();
        await offsets.Last.ClickAsync();
        await page.Locator("summary:text-is('Offsets') + *").Nth(1).WaitForAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Pause" }).Last.ClickAsync();
        await page.GetByText("PAUSED", new() { Exact = true }).WaitForAsync();
        await visit.Button("Actions for broken").ClickAsync();
        await page.GetByRole(AriaRole.Menuitem, new() { Name = "Delete", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await visit.WaitForTextAsync("Connector deleted.");
        await Assertions.Expect(page.GetByRole(AriaRole.Heading, new() { Name = "broken" })).ToHaveCountAsync(0);
    }
}
