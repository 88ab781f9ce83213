using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Barnabas.Browser.Tests;

/// <summary>Tests that the pages lose no data, and state only what is true. Related checks share a page, because loading one takes seconds.</summary>
public sealed class SafeguardTests(SharedConsole console) : IClassFixture<SharedConsole>
{
    [Fact]
    public async Task A_reset_of_all_topics_covers_partitions_without_a_committed_offset()
    {
        await console.CreateTopicAsync("wide", 101, (null, "a"));
        string[] reset = ["--group", "billing", "--reset-offsets"];
        await console.RunAsync("kafka-consumer-groups", [.. reset, "--topic", "wide:0", "--to-latest", "--execute"]);
        Assert.Contains("wide,100,0", await console.RunAsync("kafka-consumer-groups", [.. reset, "--all-topics", "--to-earliest", "--dry-run", "--export"]));

        await using var visit = await console.OpenAsync("/groups/billing");
        await visit.Button("Reset offsets").ClickAsync();
        await visit.Button("Preview").ClickAsync();
        await visit.Button("Next").ClickAsync();
        var dialog = visit.Page.GetByRole(AriaRole.Dialog);
        await Expect(dialog.Locator("tbody td")).ToHaveTextAsync(["wide", "100", "none", "0"]);
        await Expect(dialog.Locator(".target b")).ToHaveTextAsync(["billing", "production-europe-west-plant-17"]);
        Assert.Empty(await visit.AuditAsync("reset-1400-en", withAxe: false));
        await visit.Button("Reset").ClickAsync();
        await visit.WaitForTextAsync("Offsets reset.");
        Assert.Contains("\"partitionCount\":101", await console.SendAsync("GET", "groups/billing"));
    }

    [Fact]
    public async Task Lower_retention_accepts_units_and_is_confirmed_with_the_number_of_records()
    {
        await console.CreateTopicAsync("kept", 1, (null, "a"), (null, "b"));
        await using var visit = await console.OpenAsync("/topics/kept?tab=configuration", 390, "ko");
        await visit.Field("편집 retention.ms").ClickAsync();
        await SaveAsync("3 days ago");
        await visit.WaitForTextAsync("기간을 입력하세요");
        await SaveAsync("1");
        await visit.WaitForTextAsync("레코드 2건이 영구히 삭제될 수 있습니다.");
        Assert.Empty(await visit.AuditAsync("retention-390-ko", withAxe: false));
        await visit.Page.GetByRole(AriaRole.Dialog).GetByText("취소").ClickAsync();
        Assert.Contains("\"retention.ms\",\"value\":\"604800000\"", await console.SendAsync("GET", "topics/kept/configs"));
        await SaveAsync("3 d");
        await visit.Row("259200000").WaitForAsync();

        async Task SaveAsync(string text)
        {
            await visit.Field("retention.ms").FillAsync(text);
            await visit.Field("retention.ms").PressAsync("Enter");
        }
    }

    [Fact]
    public async Task A_search_takes_an_exact_key_and_an_end_time_and_an_export_is_exact_or_says_that_it_is_not()
    {
        const string json = "{ \"base64\": \"AP8=\",\n \"city\": \"\\uc11c\" }";
        await console.CreateTopicAsync("readings", 1, ("sensor-1", json), ("sensor-10", "other"));
        await console.SendAsync("POST", "topics/readings/records", new { value = "00 00 00 00 63 02 61", form = "Hex" });
        await using var visit = await console.OpenAsync("/topics/readings?key=sensor-1");
        await visit.WaitForTextAsync("1 shown · 3 / 3");
        using var line = JsonDocument.Parse(Assert.Single(await ExportAsync(visit)));
        Assert.Equal(json, line.RootElement.GetProperty("value").GetString());

        await visit.ChooseAsync("Search in", "All fields");
        var lines = await ExportAsync(visit);
        Assert.Equal(3, lines.Length);
        Assert.StartsWith("ERROR: The export is incomplete.", lines[^1], StringComparison.Ordinal);
        await visit.WaitForTextAsync("could not be searched: 1. The first is at offset 2");

        await visit.ChooseAsync("Until", "time");
        var end = visit.Page.GetByLabel("End time");
        await end.FillAsync("");
        await visit.Button("Search").ClickAsync();
        await visit.WaitForTextAsync("End time: enter a date and a time.");
        await end.FillAsync("2020-01-01T00:00");
        await visit.Button("Search").ClickAsync();
        await visit.WaitForTextAsync("Nothing found.");
        Assert.Empty(await visit.AuditAsync("search-1400-en", withAxe: false));
    }

