using Barnabas.Client.Admin;
using Barnabas.Operations.Diagnostics;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Cli.Tests.Explain;

/// <summary>Checks the rules on snapshots of the group billing and the topic orders.</summary>
public sealed class DiagnoserTests
{
    private static readonly MemberState Member = new("m", "billing", "/10.0.0.7", ["orders"], [new("orders", 0), new("orders", 1)]);

    [Theory]
    [InlineData(0)]
    [InlineData(6)]
    public void A_stopped_group_would_skip_a_partition_without_an_offset(int seconds)
    {
        var snapshot = Snapshot(Group([], 10), Log(0, 10), Log(1, 100)) with { Window = TimeSpan.FromSeconds(seconds) };
        var finding = Expect("offsets-missing", snapshot)[0];
        Assert.Equal(100L, finding.Evidence["records"]);
        Assert.Contains("auto.offset.reset=latest", finding.Remedy, StringComparison.Ordinal);
        Assert.EndsWith("--group billing --topic orders:1 --reset-offsets --to-earliest --dry-run", finding.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_group_that_lost_its_offsets_with_its_topic_has_no_lag() =>
        Assert.DoesNotContain("lag", Expect("group-without-offsets", Snapshot(Group([])))[0].Problem, StringComparison.Ordinal);

    [Fact]
    public void A_busy_group_reports_the_partition_without_an_offset()
    {
        var group = new GroupHistory("billing", [State([Member], 10), State([Member], 20)]);
        Assert.Equal("orders-1", Expect("no-committed-offsets", Snapshot(group, Log(0, 10, 20), Log(1, 100)))[0].Evidence["partitions"]);
    }

    [Fact]
    public void A_manual_assignment_of_some_partitions_is_reported()
    {
        var group = new GroupHistory("billing", [State([], 10), State([], 20)]);
        Expect("partial-assignment no-committed-offsets", Snapshot(group, Log(0, 10, 20), Log(1, 10, 20)));
        Expect("", Snapshot(group, Log(0, 10, 20), Log(1, 0)));
        var abandoned = Log(1, 10, 20) with
        {
            OldRecordsEnd = 10,
            NextRecords = new Dictionary<long, long?> { [3] = 3 },
        };
        Expect("partial-assignment", Snapshot(new("billing", [State([], 10, 3), State([], 20, 3)]), Log(0, 10, 20), abandoned));
    }

    [Fact]
    public void A_command_never_contains_a_group_ID_that_a_shell_would_interpret() =>
        Assert.Contains(
            "--group GROUP --topic orders:1 ",
            Expect("offsets-missing", Snapshot(Group([], 5) with { Id = "a; b" }, Log(0, 5), Log(1, 5)))[0].Remedy,
            StringComparison.Ordinal
        );

    [Fact]
    public void Absent_commits_are_no_fault()
    {
        var backlog = Log(0, 6) with
        {
            OldRecordsEnd = 6,
            NextRecords = new Dictionary<long, long?> { [5] = 5 },
        };
        List<Explanation> all =
        [
            .. Expect("offsets-missing", Snapshot(Group([], 5), Log(0, 5), Log(1, 5))),
            .. Expect("stuck-member", Snapshot(Group([Member], 5), backlog)),
            .. Expect("group-missing", Snapshot(new("billing", [new("Dead", [])]))),
        ];
        Assert.All(all, one => Assert.Equal(CauseKind.Note, one.Cause.Kind));
    }

    [Fact]
    public void A_reset_includes_the_empty_partitions_of_every_topic_of_the_group()
    {
        var state = State([Member with { Topics = ["orders", "refunds"], Assignment = [new("orders", 0), new("refunds", 0)] }], 2, 5);
        var snapshot = Snapshot(new("billing", [state]), Log(0, 9) with { Earlier = new(6, 9, 9), Latest = new(6, 9, 9) }, Log(1, 5), Log(2, 0));
        Assert.Equal(StepKind.RewindByProcedure, StepOf(snapshot).Kind);
        Assert.EndsWith(
            "--group billing --topic orders:0,2 --topic refunds:0 --reset-offsets --to-earliest --dry-run",
            StepOf(snapshot with { Topics = [.. snapshot.Topics, Refunds(0)] }).ToString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_reset_of_too_many_partitions_refers_to_the_procedure_instead_of_omitting_some() =>
        Assert.Equal(StepKind.RewindByProcedure, StepOf(Snapshot(Group([], 5), [.. Enumerable.Range(0, 500).Select(index => Log(index, 5))])).Kind);

    [Theory]
    [InlineData(4, 0)]
    [InlineData(0, 4)]
    public void A_sink_that_skipped_records_is_advised_to_reset_its_own_group_and_never_to_replay(int deadLettered, int skipped)
    {
        var task = new WorkState("Task 0", "RUNNING") { Records = new(14, 10, 0, deadLettered, skipped, 0) };
        var connector = new ConnectorState(true, task, [task]) { GroupOverride = "billing" };
        var snapshot = Snapshot(Group([Member], 14), Log(0, 14)) with { Kind = SubjectKind.Connector, Name = "lake", Connector = connector };
        var remedy = Expect("connector-skipping", snapshot)[0].Remedy;
        Assert.EndsWith("--group billing --topic orders --reset-offsets --to-earliest --dry-run", remedy, StringComparison.Ordinal);
        Assert.All(["duplicates", "older values", "only once"], text => Assert.Contains(text, remedy, StringComparison.Ordinal));
        Assert.DoesNotContain("replay", remedy, StringComparison.Ordinal);

        // The worker's configuration may name another group.
        Assert.Null(Expect("connector-skipping", snapshot with { Groups = [new("billing", [new("Dead", [])])] })[0].Step);
    }

    [Theory]
    [InlineData("RUNNING")]
    [InlineData("PAUSED")]
    public void A_task_that_reports_a_difference_is_a_fault_with_its_whole_remedy(string state)
    {
        var status = System.Text.Json.Nodes.JsonNode.Parse($$"""{"tasks":[{"id":0,"state":"{{state}}","replica_differs":"It differs.\nThen copy it."}]}""")!;
        var snapshot = Snapshot(Group([Member], 14), Log(0, 14)) with { Kind = SubjectKind.Connector, Connector = ConnectorState.Parse(status, null) };
        Assert.Contains(Diagnoser.Diagnose(snapshot).Findings, one => one.Cause == Cause.ReplicaDiffers);
        Assert.Equal("It differs. Then copy it.", snapshot.Connector.Tasks[0].Difference);
    }

    [Theory]
    [InlineData("""{"count":900,"last_reason":"Retention."}""", 0, "connector-lost-records")]
    [InlineData("""{"count":0,"last_reason":"Re-created."}""", 0, "connector-log-changed")]
    [InlineData("null", 4, "connector-ignoring")]
    public void Only_a_count_of_lost_records_is_a_fault(string lost, int ignored, string code)
    {
        var status = $$$"""
            {"type":"sink","connector":{"state":"RUNNING","lost":{{{lost}}} },
             "tasks":[{"state":"RUNNING","records":{"read":14,"delivered":{{{14 - ignored}}},"skipped":{{{ignored}}},"ignored":{{{ignored}}} }}]}
            """;
        var connector = ConnectorState.Parse(System.Text.Json.Nodes.JsonNode.Parse(status)!, null);
        var snapshot = Snapshot(Group([Member], 14), Log(0, 14)) with { Kind = SubjectKind.Connector, Name = "lake", Connector = connector };
        Assert.Equal(code == "connector-lost-records", Expect(code, snapshot)[0].Cause.Kind == CauseKind.Fault);
    }

    [Fact]
    public void A_subscribed_topic_that_no_member_is_assigned_is_a_fault()
    {
        var snapshot = Snapshot(Group([Member, new("n", "billing", "/10.0.0.8", ["refunds"], [])], 10), Log(0, 10));
        var findings = Expect("unassigned-topic started-at-end", snapshot with { Topics = [.. snapshot.Topics, Refunds(5)] });
        Assert.Equal((CauseKind.Fault, "refunds"), (findings[0].Cause.Kind, (string)findings[0].Evidence["topic"]));
    }

    [Theory]
    [InlineData(6, 0, true, null, "lag-without-records")]
    [InlineData(70, 6, true, null, "lag-without-records")]
    [InlineData(6, 0, true, 5L, "progress-unknown")]
    [InlineData(6, 6, true, 5L, "stuck-member")]
    [InlineData(70, 0, true, 5L, "stuck-member")]
    [InlineData(6, 6, false, null, "lag-unconfirmed")]
    [InlineData(70, 0, false, null, "lag-unconfirmed")]
    public void Only_a_record_that_was_read_proves_a_backlog(int seconds, long oldRecordsEnd, bool wasRead, long? next, string expected)
    {
        var log = Log(0, 6) with { OldRecordsEnd = oldRecordsEnd, NextRecords = wasRead ? new Dictionary<long, long?> { [5] = next } : [] };
        Expect(expected, Snapshot(Group([Member], 5), log) with { Window = TimeSpan.FromSeconds(seconds) });
    }

    [Theory]
    [InlineData(6, "progress-unknown")]
    [InlineData(70, "no-committed-offsets")]
    public void A_long_observation_of_a_group_that_never_commits_does_not_advise_another(int seconds, string expected) =>
        Expect(expected, Snapshot(Group([Member]), Log(0, 0, 20)) with { Window = TimeSpan.FromSeconds(seconds) });

    [Fact]
    public void A_stalled_sink_refers_to_its_connector() =>
        Expect("sink-progress-unknown", Snapshot(Group([Member with { ClientId = "connector-consumer-lake-0" }], 20), Log(0, 25)));

    [Theory]
    [InlineData(6, "records-deleted deleted-offset-unknown")]
    [InlineData(9, "offset-before-start")]
    public void One_deleted_offset_may_be_a_marker_but_later_records_would_be_skipped(long end, string expected) =>
        Expect(expected, Snapshot(Group([Member], 5), Log(0, end) with { Earlier = new(6, end, end), Latest = new(6, end, end) }));

    [Fact]
    public void Different_subscriptions_are_no_fault()
    {
        var other = new MemberState("n", "billing", "/10.0.0.8", ["refunds"], [new("refunds", 0)]);
        var findings = Expect("different-subscriptions started-at-end", Snapshot(Group([Member, other], 10), Log(0, 10)));
        Assert.All(findings, finding => Assert.Equal(CauseKind.Note, finding.Cause.Kind));
    }

    [Theory]
    [InlineData("Read", "billing", "permission-denied")]
    [InlineData("Read", "intern", "no-committed-offsets")]
    [InlineData("Write", "intern", "no-committed-offsets")]
    public void A_denial_concerns_a_group_only_if_its_own_consumer_was_denied(string operation, string clientId, string expected)
    {
        var client = new ClientIdentity(clientId, "User:app", "10.0.0.7").ToString();
        var denial = new Rejection(RejectionKind.Denial, ResourceType.Topic, "orders", ErrorCode.TopicAuthorizationFailed, client, operation, "");
        Expect(expected, Snapshot(Group([Member]), Log(0, 10)) with { Rejections = [denial] });
    }

    [Fact]
    public void A_failed_login_concerns_only_a_group_that_lacks_its_consumers()
    {
        Rejection[] login = [new(RejectionKind.Login, ResourceType.Cluster, "CLIENT", ErrorCode.SaslAuthenticationFailed, "10.0.0.9", "invalid", "")];
        Expect("login-failed group-missing", Snapshot(new("billing", [new("Dead", [])])) with { Rejections = login });
        Expect("started-at-end", Snapshot(Group([Member], 10), Log(0, 10)) with { Rejections = login });
    }

    [Fact]
    public void A_missing_topic_belongs_to_the_group_that_its_client_contacted_closest_to_the_request()
    {
        var (contact, group) = (ConsumerStep.FoundGroup, "billing");
        ConsumerEvent[] events =
        [
            new(contact, "a", "earlier", "", -1, 9000),
            new(contact, "b", "foreign", "", -1, 1000),
            new(contact, "a", group, "", -1, 1100),
            new(ConsumerStep.MissedTopic, "a", "", "ordres", -1, 1000),
        ];
        Assert.Equal([group], events.Select(one => one.Group).Where(id => StartRules.TopicsOf(events, id, ConsumerStep.MissedTopic).Any()));
    }

    [Fact]
    public void Offsets_that_were_not_read_are_no_lag_and_no_unavailable_coordinator()
    {
        ReadFailure[] failures = [new("the groups of broker 2", ErrorCode.RequestTimedOut, "") { Broker = 2 }];
        var unread = Snapshot(Group([], 5), Log(0, 10) with { Earlier = null, Latest = null }) with { Failures = failures };
        Expect("no-members-lag-unknown brokers-unreachable", unread);
        Expect(
            "brokers-unreachable unreadable",
            unread with
            {
                Groups = [],
                Failures = [new("group billing", ErrorCode.RequestTimedOut, "") { Group = "billing" }, .. failures],
            }
        );
    }

    [Fact]
    public void A_member_whose_partitions_never_had_a_record_is_named() =>
        Expect(
            "member-without-records",
            Snapshot(
                Group([Member with { Assignment = [new("orders", 0)] }, Member with { Id = "n", Assignment = [new("orders", 1)] }], 10),
                Log(0, 10),
                Log(1, 0)
            )
        );

    [Fact]
    public void Traffic_that_no_broker_attributes_is_unidentified()
    {
        var slow = new ClientTraffic("orders", IsProducer: true, new("slow", "User:a", "10.0.0.1"), 1, 100);
        var traffic = EvidenceClient.TrafficOf([new([], [], [slow], IsTrafficComplete: true), null], [("orders", 501)]);
        Assert.Equal([slow with { Client = null, RecordsPerSecond = 500, BytesPerSecond = 0 }, slow], traffic);
    }

    [Fact]
    public void A_rejected_join_explains_a_missing_group()
    {
        var join = new Rejection(RejectionKind.Join, ResourceType.Group, "billing", ErrorCode.InvalidSessionTimeout, "app", "", "");
        Expect("join-rejected", Snapshot(new("billing", [new("Dead", [])])) with { Rejections = [join] });
    }

    [Fact]
    public void An_open_transaction_explains_the_missing_offsets() =>
        Expect("unidentified-transaction", Snapshot(Group([Member]), Log(0, 11) with { Earlier = new(0, 11, 0), Latest = new(0, 11, 0) }));

    [Fact]
    public void Short_runs_of_one_consumer_are_not_repeated_rebalances()
    {
        var state = State([], 2) with { Activity = new([], 4, 8000, 1000, "a member was closed", 1) };
        Expect("no-members", Snapshot(new("billing", [state]), Log(0, 4)));
    }

    private static List<Explanation> Expect(string codes, DiagnosisSnapshot snapshot)
    {
        var diagnosis = Diagnoser.Diagnose(snapshot);
        List<Explanation> all = [.. diagnosis.Findings, .. diagnosis.Gaps];
        Assert.Equal(codes, string.Join(' ', all.Select(one => one.Cause.Code)));
        Assert.All(all, one => Assert.DoesNotContain('{', one.ToString()));
        return all;
    }

    private static RiskyStep StepOf(DiagnosisSnapshot snapshot) => Assert.Single(Diagnoser.Diagnose(snapshot).Findings, one => one.Step is not null).Step!;

    private static TopicFacts Refunds(long end) => new("refunds", [Log(0, end) with { Id = new("refunds", 0) }]);

    private static DiagnosisSnapshot Snapshot(GroupHistory group, params PartitionFacts[] partitions) =>
        new(SubjectKind.Group, group.Id)
        {
            Window = DiagnosisReader.DefaultWindow,
            Groups = [group],
            Topics = partitions.Length > 0 ? [new("orders", partitions)] : [],
        };

    private static GroupHistory Group(MemberState[] members, params long[] offsets) => new("billing", [State(members, offsets), State(members, offsets)]);

    private static GroupState State(MemberState[] members, params long[] offsets) =>
        new(members.Length > 0 ? "Stable" : "Empty", members)
        {
            PendingOffsets = new HashSet<TopicPartition>(),
            Offsets = offsets.Index().ToDictionary(entry => new TopicPartition("orders", entry.Index), entry => entry.Item),
        };

    private static PartitionFacts Log(int index, long end, long? laterEnd = null) =>
        new(new("orders", index), 1, [1], [1]) { Earlier = new(0, end, end), Latest = new(0, laterEnd ?? end, laterEnd ?? end) };
}
