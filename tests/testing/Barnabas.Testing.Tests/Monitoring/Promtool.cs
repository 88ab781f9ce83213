using System.Text.Json;
using Barnabas.Tests.Support.Processes;

namespace Barnabas.Testing.Tests.Monitoring;

/// <summary>Evaluates the shipped alerting rules and other queries over scraped series, with Prometheus' own engine.</summary>
internal static class Promtool
{
    internal static string PathOf(string file) => Path.Combine(Repository.Root, "deploy", "monitoring", file);

    internal static void Require() => Assert.SkipUnless(Command.IsInstalled("promtool"), "promtool is not installed (Debian package prometheus)");

    /// <summary>Asserts that exactly these alerts fired at some time, and that each query has a result at the last scrape.</summary>
    internal static async Task AssertAsync(List<Dictionary<string, string>> history, string[] alerts, params string[] queries)
    {
        const string fired = "group by (alertname) (max_over_time(ALERTS{alertstate=\"firing\"}[1d]))";
        var test = new
        {
            interval = "1m",
            input_series = history
                .SelectMany(scrape => scrape.Keys)
                .Distinct()
                .Select(series => new { series, values = string.Join(' ', history.Select(scrape => scrape.GetValueOrDefault(series, "stale"))) }),
            promql_expr_test = queries
                .Select(query => Expect($"group({query})", ["{}"]))
                .Append(Expect(fired, alerts.Select(alert => $"{{alertname=\"{alert}\"}}"))),
        };
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new { rule_files = new[] { PathOf("alerts.yml") }, tests = new[] { test } }));
            (await Command.RunAsync("promtool", ["test", "rules", file])).EnsureSuccess();
        }
        finally
        {
            File.Delete(file);
        }

        object Expect(string expr, IEnumerable<string> results) =>
            new
            {
                expr,
                eval_time = $"{history.Count - 1}m",
                exp_samples = results.Select(labels => new { labels, value = 1 }),
            };
    }
}
