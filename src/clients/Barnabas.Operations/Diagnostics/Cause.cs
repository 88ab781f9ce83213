namespace Barnabas.Operations.Diagnostics;

internal enum CauseKind
{
    /// <summary>Something is wrong.</summary>
    Fault,

    /// <summary>A state that explains missing records, but is normal for some applications.</summary>
    Note,

    /// <summary>The evidence is insufficient.</summary>
    Gap,
}

/// <summary>
/// A reason why records do not arrive. The code is a stable identifier for scripts and translations. The texts are templates, whose placeholders name the
/// evidence. A remedy never contains an action that can lose or repeat records. That is a <see cref="RiskyStep"/>, or a procedure in the manual.
/// </summary>
internal sealed record Cause(string Code, CauseKind Kind, string Problem, string Remedy)
{
    private const string LatestSkips =
        "In a partition without a committed offset, a consumer with auto.offset.reset=latest, Kafka's default, skips the existing records.";

    private const string Remains = " This finding remains for up to five minutes after the repair, so do not repeat the repair because of it.";

    private static readonly List<Cause> Declared = [];

    public static IReadOnlyList<Cause> All => Declared;

    /// <summary>Whether this gap is something that could not be read. Such gaps lead a report, because they qualify all its findings.</summary>
    public bool IsUnread { get; private init; }

    public static readonly Cause TopicMissing = Fault(
        "topic-missing",
        "Topic {topic} does not exist.",
        "Check the name, which is case-sensitive, and that the producer uses this cluster."
    );

    public static readonly Cause SimilarTopic = Note(
        "similar-topic",
        "Topic {topic} has no records, and a topic with a similar name exists.",
        "Did you mean {similar}?"
    );

    public static readonly Cause NothingProduced = Note(
        "nothing-produced",
        "No record has ever been written to {topic}.",
        "Check the producer's topic and bootstrap.servers, that it checks the result of each send, and that it flushes before it exits."
    );

    public static readonly Cause NoNewRecords = Note(
        "no-new-records",
        "No record was written to {topic} in {seconds} s. It retains up to {records} older records.",
        "If you expect new records, check that the producer is running, checks the result of each send, and flushes before it exits."
    );

    public static readonly Cause RecordsDeleted = Note(
        "records-deleted",
        "All records of {topic} have been deleted, by retention or on request. Up to {records} were written.",
        "Check the topic's retention.ms and retention.bytes."
    );

    public static readonly Cause TopicCompacted = Note(
        "topic-compacted",
        "Topic {topic} is compacted, so it keeps only the latest record of each key. It may hold far fewer records than its offsets suggest.",
        "Records that compaction has removed cannot be read again. If consumers need every record, use a topic with cleanup.policy=delete."
    );

    public static readonly Cause WritesRejected = Fault(
        "writes-rejected",
        "A broker rejected a write to {topic} by client {client} with {error}, {seconds} s ago: {detail}.",
        "{remedy}" + Remains
    );

    public static readonly Cause BelowMinIsr = Fault(
        "below-min-isr",
        "Fewer than {minIsr} replicas (min.insync.replicas) of {partitions} are in sync, so acks=all writes are rejected and no new record becomes visible.",
        "Start these brokers, or check their logs: {brokers}."
    );

    public static readonly Cause PermissionDenied = Fault(
        "permission-denied",
        "A broker denied {operation} on {resource} {name} to client {client}, {seconds} s ago.",
        "If that client should have access, add an ACL for its principal with kafka-acls.sh. A consumer needs Read on its group and its topics, and "
            + "a producer needs Write on its topics. Both include Describe."
            + Remains
    );

    public static readonly Cause LoginFailed = Note(
        "login-failed",
        "A login from {address} on listener {listener} failed {seconds} s ago: {detail}.",
        "If that is this application, correct its user name, password, sasl.mechanism or certificates. A client names no group or topic before its login."
    );

    public static readonly Cause ProtocolMismatch = Note(
        "protocol-mismatch",
        "Listener {listener} rejected a connection from {address}, {seconds} s ago: {detail}.",
        "If that is this application, set its security.protocol to that of the listener, or use the port of another listener."
    );

    public static readonly Cause PermissionMissing = Note(
        "permission-missing",
        "The principal of this diagnosis lacks {operation} on {resource} {name}.",
        "If the application uses the same principal and should have access, add an ACL for this operation with kafka-acls.sh."
    );

