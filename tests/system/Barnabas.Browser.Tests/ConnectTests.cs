using System.Net.Http.Json;
using System.Text.Json;
using Barnabas.Tests.Support;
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
    [LongScenario]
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
        await visit.Row("FAILED").GetByRole(AriaRole.Link, new() { Name = "archive", Exact = true }).ClickAsync();
        await visit.WaitForTextAsync("Task 0 · FAILED");
        Directory.CreateDirectory(folder);
        await visit.Button("Restart task 0 of archive").ClickAsync();
        await visit.WaitForTextAsync("Task 0 · RUNNING");

        await visit.MoveAsync("/tools/kafka/connect");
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

    [Theory]
    [LongScenario]
    [InlineData(1400, "ko")]
    [InlineData(390, "en")]
    public async Task A_sink_is_shown_with_its_topics_and_lag_and_offsets_and_diagnosis(int width, string language)
    {
        await using var node = await StartedNode.StartAsync("--connect", "--connect-listener", "CONNECT");
        await using var visit = await BrowserSession.StartAsync(node.Address, width, language);
        using var http = new HttpClient();
        await ProduceAsync("1\n2\n3\n");
        var config = new Dictionary<string, string>
        {
            ["connector.class"] = "FileStreamSink",
            ["topics.regex"] = "ord.*",
            ["file"] = Path.Combine(node.Folder, "orders.txt"),
            ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
        };
        var url = $"{node.ConnectUrl}/connectors/to%2Ffile";
        await Wait.UntilAsync(async () => (await http.PutAsJsonAsync(url + "/config", config)).IsSuccessStatusCode);
        await Wait.UntilAsync(() => File.Exists(config["file"]) && File.ReadAllLines(config["file"]).Length == 3);
        (await http.PutAsync(url + "/stop", null)).EnsureSuccessStatusCode();
        await Wait.UntilAsync(async () => (await http.GetStringAsync(url + "/offsets")).Contains("\"kafka_offset\":3", StringComparison.Ordinal));
        (await http.PutAsync(url + "/pause", null)).EnsureSuccessStatusCode();
        await ProduceAsync("4\n5\n");

        await visit.OpenAsync("/connect");
        var row = visit.Row("PAUSED");
        await Assertions.Expect(row.Locator("a[href='groups/connect-to%2Ffile']")).ToHaveTextAsync("2");
        await row.Locator("a[href='topics/orders']").WaitForAsync();
        Assert.Empty(await visit.AuditAsync($"connectors-{width}-{language}"));
        await row.GetByRole(AriaRole.Link, new() { Name = "to/file" }).ClickAsync();
        // The partition, its start, committed and end offsets, and its lag.
        await Assertions.Expect(visit.Row("orders").Locator("td.number")).ToHaveTextAsync(["0", "0", "3", "5", "2"]);
        await Assertions
            .Expect(visit.Page.Locator("[data-cause=connector-paused]"))
            .ToContainTextAsync(language == "ko" ? "to/file 커넥터가" : "Connector to/file is");
        Assert.Empty(await visit.AuditAsync($"connector-{width}-{language}"));

        async Task ProduceAsync(string lines) =>
            (
                await Command.RunAsync(Distribution.Barnabas.Tool("kafka-console-producer"), ["--bootstrap-server", node.Bootstrap, "--topic", "orders"], lines)
            ).EnsureSuccess();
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
        await visit.Row("RUNNING").GetByText("1 / 1").WaitForAsync();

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
        // The connector instance is still RUNNING.
        await visit.Row("broken").GetByText("FAILED", new() { Exact = true }).WaitForAsync();
        var reason = await visit.Row("broken").Locator(".cause").InnerTextAsync();
        Assert.Contains("folder", reason, StringComparison.Ordinal);
        Assert.DoesNotContain("Exception", reason, StringComparison.Ordinal);
        Assert.Empty(await visit.AuditAsync($"{picture}-1400-en"));
        await visit.OpenAsync("/");
        await visit.WaitForTextAsync("Connector broken has failed.");
        // The data flow diagram shows the file, the source connector, the topic and the sink.
        await page.GetByRole(AriaRole.Link, new() { Name = "source lines" }).WaitForAsync();
        Assert.Empty(await visit.AuditAsync($"now-{picture}-1400-en"));

        await page.GetByRole(AriaRole.Link, new() { Name = "source lines" }).ClickAsync();
        await page.Locator("summary:text-is('Offsets')").ClickAsync();
        await page.Locator("summary:text-is('Offsets') + *").First.WaitForAsync();
        await visit.Button("Pause").ClickAsync();
        await page.GetByText("PAUSED", new() { Exact = true }).WaitForAsync();

        await visit.MoveAsync("/connect");
        await visit.Row("PAUSED").WaitForAsync();
        await visit.Field("Search").FillAsync("failed");
        await Assertions.Expect(page.Locator("tbody tr")).ToHaveCountAsync(1);
        await visit.Button("Actions for broken").ClickAsync();
        await page.GetByRole(AriaRole.Menuitem, new() { Name = "Delete", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await visit.WaitForTextAsync("Connector deleted.");
        await visit.WaitForTextAsync("Nothing found.");
    }
}
