using Microsoft.Playwright;

namespace Barnabas.Browser.Tests;

/// <summary>The prerendered page, before the browser application starts.</summary>
public sealed class FirstViewTests
{
    [Fact]
    public async Task The_prerendered_page_supports_navigation_and_search_before_the_application_starts()
    {
        await using var cluster = await Cluster.StartAsync();
        foreach (var topic in (string[])["orders", "clicks"])
            await cluster.RunAsync("kafka-topics", null, "--create", "--topic", topic);
        await using var visit = await BrowserSession.StartAsync(cluster.Address, width: 820);
        var page = visit.Page;
        // A page is prerendered only if the cluster data is available within a short timeout, so load it first.
        Assert.True((await page.APIRequest.GetAsync("/api/cluster")).Ok);
        // Block the download of the WebAssembly runtime.
        var held = new List<IRoute>();
        await page.RouteAsync("**/_framework/**", held.Add);
        await page.GotoAsync("/", new() { WaitUntil = WaitUntilState.Commit });
        await visit.WaitForTextAsync("The cluster is healthy.");
        await page.GetByRole(AriaRole.Link, new() { Name = "Topics" }).First.ClickAsync();
        await visit.Row("clicks").WaitForAsync();
        var found = (await visit.AuditAsync("first-820-en")).ToList();
        await page.GetByRole(AriaRole.Searchbox).FillAsync("ord");
        await page.Keyboard.PressAsync("Enter");
        await visit.WaitForUrlAsync(@"/topics\?text=ord$");
        await visit.Row("orders").WaitForAsync();
        Assert.Equal(1, await page.Locator("tbody tr").CountAsync());
        await visit.Button("Toggle dark mode").ClickAsync();
        await page.Locator("html[data-theme=dark]").WaitForAsync();
        await visit.Button("한국어").ClickAsync();
        await page.GetByRole(AriaRole.Heading, new() { Name = "토픽" }).WaitForAsync();
        found.AddRange(await visit.AuditAsync("first-820-ko-dark"));
        Assert.True(found.Count == 0, string.Join('\n', found));

        // Typed text is preserved when the application takes over.
        await page.GetByRole(AriaRole.Searchbox).FillAsync("clic");
        await page.UnrouteAsync("**/_framework/**");
        foreach (var route in held)
        {
            try
            {
                await route.ContinueAsync();
            }
            catch (PlaywrightException)
            {
                // The request belonged to a previous page.
            }
        }
        await page.Locator("#first").WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await visit.Row("clicks").WaitForAsync();
        await Assertions.Expect(visit.Field("검색")).ToHaveValueAsync("clic");
        await visit.WaitForUrlAsync(@"/topics\?text=clic$");
    }
}
