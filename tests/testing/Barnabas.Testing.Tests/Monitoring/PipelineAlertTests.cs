using System.Globalization;
using Series = (string Name, System.Func<int, double?> ValueAt);

namespace Barnabas.Testing.Tests.Monitoring;

/// <summary>
/// Evaluates the alerts for consumers, connectors and services over series that are functions of the minute; null is an absent sample. The command-line tests
/// check that these series are exported.
/// </summary>
public sealed class PipelineAlertTests
{
    private const int Day = 24 * 60;
    private const string Delivered = """kafka_connect_plugins_task_records_total{job="j",connector="c",task="0",outcome="delivered"}""";
    private const string Buffered = """kafka_connect_plugins_task_records_buffered{job="j",connector="c",task="0"}""";
    private const string Healthy = """barnabas_connect_worker_healthy{job="j",instance="w"}""";
    private const string Expiry = """barnabas_tls_certificate_expiry_timestamp_seconds{job="j",listener="SSL"}""";

    private static readonly Dictionary<string, (string? Alert, Series[] Series)> Cases = new()
    {
        ["a stuck consumer"] = ("KafkaConsumerStalled", Group("g", _ => 5, minute => 10 + minute)),
        ["a dead consumer"] = ("KafkaConsumerStalled", Group("g", minute => Math.Min(minute, 5), minute => minute, members: 0)),
        ["a stuck group whose coordinator moves"] = (
            "KafkaConsumerStalled",
            [.. Group("g", minute => minute / 6 % 2 == 0 ? 5 : null, _ => 9), .. Group("g", minute => minute / 6 % 2 == 1 ? 5 : null, _ => 9, instance: "b")]
        ),
        ["a slow consumer"] = ("KafkaConsumerFallingBehind", Group("g", minute => minute * 10, minute => 1000 + (minute * 100))),
        ["a busy consumer"] = (null, Group("g", minute => minute * 1_000_000, minute => 500_000 + (minute * 1_000_100))),
        ["a consumer that catches up"] = (null, Group("g", minute => minute * 100, minute => 1_000_000 + minute)),
        ["a rare record just before a scrape"] = (null, Group("g", minute => minute > 20 ? 9 : 5, minute => minute >= 20 ? 9 : 5)),
        ["a transaction marker"] = (null, Group("g", _ => 5, _ => 6)),
        ["an abandoned console consumer"] = (null, Group("console-consumer-4711", _ => 5, minute => minute * 100, members: 0)),
        ["a sink that fills a file"] = (null, [.. Group("connect-c", _ => 0, minute => minute * 100), (Buffered, minute => minute * 100)]),
        ["a sink without a task"] = ("KafkaConsumerStalled", Group("connect-c", _ => 0, minute => minute * 100)),
        ["an unmeasured lag"] = ("KafkaConsumerLagUnknown", [("barnabas_consumergroup_lag_unknown", _ => 1)]),
        ["an election during a scrape"] = (null, [("barnabas_consumergroup_lag_unknown", minute => minute == 5 ? 1 : 0)]),
        ["one blocked table of several"] = ("KafkaConnectorWaiting", [Connector("waiting_seconds", minute => minute * 60), (Delivered, minute => minute)]),
        ["an interrupted wait"] = ("KafkaConnectorWaiting", [Connector("waiting_task_count", minute => minute % 4 == 0 ? 0 : 1), (Delivered, _ => 7)]),
        ["a slow sink"] = (null, [Connector("waiting_task_count", _ => 1), Connector("waiting_seconds", _ => 20), (Delivered, minute => minute)]),
        ["a short outage"] = (null, [Connector("waiting_task_count", Between(9, 11, 1)), Connector("waiting_seconds", Between(9, 11, 100))]),
        ["a task that keeps failing"] = ("KafkaConnectorFailed", [Connector("failed_task_count", minute => minute % 2)]),
        ["a failed connector"] = ("KafkaConnectorFailed", [Connector("failed", _ => 1)]),
        ["a failure that a restart repairs"] = (null, [Connector("failed_task_count", Between(9, 9, 1))]),
        ["an unassigned task"] = ("KafkaConnectorUnassigned", [Connector("unassigned", Between(9, 13, 1))]),
        ["a rebalance"] = (null, [Connector("unassigned", Between(9, 10, 1))]),
        ["a dead letter before the first scrape"] = ("KafkaConnectorDeadLetters", [Connector("dead_letter_age_seconds", minute => 200 + (minute * 60))]),
        ["a dead letter before a restart"] = ("KafkaConnectorDeadLetters", [Connector("dead_letter_age_seconds", minute => minute == 9 ? 5 : null)]),
        ["an old dead letter"] = (null, [Connector("dead_letter_age_seconds", minute => 3600 + (minute * 60))]),
        ["lost records"] = ("KafkaConnectorLostRecords", [Connector("lost_records", _ => 9), Connector("has_lost_records", _ => 1)]),
        ["a loss of unknown size"] = ("KafkaConnectorLostRecords", [Connector("lost_records", _ => 0), Connector("has_lost_records", _ => 1)]),
        ["no loss"] = (null, [Connector("lost_records", _ => 0), Connector("has_lost_records", _ => 0)]),
        ["a differing replica"] = ("KafkaConnectorReplicaDiffers", [Connector("replica_differs_task_count", _ => 1)]),
        ["a quickly repaired replica"] = (null, [Connector("replica_differs_task_count", Between(9, 11, 1))]),
        ["a worker that cannot start"] = ("KafkaConnectWorkerUnhealthy", [(Healthy, _ => 0)]),
        ["a removed worker target"] = ("KafkaConnectWorkersGone", [(Healthy, minute => minute < 9 ? 1 : null)]),
        ["a restarted worker"] = (
            null,
            [(Healthy, minute => minute == 9 ? null : 1 - Between(10, 10, 1)(minute)), ("""up{job="kafka-connect"}""", minute => minute == 9 ? 0 : 1)]
        ),
        ["a worker that is down"] = ("KafkaServiceDown", [("""up{job="kafka-connect"}""", _ => 0)]),
        ["a registry that is down"] = ("KafkaServiceDown", [("""up{job="kafka-services"}""", _ => 0)]),
        ["a blocked mirror"] = ("KafkaMirrorFlowStopped", [Flow("blocked", 1)]),
        ["a mirror that cannot start"] = ("KafkaMirrorFlowStopped", [Flow("started", 0), Flow("enabled", 1)]),
        ["a reverse flow that cannot start"] = (null, [Flow("started", 0), Flow("enabled", 0), Flow("failed", 0)]),
        ["a certificate with a month left"] = (null, [(Expiry, _ => 30 * 86_400)]),
        ["a certificate with a week left"] = ("KafkaCertificateExpiring", [(Expiry, _ => 7 * 86_400)]),
        ["an expired certificate"] = ("KafkaCertificateExpired", [(Expiry, _ => 0)]),
    };