    public static readonly Cause NoController = Fault(
        "no-controller",
        "No active controller responds, and neither do these brokers: {brokers}. Without a controller, no replica replaces a failed one, so writes that "
            + "need it fail.",
        "Start a majority of the controllers, and these brokers. Until then, the leaders and in-sync replicas that the cluster reports may be stale."
    );

    public static readonly Cause PartitionOffline = Fault(
        "partition-offline",
        "Partitions without a leader cannot be read or written: {partitions}.",
        "Start the brokers that have their replicas: {brokers}. If they are running, check their log directories with barnabas cluster health."
    );

    public static readonly Cause OpenTransaction = Fault(
        "open-transaction",
        "The transaction of {transactionalId} has been open for {seconds} s, and blocks read_committed consumers of {partitions}. "
            + "Its timeout is {timeoutSeconds} s.",
        "Check why its producer does not commit. The timeout, or a new producer with the same transactional.id, aborts the transaction and "
            + "discards its records. See "
            + Procedures.OpenTransaction
    );

    public static readonly Cause LongTransaction = Note(
        "long-transaction",
        "The producer {transactionalId} is writing a transaction that has been open for {seconds} s. Until it ends, read_committed consumers of {partitions} "
            + "receive no later record. Its timeout is {timeoutSeconds} s.",
        "For a shorter delay, make the producer commit more often."
    );

    public static readonly Cause HangingTransaction = Fault(
        "hanging-transaction",
        "A transaction of {transactionalId} is open in {partition} at offset {offset}, but not on its coordinator. It blocks read_committed consumers, "
            + "and will never time out.",
        "No coordinator will complete it."
    );

    public static readonly Cause UnlistedTransaction = Fault(
        "unlisted-transaction",
        "A transaction of producer {producerId}, which no coordinator lists, blocks read_committed consumers of {partition} at offset {offset}.",
        "Repeat this in {remainingSeconds} s. It counts as hanging when its last record is older than the brokers' transaction.max.timeout.ms "
            + "of {timeoutSeconds} s."
    );

    public static readonly Cause UnidentifiedTransaction = Fault(
        "unidentified-transaction",
        "An open transaction blocks read_committed consumers of {partition} at offset {offset}. Its transactional ID could not be determined.",
        "Its producer may still commit it. Repeat this with Read on the topic, Describe on all transactional IDs and DescribeConfigs on the "
            + "cluster, while all brokers are running. See "
            + Procedures.HangingTransaction
    );

    public static readonly Cause PendingOffsets = Fault(
        "pending-offsets",
        "An open transaction has held uncommitted offsets of group {group} for {partitions} for at least {seconds} s. Until it ends, a consumer "
            + "that is assigned these partitions gets UNSTABLE_OFFSET_COMMIT, and waits.",
        "Do not change the offsets. Check the producer that sent them: barnabas transactions list shows it as Ongoing. See " + Procedures.OpenTransaction
    );

    public static readonly Cause NoConsumers = Note(
        "no-consumers",
        "No group that this principal can see has a member or a committed offset for {topic}.",
        "Check the consumer's topic and bootstrap.servers, and its log for a denied group. A consumer that assigns partitions itself and commits "
            + "nothing is not visible. "
            + LatestSkips
    );

    public static readonly Cause GroupMissing = Note(
        "group-missing",
        "Group {group} does not exist: it has no members and no committed offsets.",
        "A consumer that assigns partitions itself and commits nothing, as Spark does, creates no group. For any other, check its group.id and "
            + "bootstrap.servers, that it subscribes and then polls, and its topic names: some clients do not join until a topic exists. "
            + LatestSkips
    );

    public static readonly Cause CoordinatorUnavailable = Fault(
        "coordinator-unavailable",
        "The coordinator of group {group} is unavailable, so consumers cannot join or commit: {detail}",
        "Run barnabas cluster health, which checks the brokers and the offsets topic."
    );

    public static readonly Cause JoinRejected = Fault(
        "join-rejected",
        "Client {client} could not join group {group}, {seconds} s ago, because of {error}: {detail}.",
        "{remedy}" + Remains
    );

    public static readonly Cause NoMembers = Note(
        "no-members",
        "Group {group} has no members. On the partitions with a committed offset, its lag is {lag}.",
        "Start the consumer. If it is running, check its log, and that it polls at least every max.poll.interval.ms. "
            + LatestSkips
            + " A re-created topic has no committed offsets."
    );

