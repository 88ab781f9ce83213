using System.Net.Http.Json;
using Microsoft.Playwright;

namespace Barnabas.Browser.Tests;

/// <summary>Measures console latency in the browser for bench/README.md. Run it with <c>-explicit only</c>.</summary>
public sealed class Figures
{
    // Records when the application replaces the prerendered page, and when each record first appears.
    private const string Clock = """
        const times = globalThis.times = { runs: null, seen: {} };
        let wasShown = false;
        new MutationObserver(() => {
          const first = document.getElementById('first');
          if (!first && wasShown) times.runs ??= performance.now();
          wasShown ||= first !== null;
          for (const [, number] of document.querySelector('#app tbody')?.textContent.matchAll(/number (\d+)\./g) ?? []) times.seen[number] ??= Date.now();
        }).observe(document, { childList: true, subtree: true });
        """;

    [Fact(Explicit = true)]
    public async Task Measure_page_load_time_and_live_record_latency()
    {
        await using var cluster = await Cluster.StartAsync();
        await cluster.RunAsync("kafka-topics", null, "--create", "--topic", "orders");
        var (usable, runs) = (new[] { new List<double>(), [] }, new[] { new List<double>(), [] });
        for (var round = 0; round < 5; round++)
        {
            // A new browser context has a cold cache. The second load has a warm one.
            await using var visit = await BrowserSession.StartAsync(cluster.Address);
            await visit.Page.AddInitScriptAsync(Clock);
            for (var time = 0; time < 2; time++)
            {
                await visit.Page.GotoAsync("/", new() { WaitUntil = WaitUntilState.Commit });
                await visit.Page.WaitForFunctionAsync("() => times.runs !== null");
                usable[time].Add(await visit.Page.EvaluateAsync<double>("() => performance.getEntriesByName('first-contentful-paint')[0].startTime"));
                runs[time].Add(await visit.Page.EvaluateAsync<double>("() => times.runs"));
            }
        }
        var seen = new List<double>();
        await using (var visit = await BrowserSession.StartAsync(cluster.Address))
        using (var http = new HttpClient())
        {
            await visit.Page.AddInitScriptAsync(Clock);
            await visit.OpenAsync("/topics/orders");
            await visit.WaitForTextAsync("No records yet.");
            for (var number = 0; number < 50; number++)
            {
                var began = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
                (
                    await http.PostAsJsonAsync(
                        $"{cluster.Address}/api/topics/orders/records",
                        new
                        {
                            key = $"number {number}.",
                            value = "value",
                            form = "Text",
                        }
                    )
                ).EnsureSuccessStatusCode();
                await visit.Row($"number {number}.").WaitForAsync();
                seen.Add(await visit.Page.EvaluateAsync<double>($"() => times.seen[{number}]") - began);
            }
        }
        TestContext.Current.SendDiagnosticMessage(
            $"first page usable: {Median(usable[0]):0} ms with an empty cache, {Median(usable[1]):0} ms with a full one; all of it runs: "
                + $"{Median(runs[0]):0} ms, {Median(runs[1]):0} ms; "
                + $"a record from its request to the live page: {Median(seen):0} ms, at most {seen.Max():0} ms"
        );

        static double Median(List<double> times) => times.Order().ElementAt(times.Count / 2);
    }
}
