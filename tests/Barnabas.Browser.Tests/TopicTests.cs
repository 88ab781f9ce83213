using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace Barnabas.Browser.Tests;

public sealed class TopicTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_person_makes_a_topic_writes_searches_follows_and_deletes(bool isApacheKafka)
    {
        await using var cluster = await Cluster.StartAsync(isApacheKafka);
        await using var visit = await Visit.StartAsync(cluster.Address);
        var page = visit.Page;
        await visit.OpenAsync("/", "Now");
        await page.GetByRole(AriaRole.Link, new() { Name = "Topics" }).ClickAsync();
        await visit.Button("New topic").ClickAsync();
        await visit.Field("Name").FillAsync("orders");
        await visit.Field("Partitions").FillAsync("3");
        await visit.Field("Configuration, a line each: retention.ms=86400000").FillAsync("retention.ms=1000000000");
        await visit.Button("Create").ClickAsync();
        await page.WaitForURLAsync(new Regex("/topics/orders"));
        await visit.SeeAsync("No records yet.");

        await visit.Button("Write a record").ClickAsync();
        await visit.Field("Key").FillAsync("anna");
        await visit.ChooseAsync("Written as", "JSON");
        await visit.Field("Value").FillAsync("{\"price\": 7");
        await visit.Button("Write").ClickAsync();
        await visit.SeeAsync("The value is no JSON");
        await visit.Field("Value").FillAsync("{\"price\": 7, \"note\": \"<img src=x onerror=alert(1)>\"}");
        await visit.Field("Headers, a line each: name=value").FillAsync("source=by hand");
        await visit.Button("Write").ClickAsync();
        await visit.SeeAsync("The record is written.");
        await page.Keyboard.PressAsync("Escape");
        // It is on the page without anybody asking for it, and so is what others write.
        await visit.Row("anna").WaitForAsync();
        await cluster.RunAsync(
            "kafka-console-producer", string.Concat(Enumerable.Range(1, 200).Select(price => $"bob:{{\"price\": {price}}}\n")), "--topic", "orders",
            "--property", "parse.key=true", "--property", "key.separator=:");
        await visit.Row("{\"price\": 200}").WaitForAsync();

        // JSON, over the whole topic.
        await visit.ChooseAsync("Search in", "JSON");
        await page.GetByLabel("$.price > 5, or $.order.id").FillAsync("$.price = 7");
        await page.Keyboard.PressAsync("Enter");
        await visit.SeeAsync("2 shown");
        Assert.Contains("path=%24.price%20%3D%207", page.Url, StringComparison.Ordinal);
        // By the keyboard too.
        await visit.Row("anna").GetByRole(AriaRole.Button).PressAsync("Enter");
        await visit.SeeAsync("its hash names partition");
        await visit.SeeAsync("No group reads this partition.");
        await visit.SeeAsync("by hand");
        Assert.Equal("{\n  \"price\": 7,\n  \"note\": \"<img src=x onerror=alert(1)>\"\n}", await page.Locator("pre.whole").Nth(1).InnerTextAsync());
        await visit.Button("Copy value").ClickAsync();
        await visit.SeeAsync("Copied.");
        await visit.Button("Send again").ClickAsync();
        await visit.SeeAsync("3 shown");

        var file = await page.RunAndWaitForDownloadAsync(async () =>
        {
            await visit.Button("Download").ClickAsync();
            await page.GetByText("All that match, as JSON lines").ClickAsync();
        });
        Assert.Equal("orders.jsonl", file.SuggestedFilename);
        Assert.Equal(3, (await File.ReadAllLinesAsync(await file.PathAsync())).Length);

        await page.GetByRole(AriaRole.Tab, new() { Name = "Configuration" }).ClickAsync();
        await page.GetByLabel("Change retention.ms").ClickAsync();
        await visit.Field("retention.ms").FillAsync("2000000000");
        await visit.Button("Save").ClickAsync();
        await visit.Row("2000000000").WaitForAsync();
        Assert.Contains("retention.ms=2000000000", await cluster.RunAsync("kafka-configs", null, "--describe", "--topic", "orders"), StringComparison.Ordinal);

        await visit.Button("Change this topic").ClickAsync();
        await page.GetByText("More partitions").ClickAsync();
        await visit.Field("Partitions").FillAsync("5");
        await visit.Button("Change").Last.ClickAsync();
        await visit.SeeAsync("The topic is changed.");
        Assert.Contains("PartitionCount: 5", await cluster.RunAsync("kafka-topics", null, "--describe", "--topic", "orders"), StringComparison.Ordinal);

        await visit.Button("Change this topic").ClickAsync();
        await page.GetByText("Delete the topic").ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Delete the topic" }).ClickAsync();
        await page.WaitForURLAsync(new Regex("/topics$"));
        await visit.SeeAsync("Nothing found.");
    }
}