    public static readonly Cause NoMembersLagUnknown = Note(
        "no-members-lag-unknown",
        "Group {group} has no members. Its lag is unknown, because some offsets could not be read.",
        "Start the consumer. If it is running, check its log."
    );

    public static readonly Cause LeftWithoutCommit = Note(
        "left-without-commit",
        "Client {client} joined group {group} {seconds} s ago, and has left without committing an offset.",
        "Poll in a loop: the first poll often only joins the group, and returns no record. If the consumer did receive records, check that it commits."
    );

    public static readonly Cause GroupWithoutOffsets = Note(
        "group-without-offsets",
        "Group {group} has no members, and no committed offsets for a topic that this principal may describe. Its position is unknown. Offsets "
            + "are deleted with their topic, even if it is re-created, and they can expire after offsets.retention.minutes.",
        LatestSkips + " Before you start one, see " + Procedures.ReadAgain
    );

    public static readonly Cause OffsetsMissing = Note(
        "offsets-missing",
        "Group {group} has no members, and no committed offset for {partitions}, with up to {records} records. Its position there is unknown. These "
            + "partitions may be new, may have been empty when it last ran, or may be missing from a consumer's assign() call.",
        LatestSkips + " One with earliest reads them."
    );

    public static readonly Cause NothingAssigned = Fault(
        "nothing-assigned",
        "The members of group {group} have no partitions, because their subscription matches no topic.",
        "Check the topic names. A pattern must match a whole name, and matches only the topics that the consumer may describe."
    );

    public static readonly Cause UnassignedTopic = Fault(
        "unassigned-topic",
        "A member of group {group} subscribes to {topic}, but no member is assigned any of its partitions.",
        "If the topic is new, wait until the consumers refresh their metadata, by default within 5 minutes. Otherwise, check that every member may "
            + "describe it. Some clients, such as KafkaJS, assign only the topics of the group's leader. For members with different subscriptions, see "
            + Procedures.SeparateGroups
    );

    public static readonly Cause PartialAssignment = Note(
        "partial-assignment",
        "Group {group} commits offsets without members, so its consumers assign their own partitions. In {seconds} s, it committed nothing for "
            + "{partitions}, although they have records.",
        "Check that the assign() calls include every partition, also those that were added later. " + LatestSkips
    );

    public static readonly Cause StartedAtEnd = Note(
        "started-at-end",
        "Group {group} is at the end of {topic}, and no record was written in {seconds} s. It has either read the retained records (up to "
            + "{records}), or started after some or all of them, as a new group does with Kafka's default. The offsets do not show which.",
        "Check in the application whether the records arrived. A record is also missing if its send failed in the producer, or, for a read_committed "
            + "consumer, if its transaction was aborted. A reset recovers neither, so check the producer's log first. For records that the group skipped, see "
            + Procedures.ReadAgain
    );

    public static readonly Cause StartedAtLatest = Note(
        "started-at-latest",
        "Client {client} of group {group} had no committed offset {seconds} s ago, and started at the end of {topic}. It skipped the existing records.",
        "That is the effect of auto.offset.reset=latest, Kafka's default. Set it to earliest for new groups. For the skipped records, see "
            + Procedures.ReadAgain
    );

    public static readonly Cause ResumedAtEnd = Note(
        "resumed-at-end",
        "Client {client} of group {group} resumed {seconds} s ago at the offsets that an earlier run had committed. They are at the end of {topic}.",
        "It receives only new records, because auto.offset.reset does not apply to a group with committed offsets. For older records, see "
            + Procedures.ReadAgain
    );

    public static readonly Cause NoCommittedOffsets = Note(
        "no-committed-offsets",
        "Group {group} has committed no offset for {partitions}, with up to {records} records, so its position there is unknown. It may have skipped "
            + "them, as a consumer with auto.offset.reset=latest, Kafka's default, does. It may also be stuck or throttled by a quota before its first commit, "
            + "or never commit.",
        "Check the consumer's log and quotas, and whether the records arrived. For records that it skipped, see " + Procedures.ReadAgain
    );

    public static readonly Cause OffsetBeforeStart = Fault(
        "offset-before-start",
        "Up to {deleted} records of {partitions} were deleted before group {group} committed them. For example, its offset is {offset}, and the log "
            + "starts at {start}. With auto.offset.reset=latest, Kafka's default, it also skips the remaining records (up to {records}).",
        "To prevent a repetition, raise the topic's retention."
    );

