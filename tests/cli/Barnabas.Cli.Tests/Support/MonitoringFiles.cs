using System.Text.RegularExpressions;

namespace Barnabas.Cli.Tests.Support;

/// <summary>The shipped alerting rules and dashboard.</summary>
internal static class MonitoringFiles
{
    /// <summary>The metrics that they query.</summary>
    public static IEnumerable<string> Metrics =>
        (
            from file in (string[])["alerts.yml", "grafana.json"]
            from match in Regex.Matches(File.ReadAllText(Path.Combine(Repository.Root, "deploy", "monitoring", file)), @"(?<![\w:])(kafka|barnabas)_\w+")
            select match.Value
        ).Distinct();
}
