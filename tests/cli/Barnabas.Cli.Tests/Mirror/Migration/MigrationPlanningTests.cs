using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Mirror.Migration;
using Barnabas.Client.Admin;
using Barnabas.Connect.Mirror.State;
using Barnabas.Mirror.Migration;
using Barnabas.Mirror.Migration.Comparison;
using Barnabas.Mirror.Migration.Copying;
using Barnabas.Mirror.Migration.Verification;
using Barnabas.Protocol;
using Barnabas.Server;

namespace Barnabas.Cli.Tests.Mirror.Migration;

/// <summary>Configurations are written as <c>key=value</c> for a broker default, and <c>!key=value</c> for a topic's own setting.</summary>
public sealed class MigrationPlanningTests
{
    private const string Max = "9223372036854775807";
    private static readonly TopicPartition Partition = new("t", 0);

    [Theory]
    [InlineData("retention.ms=-1 segment.ms=5", "retention.ms=604800000 segment.ms=9", "retention.ms=-1")]
    [InlineData(
        "!segment.ms=5 !unclean.leader.election.enable=true",
        "segment.ms=9 unclean.leader.election.enable=false",
        "segment.ms=5 unclean.leader.election.enable=true"
    )]
    [InlineData("cleanup.policy=delete,compact", "!cleanup.policy=compact,delete", "")]
    [InlineData("max.message.bytes=9000", "max.message.bytes=1000", "max.message.bytes=9000")]
    [InlineData("max.message.bytes=900", "max.message.bytes=1000", "")]
    [InlineData("!max.message.bytes=900", "max.message.bytes=1000", "max.message.bytes=900")]
    [InlineData("!max.message.bytes=900", "!max.message.bytes=1000", "")]
    [InlineData("min.insync.replicas=3", "min.insync.replicas=1", "min.insync.replicas=2")]
    [InlineData("min.insync.replicas=1", "min.insync.replicas=2", "min.insync.replicas=1")]
    [InlineData("min.insync.replicas=1", "!min.insync.replicas=2", "")]
    [InlineData("min.insync.replicas=2", "min.insync.replicas=2", "")]
    [InlineData("!min.insync.replicas=1", "min.insync.replicas=2", "min.insync.replicas=1")]
    [InlineData("!segment.bytes=1000", "segment.bytes=1073741824", "segment.bytes=1048576")]
    [InlineData("message.timestamp.difference.max.ms=" + Max, "message.timestamp.after.max.ms=3600000", "message.timestamp.after.max.ms=" + Max)]
    [InlineData("!message.timestamp.difference.max.ms=5", "message.timestamp.before.max.ms=" + Max, "message.timestamp.before.max.ms=5")]
    [InlineData("!remote.storage.enable=true !confluent.x=1", "remote.storage.enable=false", "")]
    public void The_target_gets_topic_settings_and_the_broker_defaults_that_affect_data(string source, string target, string changes) =>
        Assert.Equal(changes, ChangesOf(source, target, isCopying: false));

    [Fact]
    public void A_higher_default_min_ISR_is_kept_if_the_target_has_a_spare_replica()
    {
        var target = Topic("min.insync.replicas=2") with { ReplicationFactor = 3 };
        Assert.Empty(TopicConfigPlan.Changes(Topic("min.insync.replicas=1"), target, new MigrationScope(), isCopying: true));
    }

    [Theory]
    [InlineData("1", "1")]
    [InlineData("10", "5")]
    public void In_flight_requests_are_capped_at_the_limit_of_an_idempotent_producer(string configured, string used)
    {
        const string key = "max.in.flight.requests.per.connection";
        var client = new Dictionary<string, string> { [key] = configured };
        Assert.Equal(used, new FlowSettings("a", client, client, targetBrokers: 1, tasks: 1).Worker()["producer." + key]);
    }