    // A run without the long scenarios has the first case of each alert.
    public static TheoryData<string> CaseNames => [.. Cases.Keys.DistinctBy(name => LongScenario.IsIncluded ? name : Cases[name].Alert)];

    internal static IEnumerable<string> Alerts => Cases.Values.Select(one => one.Alert).OfType<string>();

    [Theory]
    [MemberData(nameof(CaseNames))]
    public Task A_situation_fires_only_its_alert(string name) => AssertAsync(35, Cases[name].Series, Cases[name].Alert);

    [Theory]
    [LongScenario]
    [InlineData(0, """absent(ALERTS{alertname="KafkaConsumerStalled"})""")]
    [InlineData(1, """ALERTS{alertname="KafkaConsumerStalled"}""")]
    public Task A_stalled_group_stops_firing_after_a_day_only_if_it_has_no_members(int members, string query) =>
        AssertAsync(Day + 5, Group("g", _ => 5, _ => 9, members), "KafkaConsumerStalled", query);

    private static Task AssertAsync(int minutes, Series[] series, string? alert, params string[] queries)
    {
        Promtool.Require();
        var history = Enumerable
            .Range(0, minutes)
            .Select(minute =>
                series
                    .Append((Name: """up{job="kafka"}""", ValueAt: _ => 1))
                    .Where(one => one.ValueAt(minute) is not null)
                    .ToDictionary(one => one.Name, one => one.ValueAt(minute)!.Value.ToString(CultureInfo.InvariantCulture))
            );
        return Promtool.AssertAsync([.. history], alert is null ? [] : [alert], queries);
    }

    private static Series[] Group(string name, Func<int, double?> offset, Func<int, double> end, int members = 1, string instance = "a")
    {
        var labels = $"job=\"kafka\",instance=\"{instance}\",consumergroup=\"{name}\"";
        return
        [
            ($"kafka_consumergroup_members{{{labels}}}", _ => members),
            ($"kafka_consumergroup_current_offset{{{labels},topic=\"t\",partition=\"0\"}}", offset),
            ($"kafka_consumergroup_lag{{{labels},topic=\"t\",partition=\"0\"}}", minute => end(minute) - offset(minute)),
        ];
    }

    private static Series Connector(string metric, Func<int, double?> value) =>
        ($"kafka_connect_worker_connector_{metric}{{job=\"j\",connector=\"c\"}}", value);

    private static Series Flow(string metric, int value) => ($"barnabas_mirror_flow_{metric}{{job=\"j\",flow=\"a->b\"}}", _ => value);

    private static Func<int, double?> Between(int first, int last, int value) => minute => minute >= first && minute <= last ? value : 0;
}
