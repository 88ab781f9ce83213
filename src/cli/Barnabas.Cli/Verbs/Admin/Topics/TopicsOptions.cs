using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Configuration;

namespace Barnabas.Cli.Verbs.Admin.Topics;

/// <summary>The options of kafka-topics.</summary>
internal sealed class TopicsOptions
{
    private const string ConfigsHint = " (To alter topic configurations, the kafka-configs tool can be used.)";

    public TopicsOptions()
    {
        var parser = Parser;
        BootstrapServer = parser.Value("--bootstrap-server", "REQUIRED: The Kafka server to connect to.", metavar: "HOST:PORT");
        CommandConfig = parser.Value("--command-config", "Properties of the admin client.", metavar: "FILE");
        List = parser.Flag("--list", "List all topics.");
        Create = parser.Flag("--create", "Create a topic.");
        Delete = parser.Flag("--delete", "Delete a topic.");
        Alter = parser.Flag("--alter", "Increase the number of partitions." + ConfigsHint);
        Describe = parser.Flag("--describe", "Show topics in detail.");
        Topic = parser.Value("--topic", "The topic name. Also accepts a regular expression, except with --create.");
        TopicId = parser.Value("--topic-id", "The id of the topic to describe.");
        Config = parser.Value("--config", "A configuration override for the new topic; may be repeated." + ConfigsHint, metavar: "KEY=VALUE");
        DeleteConfig = parser.Value("--delete-config", "No longer supported.", metavar: "NAME");
        Partitions = parser.Value("--partitions", "The number of partitions. With --create, uses the cluster default if unset.", metavar: "N");
        ReplicationFactor = parser.Value("--replication-factor", "The replication factor. Uses the cluster default if unset.", metavar: "N");
        ReplicaAssignment = parser.Value("--replica-assignment", "The brokers of each partition.", metavar: "VALUE");
        UnderReplicated = parser.Flag("--under-replicated-partitions", "Describe only under-replicated partitions.");
        Unavailable = parser.Flag("--unavailable-partitions", "Describe only partitions without a live leader.");
        UnderMinIsr = parser.Flag("--under-min-isr-partitions", "Describe only partitions whose ISR is smaller than min.insync.replicas.");
        AtMinIsr = parser.Flag("--at-min-isr-partitions", "Describe only partitions whose ISR size equals min.insync.replicas.");
        WithOverrides = parser.Flag("--topics-with-overrides", "Describe only topics with configuration overrides.");
        IfExists = parser.Flag("--if-exists", "Do nothing if the topic does not exist.");
        IfNotExists = parser.Flag("--if-not-exists", "Do nothing if the topic exists.");
        ExcludeInternal = parser.Flag("--exclude-internal", "Exclude internal topics.");
        PartitionLimit = parser.Value("--partition-size-limit-per-response", "The maximum number of partitions in one response.", metavar: "N");
    }

    public ArgumentParser Parser { get; } = new("Creates, deletes, describes and changes topics.");

    public Argument BootstrapServer { get; }

    public Argument CommandConfig { get; }

    public Argument List { get; }

    public Argument Create { get; }

    public Argument Delete { get; }

    public Argument Alter { get; }

    public Argument Describe { get; }

    public Argument Topic { get; }

    public Argument TopicId { get; }

    public Argument Config { get; }

    public Argument DeleteConfig { get; }

    public Argument Partitions { get; }

    public Argument ReplicationFactor { get; }

    public Argument ReplicaAssignment { get; }

    public Argument UnderReplicated { get; }

    public Argument Unavailable { get; }

    public Argument UnderMinIsr { get; }

    public Argument AtMinIsr { get; }

    public Argument WithOverrides { get; }

    public Argument IfExists { get; }

    public Argument IfNotExists { get; }

    public Argument ExcludeInternal { get; }

    public Argument PartitionLimit { get; }

    /// <summary>Rejects missing or conflicting options.</summary>
    public void Check(ArgumentSet options, TextWriter output, TextWriter error)
    {
        Argument[] actions = [Alter, Create, Describe, List, Delete];
        if (actions.Count(options.Has) != 1)
            throw new VerbException("Command must include exactly one action: --list, --describe, --create, --alter or --delete");
        if (options.Has(DeleteConfig))
            error.WriteLine(
                "delete-config option is no longer supported and deprecated since version 4.0. The config will be fully removed in future releases."
            );
        if (!options.Has(BootstrapServer))
            throw new VerbException("--bootstrap-server must be specified");
        if (options.Has(Describe) && options.Has(IfExists))
        {
            if (!options.Has(Topic) && !options.Has(TopicId))
                throw new VerbException("--topic or --topic-id is required to describe a topic");
            if (options.Has(Topic) && options.Has(TopicId))
                output.WriteLine("Only topic id will be used when both --topic and --topic-id are specified and topicId is not Uuid.ZERO_UUID");
        }

        if (!options.Has(List) && !options.Has(Describe))
            options.Require(Topic);
        if (options.Has(Alter))
        {
            if (options.Has(Config))
                throw new VerbException($"Option combination \"{BootstrapServer},{Config}\" can't be used with option \"{Alter}\"{ConfigsHint}");
            if (options.Has(ReplicationFactor) && !options.Has(Partitions))
                throw new OptionException($"Missing required argument \"{Partitions}\"") { Hint = Hints.ChangeReplicationFactor };
            options.Require(Partitions);
            if (options.Has(ReplicationFactor))
                throw new OptionException($"Option \"{ReplicationFactor}\" can't be used with option \"{Alter}\"") { Hint = Hints.ChangeReplicationFactor };
        }

        options.Forbid(Config, Except(actions, Alter, Create));
        options.Forbid(Partitions, Except(actions, Alter, Create));
        options.Forbid(ReplicationFactor, Except(actions, Create));
        options.Forbid(ReplicaAssignment, Except(actions, Alter, Create));
        if (options.Has(Create))
            options.Forbid(ReplicaAssignment, Partitions, ReplicationFactor);
        foreach (var report in (Argument[])[UnderReplicated, UnderMinIsr, AtMinIsr, Unavailable])
            options.Forbid(report, [.. Except(actions, Describe), WithOverrides]);
        options.Forbid(IfExists, Except(actions, Alter, Delete, Describe));
        options.Forbid(IfNotExists, Except(actions, Create));
        options.Forbid(ExcludeInternal, Except(actions, List, Describe));
    }

    private static Argument[] Except(Argument[] all, params Argument[] excluded) => all.Where(option => !excluded.Contains(option)).ToArray();
}