    [Fact]
    public void Timestamp_settings_are_applied_only_after_copying()
    {
        const string source = "!message.timestamp.before.max.ms=5 message.timestamp.type=LogAppendTime";
        const string open = $"message.timestamp.before.max.ms={Max} message.timestamp.type=CreateTime";
        Assert.Equal("", ChangesOf(source, open, isCopying: true));
        Assert.Equal(open, ChangesOf(source, source, isCopying: true));
        Assert.Equal(source[1..], ChangesOf(source, open, isCopying: false));
    }

    [Fact]
    public void Settings_that_are_not_copied_are_reported() =>
        Assert.Equal(
            ["remote.storage.enable", "confluent.x"],
            TopicConfigPlan.Omitted(
                Topic("!remote.storage.enable=true !confluent.x=1 confluent.y=1 !flush.ms=1"),
                Topic("remote.storage.enable=false flush.ms=2")
            )
        );

    [Theory]
    [InlineData(2, false)]
    [InlineData(60, true)]
    public void Only_failures_in_quick_succession_stop_the_mirror(int secondsApart, bool restarts)
    {
        var policy = new FailurePolicy();
        Assert.Equal(restarts, Enumerable.Range(0, 10).All(i => policy.ShouldRestart("task", TimeSpan.FromSeconds(i * secondsApart))));
    }

    [Fact]
    public void Any_activity_on_the_source_is_a_finding()
    {
        var idle = Cluster(new(0, 5, 5), committed: 3);
        Assert.Empty(Codes(idle, idle));
        Assert.Empty(Codes(idle, Cluster(new(2, 5, 5), committed: 3)));
        Assert.Equal(["source-producers"], Codes(idle, Cluster(new(0, 5, 6), committed: 3)));
        Assert.Equal(["source-transactions"], Codes(Cluster(new(0, 4, 5), committed: 3), Cluster(new(0, 4, 5), committed: 3)));
        Assert.Equal(["source-consumers"], Codes(idle, Cluster(new(0, 5, 5), committed: 2)));
        Assert.Equal(["source-consumers"], Codes(idle, Cluster(new(0, 5, 5), committed: 3, isActive: true)));
        Assert.Equal(["source-topics"], Codes(idle with { Topics = new Dictionary<string, TopicSnapshot>() }, idle));

        static IEnumerable<string> Codes(ClusterSnapshot before, ClusterSnapshot after) =>
            CutoverChecks.OfSourceActivity(before, after).Select(finding => finding.Code);
    }