    public static readonly Cause OffsetAfterEnd = Fault(
        "offset-after-end",
        "The offsets of group {group} are beyond the end of {partitions}. For example, its offset is {offset}, and the log ends at {end}.",
        "Find out whether the offsets were set by hand or copied from another cluster, or the log was truncated. At their next start, the consumers "
            + "apply auto.offset.reset to these partitions: latest, Kafka's default, skips every retained record, and earliest repeats any that were already "
            + "processed."
    );

    public static readonly Cause LagWithoutRecords = Note(
        "lag-without-records",
        "The lag of group {group} in {partitions} consists only of transaction markers, aborted records or compacted offsets. No committed record is "
            + "waiting.",
        "Do not change the offsets. A read_committed consumer never receives aborted records. If you expect more records, check that the producer "
            + "commits its transactions."
    );

    public static readonly Cause DeadMember = Fault(
        "dead-member",
        "Group {group} waits for member {member}, which has sent no heartbeat for {seconds} s and may have died.",
        "Wait {remainingSeconds} s, until its session.timeout.ms of {timeoutSeconds} s expires. A consumer that is closed before it exits leaves at once."
    );

    public static readonly Cause BusyMember = Fault(
        "busy-member",
        "A rebalance of group {group} has waited {seconds} s for member {member}, which sends heartbeats but does not poll.",
        "Check what that consumer is doing. The group waits for up to max.poll.interval.ms. If a batch takes this long, lower max.poll.records."
    );

    public static readonly Cause RebalanceWaiting = Fault(
        "rebalance-waiting",
        "A rebalance of group {group} has not completed in {seconds} s. It waits for a member that may have died, or that does not poll.",
        "Wait: a dead member is removed after session.timeout.ms (45 s by default), and one that does not poll after max.poll.interval.ms (5 minutes)."
    );

    public static readonly Cause RepeatedRebalances = Fault(
        "repeated-rebalances",
        "Members left group {group} {count} times in {seconds} s, and each time caused a rebalance. The last time, {detail}.",
        "Check whether the consumers crash, or are created for each request. If a batch takes longer than max.poll.interval.ms, lower max.poll.records."
    );

    public static readonly Cause SinkRebalances = Note(
        "sink-rebalances",
        "The tasks of a sink left group {group} {count} times in {seconds} s. The last time, {detail}.",
        "Each stop, restart or configuration change of the connector causes this. Otherwise, check the worker's log for a batch that exceeds "
            + "max.poll.interval.ms."
    );

    public static readonly Cause IdleMembers = Note(
        "idle-members",
        "Group {group} has {members} members for {count} partitions, and these receive nothing: {idle}.",
        "A group gives each partition to one member, and the others stand by. For consumers that each need every record, see " + Procedures.SeparateGroups
    );

    public static readonly Cause MemberWithoutRecords = Note(
        "member-without-records",
        "Member {member} of group {group} has only partitions that never had a record: {partitions}. The other members receive all records.",
        "Records with the same key go to one partition, and one member reads it. For consumers that each need every record, see " + Procedures.SeparateGroups
    );

    public static readonly Cause DifferentSubscriptions = Note(
        "different-subscriptions",
        "The members of group {group} have different subscriptions: {member} reads {topics}, and {otherMember} reads {otherTopics}. This works, but "
            + "they rebalance together, and divide the partitions of any common topic.",
        "Check whether each application receives its records. For applications that share a group by mistake, see " + Procedures.SeparateGroups
    );

    public static readonly Cause DifferentApplications = Note(
        "different-applications",
        "The members of group {group} have unrelated client IDs: {clients}. Each receives only a part of the records.",
        "That is correct for instances of one application. For applications that each need every record, see " + Procedures.SeparateGroups
    );

    public static readonly Cause SharedConsoleGroup = Note(
        "shared-console-group",
        "Group {group} has {members} console consumers, which divide the partitions among them. None of them prints the records of another.",
        "To print every record in each, omit --group, and the group.id in the consumer's properties file. Each then skips the existing records, "
            + "unless you add --from-beginning. The group's offsets do not change."
    );

    public static readonly Cause StuckMember = Note(
        "stuck-member",
        "Member {member} of group {group} stayed at offset {offset} of {partition} for {seconds} s, with a lag of {lag}. The next record is over a "
            + "minute old.",
        "Check that consumer's log for a record that fails repeatedly or a call that blocks, and check that it commits. A consumer that is throttled "
            + "by a quota, or commits only at checkpoints, looks the same. To see the record, run: kafka-console-consumer.sh --bootstrap-server "
            + "HOST:PORT --topic {topic} --partition {index} --offset {offset} --max-messages 1 --isolation-level read_committed"
    );

