using System.Globalization;
using System.Net.Http;
using System.Text.RegularExpressions;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Server;
using Barnabas.Transport.Tls;

namespace Barnabas.Cli.Verbs.Diagnostics;

/// <summary>
/// kafka-jmx: periodically prints metrics as CSV. Barnabas has no JMX, so they are read from the node's <c>/metrics</c> endpoint (barnabas.metrics.listener).
/// </summary>
internal sealed class JmxVerb : Verb
{
    // The timeout and backoff of Kafka's JmxTool.
    private const int WaitTimeoutMs = 10_000;
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(100);

    private bool _hasPrintedHeader;

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser("Dump metrics of a node to the standard output, read from its /metrics (barnabas.metrics.listener).");
        var url = parser.Value("--url", "The URL of the metrics endpoint.", defaultValue: "http://localhost:9404/metrics");
        parser.Value("--jmx-url", "Ignored: JMX is not supported. Use --url.", metavar: "URL");
        var name = parser.Value(
            "--object-name",
            "A metric name or Kafka MBean name (kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec); may be given more than once. "
                + "Defaults to all metrics.",
            metavar: "NAME"
        );
        var interval = parser.Value("--reporting-interval", "Milliseconds between two lines; -1 for one line.", defaultValue: "2000", metavar: "MS");
        var once = parser.OptionalValue("--one-time", "Print one line.", defaultValue: "false", metavar: "TIME");
        var dates = parser.Value("--date-format", "The timestamp format. Defaults to Unix epoch milliseconds.");
        var format = parser.Value("--report-format", "original, properties, csv or tsv.", defaultValue: "original");
        var wait = parser.Flag("--wait", "Wait for the metrics to become available.");
        var options = parser.ParseOrHelp(arguments);
        var patterns = options.ValuesOf(name).Select(PatternOf).ToList();
        var isOnce = options.IntOf(interval) < 0 || (options.Has(once) && (options.ValueOf(once) ?? "true").Equals("true", StringComparison.OrdinalIgnoreCase));
        using var http = new HttpClient(CertificateValidator.WithDefaultTrust(new()));
        if (options.Has(wait))
            await WaitForMetricsAsync(context, http, options.Required(url), options.ValuesOf(name));
        List<string>? header = null;
        while (true)
        {
            var metrics = (await ReadAsync(http, options.Required(url), context.Stop))
                .Where(m => patterns.Count == 0 || patterns.Exists(w => w.IsMatch(m.Name)))
                .ToList();
            if (metrics.Count == 0)
                throw new VerbException($"No matched attributes for the queried objects {string.Join(", ", options.ValuesOf(name))}.");
            var now = context.Time.GetLocalNow();
            var time = options.ValueOf(dates) is { } pattern
                ? now.ToString(pattern, CultureInfo.InvariantCulture)
                : now.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);
            header ??= [.. metrics.Select(m => m.Name)];
            Print(context, options.Required(format), time, header, metrics.ToDictionary(m => m.Name, m => m.Value), isFirst: header.Count == metrics.Count);
            if (isOnce)
                return 0;
            await context.Out.FlushAsync(context.Stop);
            await Task.Delay(TimeSpan.FromMilliseconds(options.IntOf(interval)), context.Time, context.Stop);
        }
    }

    /// <summary>Polls the endpoint until it responds with a metric for every name.</summary>
    /// <exception cref="VerbException">The endpoint is still unavailable, or a name still has no metric, after the timeout.</exception>
    private static async Task WaitForMetricsAsync(VerbContext context, HttpClient http, string url, IReadOnlyList<string> names)
    {
        var startedAt = context.Time.GetTimestamp();
        while (true)
        {
            try
            {
                var available = (await ReadAsync(http, url, context.Stop)).ConvertAll(metric => metric.Name);
                var missing = names.Where(name => !available.Exists(PatternOf(name).IsMatch)).ToList();
                if (missing.Count == 0)
                    return;
                throw new VerbException($"Could not find all requested object names after {WaitTimeoutMs} ms. Missing {string.Join(',', missing)}");
            }
            catch (HostException) when (context.Time.GetElapsedTime(startedAt).TotalMilliseconds < WaitTimeoutMs)
            {
                await Task.Delay(RetryBackoff, context.Time, context.Stop);
            }
        }
    }

    private void Print(VerbContext context, string format, string time, List<string> header, Dictionary<string, string> values, bool isFirst)
    {
        if (format == "properties")
        {
            context.Out.WriteLine($"time={time}");
            foreach (var column in header)
                context.Out.WriteLine($"{column}={values.GetValueOrDefault(column, "")}");
            return;
        }
        var separator = format == "tsv" ? '\t' : ',';
        if (!_hasPrintedHeader && isFirst)
            context.Out.WriteLine(string.Join(separator, header.Prepend("time").Select(h => $"\"{h.Replace("\"", "'", StringComparison.Ordinal)}\"")));
        _hasPrintedHeader = true;
        context.Out.WriteLine(string.Join(separator, header.Select(h => values.GetValueOrDefault(h, "")).Prepend(time)));
    }

    /// <summary>Converts an MBean name to a pattern that matches the corresponding exported metrics.</summary>
    private static Regex PatternOf(string name)
    {
        var bean = Regex.Match(name, @"^([a-z.]+):type=([^,]+)(?:,name=([^,]+))?(.*)$");
        if (!bean.Success)
            return new Regex("^" + Regex.Escape(name), RegexOptions.IgnoreCase);
        var metric = bean.Groups[3].Value;
        if (metric.EndsWith("PerSec", StringComparison.Ordinal))
            metric = metric[..^"PerSec".Length];
        // These two are exported only under the names that Strimzi's rules give them.
        if (metric == "RequestHandlerAvgIdlePercent")
            metric = "RequestHandlerAvgIdle_percent";
        var type = bean.Groups[2].Value == "raft-channel-metrics" ? "raftchannelmetrics" : bean.Groups[2].Value;
        var text = Regex.Replace($"{bean.Groups[1].Value}_{type}_{metric}", "[^A-Za-z0-9_*]", "_").Replace("*", "[a-z0-9_]*", StringComparison.Ordinal);
        var labels = string.Concat(
            bean.Groups[4]
                .Value.Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(l => l.Split('='))
                .Where(l => l.Length == 2 && l[1] != "*")
                .Select(l => $"(?=.*{Regex.Escape(l[0])}=\"{Regex.Escape(l[1])}\")")
        );
        return new Regex($"^{labels}{text}", RegexOptions.IgnoreCase);
    }

    private static async Task<List<(string Name, string Value)>> ReadAsync(HttpClient http, string url, CancellationToken stop)
    {
        try
        {
            var text = await http.GetStringAsync(url, stop);
            return [.. text.Split('\n').Where(l => l.Length > 0 && l[0] != '#').Select(l => (l[..l.LastIndexOf(' ')], l[(l.LastIndexOf(' ') + 1)..]))];
        }
        catch (HttpRequestException error)
        {
            throw new VerbException($"Could not read metrics from {url}: {error.Message}. Set barnabas.metrics.listener in the node's properties.", error);
        }
    }
}