    [Fact]
    [LongScenario]
    public async Task The_page_of_a_topic_follows_its_deletion_and_recreation()
    {
        await console.CreateTopicAsync("reborn", 1, (null, "old-1"), (null, "old-2"));
        await using var visit = await console.OpenAsync("/topics/reborn");
        await visit.Row("old-2").WaitForAsync();
        // The page sees only the result, in which the offsets are the same as before.
        var release = await visit.HoldAsync("**/api/topics/reborn/search*");
        await console.SendAsync("DELETE", "topics/reborn");
        await console.CreateTopicAsync("reborn", 1, (null, "new-1"), (null, "new-2"));
        release();
        await Expect(visit.Page.Locator("tbody .wide-cell")).ToHaveTextAsync(["new-2", "new-1"]);

        await visit.Page.GetByRole(AriaRole.Tab, new() { Name = "Partitions" }).ClickAsync();
        await visit.WaitForUrlAsync("tab=partitions");
        await visit.Button("Manage topic").ClickAsync();
        await visit.Page.GetByText("Add partitions").ClickAsync();
        await visit.WaitForTextAsync("Current partitions: 1");
        await visit.Button("Cancel").ClickAsync();
        await console.SendAsync("DELETE", "topics/reborn");
        await visit.WaitForTextAsync("This topic does not exist.");
        await Expect(visit.Page.GetByRole(AriaRole.Tab)).ToHaveCountAsync(0);
        Assert.Empty(await visit.AuditAsync("deleted-1400-en", withAxe: false));
    }

    [Fact]
    public async Task A_password_does_not_survive_a_change_of_the_connector_class()
    {
        await using var visit = await console.OpenAsync("/connect");
        await visit.Button("New connector").ClickAsync();
        await visit.ChooseAsync("Connector class", "JdbcSinkConnector (sink)");
        await visit.Field("topics").FillAsync("orders");
        await visit.Field("connection.password").FillAsync("example-password");
        await visit.Page.Mouse.ClickAsync(5, 500);
        await visit.ChooseAsync("Connector class", "FileStreamSinkConnector (sink)");
        await visit.Field("file").WaitForAsync();
        await Expect(visit.Field("topics")).ToHaveValueAsync("orders");
        await visit.Button("Edit as JSON").ClickAsync();
        await Expect(visit.Field("Configuration (JSON)")).ToHaveValueAsync(new Regex(@"^(?![\s\S]*password)[\s\S]*FileStreamSink"));
    }

    [Fact]
    [LongScenario]
    public async Task Records_behind_an_open_transaction_and_failed_requests_are_reported()
    {
        await console.CreateTopicAsync("pending");
        using var producer = new PrintingProcess(
            Distribution.Barnabas.Tool("kafka-producer-perf-test"),
            [
                .. "--topic pending --num-records 100000 --record-size 5 --throughput 2 --transactional-id open --transaction-duration-ms 600000".Split(' '),
                "--producer-props",
                $"bootstrap.servers={console.Node.Bootstrap}",
                "transaction.timeout.ms=600000",
            ]
        );
        await using var visit = await BrowserSession.StartAsync(console.Node.Address);
        await visit.Page.RouteAsync("**/api/session", route =>
            route.FulfillAsync(route.Request.Method == "GET" ? new() { Body = """{"user":"anna"}""" } : new RouteFulfillOptions { Status = 502 })
        );
        await visit.OpenAsync("/topics/pending");
        await visit.WaitForTextAsync("Records waiting for an open transaction");
        await Expect(visit.Page.GetByText("No records yet.")).ToHaveCountAsync(0);
        await visit.Button("Download").ClickAsync();
        await visit.Page.GetByText("Export matches as CSV").ClickAsync();
        await visit.Page.Locator(".mud-snackbar", new() { HasText = "read_uncommitted" }).WaitForAsync();
        await visit.Page.GetByText("Sign out").ClickAsync();
        await visit.WaitForTextAsync("you are still signed in");
    }

    [Fact]
    [LongScenario]
    public async Task A_remedy_has_its_button_and_deleting_a_connector_says_that_its_offsets_are_kept()
    {
        var config = new Dictionary<string, string>
        {
            ["connector.class"] = "FileStreamSink",
            ["topics"] = "lines",
            ["file"] = Path.Combine(console.Node.Folder, "lines.txt"),
        };
        await console.SendAsync("POST", "connect/connectors", new { name = "archive", config });
        await console.SendAsync("PUT", "connect/connectors/archive/pause");
        await using var visit = await console.OpenAsync("/connect/archive", 390);
        await visit.Button("Resume connector").WaitForAsync();
        Assert.Empty(await visit.AuditAsync("remedy-390-en"));
        await visit.Button("Resume connector").ClickAsync();
        await visit.Button("Pause").WaitForAsync();
        await visit.Button("Actions for archive").ClickAsync();
        await visit.Page.GetByRole(AriaRole.Menuitem, new() { Name = "Delete" }).ClickAsync();
        await visit.WaitForTextAsync("Its topics and offsets are kept");
        Assert.Empty(await visit.AuditAsync("delete-connector-390-en", withAxe: false));
    }

    private static async Task<string[]> ExportAsync(BrowserSession visit)
    {
        var file = await visit.Page.RunAndWaitForDownloadAsync(async () =>
        {
            await visit.Button("Download").ClickAsync();
            await visit.Page.GetByText("Export matches as JSON Lines").ClickAsync();
        });
        return await File.ReadAllLinesAsync(await file.PathAsync());
    }
}