    public static readonly Cause SlowConsumer = Fault(
        "slow-consumer",
        "Group {group} is slower than the producers of {topic}: in {seconds} s, its offsets advanced by {consumed}, and the end offsets by "
            + "{produced}. On the partitions with a committed offset, its lag is {lag}.",
        "If this lasts, check its quotas, speed up the processing, or run up to one member per partition. The group has {members} members for "
            + "{count} partitions."
    );

    public static readonly Cause ConnectorMissing = Fault(
        "connector-missing",
        "Connector {connector} does not exist on this Connect cluster.",
        "Check the name, which is case-sensitive, and the worker's address."
    );

    public static readonly Cause ConnectorFailed = Fault(
        "connector-failed",
        "{instance} of {connector} has failed: {detail}",
        "Correct the cause, and restart it with POST /connectors/NAME/restart?includeTasks=true&onlyFailed=true."
    );

    public static readonly Cause ConnectorPaused = Fault(
        "connector-paused",
        "Connector {connector} is {state}.",
        "Unless that is intended, resume it with PUT /connectors/NAME/resume."
    );

    public static readonly Cause ConnectorNotRunning = Fault(
        "connector-not-running",
        "Connector {connector} has no running task.",
        "Wait if it has just been created or a worker has left. Otherwise, check the worker's log, and that the connector's filters match a table, topic or file."
    );

    public static readonly Cause ConnectorWaiting = Fault(
        "connector-waiting",
        "{instance} of {connector} is waiting: {detail}",
        "Correct that cause. The connector retries automatically."
    );

    public static readonly Cause ReplicaDiffers = Fault(
        "replica-differs",
        "{instance} of {connector} reports: {detail}",
        "Follow those steps. A restart does not resolve the difference."
    );

    public static readonly Cause ConnectorBuffering = Note(
        "connector-buffering",
        "Connector {connector} buffers {records} records, and delivered none in {seconds} s. They wait for {detail}.",
        "The records are not lost, and are delivered when that happens."
    );

    public static readonly Cause ConnectorSkipping = Fault(
        "connector-skipping",
        "Of {read} records, connector {connector} has skipped {skipped} and sent {deadLettered} to the dead letter topic. The last reason was: " + "{detail}",
        "These records are not retried, and a restart or a configuration change resets these counts. Until then, this finding "
            + "remains even after a recovery, so recover the records only once. See "
            + Procedures.SkippedRecords
            + " . First correct the cause. A converter must match the records: JsonConverter needs schemas.enable=false for plain JSON."
    );

    public static readonly Cause ConnectorLostRecords = Fault(
        "connector-lost-records",
        "Connector {connector} has lost {records} records, which it neither delivered nor dead-lettered. The last reason, at {time}, was: {detail}",
        "Correct that cause, and restore the missing data in the destination. This finding remains until you clear the count. See " + Procedures.LostRecords
    );

    public static readonly Cause ConnectorLogChanged = Note(
        "connector-log-changed",
        "A log that connector {connector} reads has changed. At {time}, it reported: {detail}",
        "Compare the destination with the topic. This finding remains until you clear it. See " + Procedures.LostRecords
    );

    public static readonly Cause ConnectorIgnoring = Note(
        "connector-ignoring",
        "Of {read} records, connector {connector} has ignored {ignored} on purpose. The last reason was: {detail}",
        "If the destination needs these records, change the setting that the reason names."
    );

    public static readonly Cause ConnectorFiltering = Note(
        "connector-filtering",
        "The transforms of connector {connector} have dropped {filtered} of {read} records, and none was delivered.",
        "Check its transforms and predicates, including their negate settings."
    );

    public static readonly Cause SourceIdle = Note(
        "source-idle",
        "Source connector {connector} read no record in {seconds} s, and {read} since its tasks started.",
        "Check that the source has new data that matches the connector's filters. A source resumes at its stored offset, and does not read old data again."
    );

    public static readonly Cause BrokersUnreachable = Unread(
        "brokers-unreachable",
        "These brokers do not respond to this client, so their partitions, groups and rejected requests are unknown: {brokers}.",
        "Check that they are running, their advertised.listeners, and the network from this machine."
    );