    [Fact]
    public void Deletions_during_the_verification_are_findings()
    {
        var idle = Cluster(new(0, 5, 5), committed: 3);
        var withoutGroups = idle with { Groups = new Dictionary<string, GroupSnapshot>() };
        Assert.Equal("source-consumers", Assert.Single(CutoverChecks.OfSourceActivity(idle, withoutGroups)).Code);
        Assert.Equal(["target-consumers"], Codes(withoutGroups));
        Assert.Equal(["target-topics"], Codes(idle with { Topics = new Dictionary<string, TopicSnapshot>() }));
        Assert.Equal(["target-topics"], Codes(Cluster(new(4, 5, 5), committed: 3)));
        Assert.Empty(Codes(Cluster(new(3, 5, 5), committed: 3)));

        IEnumerable<string> Codes(ClusterSnapshot after) => CutoverChecks.OfTargetActivity(idle, after, idle).Select(finding => finding.Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Records_lost_to_the_size_limit_are_safe_only_if_allowed(bool isAllowed)
    {
        var results = new Dictionary<TopicPartition, ComparisonResult>
        {
            [Partition] = new(ContentState.Equal, 1) { OnlyOnSource = 1, IsOversized = true },
        };
        Assert.Equal(isAllowed, new CutoverReport([.. CutoverChecks.OfContents(results, isAllowed)]).IsSafe);
    }

    [Fact]
    public void An_open_transaction_or_a_consumer_on_the_target_is_a_finding()
    {
        var target = Cluster(new(0, 5, 6), committed: 3, isActive: true);
        Assert.Equal(["target-producers", "target-consumers"], CutoverChecks.OfTargetActivity(target, target, target).Select(finding => finding.Code));
    }

    [Theory]
    [InlineData("orders,payments", null)]
    [InlineData("(orders,refunds),pay.*,", null)]
    [InlineData("orders,paymnets", "paymnets")]
    [InlineData("(a|b)-x,orders,[c,d]", "(a|b)-x, [c|d]")]
    public void A_filter_entry_that_matches_nothing_is_critical(string filter, string? unmatched)
    {
        string[] names = ["orders", "payments"];
        var findings = ScopeChecks.Of(new(Topics: new TopicFilter(filter), Groups: new TopicFilter(filter)), names, names, [], mayHideGroups: false);
        Assert.Equal(
            unmatched is null ? [] : [unmatched + ".", unmatched + "."],
            findings.Where(finding => finding.Code == "unmatched-filter").Select(finding => finding.Problem.Split(": ")[1])
        );
    }

    [Fact]
    public void Groups_that_ACLs_may_hide_are_critical_unless_groups_are_excluded()
    {
        Assert.Equal("groups-hidden", Assert.Single(ScopeChecks.Of(new(), [], [], [], mayHideGroups: true)).Code);
        Assert.Single(ScopeChecks.Of(new(ExcludedGroups: new TopicFilter("a")), [], ["a", "b"], [], mayHideGroups: true));
        Assert.Empty(ScopeChecks.Of(new(ExcludedGroups: new TopicFilter(".*")), [], [], [], mayHideGroups: true));
    }

    [Fact]
    public void Omitted_topics_are_reported_and_application_topics_are_not_mistaken_for_internal_ones()
    {
        string[] topics = ["__amazon_msk_canary", "__amazon_msk_connect_offsets_a", "mm2-configs.a.internal", "sales.internal", "shop-orders"];
        Assert.Equal(
            "Not migrated: topics: __amazon_msk_canary, mm2-configs.a.internal, shop-orders.",
            Assert.Single(ScopeChecks.Of(new(ExcludedTopics: new TopicFilter("shop.orders")), topics, [], [], mayHideGroups: false)).Problem
        );
    }

    [Theory]
    [InlineData("compact", 0, 6, "Behind")]
    [InlineData("delete", 2, 6, "Behind")]
    [InlineData("compact", 0, 5, "Different")]
    [InlineData("delete", 0, 6, "Different")]
    public void A_difference_is_inconclusive_if_the_partition_was_written_to_and_cleaned_up(string policy, long start, long end, string state)
    {
        var after = Cluster(new(start, end, end), committed: 3) with
        {
            Topics = new Dictionary<string, TopicSnapshot> { ["t"] = Topic($"cleanup.policy={policy}") },
        };
        var results = new Dictionary<TopicPartition, ComparisonResult> { [Partition] = new(ContentState.Different, 0) };
        Assert.Equal(state, $"{CutoverChecks.DiscountLiveDifferences(results, Cluster(new(0, 5, 5), committed: 3), after)[Partition].State}");
    }

    private static ClusterSnapshot Cluster(OffsetRange range, long committed, bool isActive = false) =>
        new(
            new Dictionary<string, TopicSnapshot> { ["t"] = Topic("") },
            new Dictionary<TopicPartition, OffsetRange> { [Partition] = range },
            new Dictionary<string, GroupSnapshot> { ["g"] = new("g", false, isActive, new Dictionary<TopicPartition, long> { [Partition] = committed }) }
        );

    private static string ChangesOf(string source, string target, bool isCopying) =>
        string.Join(
            ' ',
            TopicConfigPlan.Changes(Topic(source), Topic(target), new MigrationScope(), isCopying).Select(change => $"{change.Key}={change.Value}")
        );

    private static TopicSnapshot Topic(string configs) =>
        new(
            "t",
            Uuid.Zero,
            PartitionCount: 1,
            ReplicationFactor: 2,
            configs
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(word => new ConfigEntry
                {
                    Name = word.TrimStart('!').Split('=')[0],
                    Value = word.Split('=')[1],
                    Source = word[0] == '!' ? ConfigEntrySource.DynamicTopicConfig : ConfigEntrySource.DefaultConfig,
                })
                .ToDictionary(entry => entry.Name)
        );
}