    public static readonly Cause NotAuthorized = Unread(
        "not-authorized",
        "The principal of this diagnosis may not describe {part}.",
        "If the application uses the same principal, that is a cause: a consumer needs Read on its group and its topics. Otherwise, repeat this with "
            + "a principal that has Describe on them."
    );

    public static readonly Cause Unreadable = Unread("unreadable", "Failed to read {part}: {detail}", "Run barnabas cluster health, and then repeat this.");

    public static readonly Cause RejectionsUnknown = Unread(
        "rejections-unknown",
        "Rejected writes and denied operations of other clients are unknown. Only Barnabas brokers report them, to a principal with Describe on the cluster.",
        "Check the logs of the clients and the brokers. To test a client's permissions, repeat this with its credentials."
    );

    public static readonly Cause ProgressUnknown = Gap(
        "progress-unknown",
        "Group {group} committed nothing for {partitions} in {seconds} s, although the log has later offsets. It may be stuck, or commit rarely or " + "never.",
        "Observe it for longer than its commit interval, as with barnabas explain group NAME --observe-seconds 70."
    );

    public static readonly Cause LagUnconfirmed = Gap(
        "lag-unconfirmed",
        "Group {group} committed nothing for {partitions} in {seconds} s. It is stuck, or its lag consists only of transaction markers and aborted "
            + "records. The diagnosis did not read enough of the log to decide.",
        "Check the consumer's log. If this principal lacks Read on the topic, repeat this with one that has it."
    );

    public static readonly Cause DeletedOffsetUnknown = Gap(
        "deleted-offset-unknown",
        "The last offset of {partitions} was deleted before group {group} committed it. It may have been a transaction marker, and not a record.",
        "If the producer uses transactions, no record is missing. Until the group commits again, a consumer that starts with "
            + "auto.offset.reset=latest, Kafka's default, skips the records that were written before its start."
    );

    public static readonly Cause SinkProgressUnknown = Gap(
        "sink-progress-unknown",
        "Group {group} belongs to a sink connector, and committed nothing for {partitions} in {seconds} s. A sink may buffer records before it " + "commits.",
        "Only the connector's record counts show this. With a Barnabas worker, run barnabas explain connector NAME. Otherwise, check the worker's " + "log."
    );

    public static readonly Cause ShareProgressUnknown = Gap(
        "share-progress-unknown",
        "Group {group} is a share group, whose progress this diagnosis does not examine. Members: {members}.",
        "With share.auto.offset.reset=latest, Kafka's default, a share group skips the records that were written before it first read the topic. "
            + "kafka-share-groups.sh --describe --offsets shows its start offsets."
    );

    public static readonly Cause MembersUnknown = Gap(
        "members-unknown",
        "Group {group} is a {type} group, whose members this diagnosis does not examine.",
        "Describe it with the tool for its type, such as kafka-streams-groups.sh."
    );

    public static readonly Cause CountsUnknown = Unread(
        "counts-unknown",
        "The worker reports no record counts for {connector}, so buffered and skipped records are unknown. Only Barnabas workers report them.",
        "Check the worker's log and metrics."
    );

    public static readonly Cause OtherCluster = Unread(
        "other-cluster",
        "Connector {connector} may read from another Kafka cluster, so its group and topics were not examined.",
        "Run barnabas explain group {group} with the brokers of that cluster."
    );

    public static readonly Cause Omitted = Gap("omitted", "The diagnosis omits {count} more {part}.", "Run barnabas explain for a single group or topic.");

    /// <summary>Returns an explanation of this cause. Each value is a number, or is converted to text.</summary>
    public Explanation With(params ReadOnlySpan<(string Name, object Value)> evidence)
    {
        var values = new OrderedDictionary<string, object>();
        foreach (var (name, value) in evidence)
            values.Add(
                name,
                value switch
                {
                    long => value,
                    int number => (long)number,
                    _ => Explanation.Printable($"{value}"),
                }
            );
        return new(this, values);
    }

    private static Cause Fault(string code, string problem, string remedy) => Declare(new(code, CauseKind.Fault, problem, remedy));

    private static Cause Note(string code, string problem, string remedy) => Declare(new(code, CauseKind.Note, problem, remedy));

    private static Cause Gap(string code, string problem, string remedy) => Declare(new(code, CauseKind.Gap, problem, remedy));

    private static Cause Unread(string code, string problem, string remedy) => Declare(new(code, CauseKind.Gap, problem, remedy) { IsUnread = true });

    private static Cause Declare(Cause cause)
    {
        Declared.Add(cause);
        return cause;
    }
}
