using System.Diagnostics.CodeAnalysis;
using Barnabas.Cli.Verbs;
using Barnabas.Cli.Verbs.Admin;
using Barnabas.Cli.Verbs.Admin.Acls;
using Barnabas.Cli.Verbs.Admin.Apply;
using Barnabas.Cli.Verbs.Admin.Cluster;
using Barnabas.Cli.Verbs.Admin.Configs;
using Barnabas.Cli.Verbs.Admin.ConsumerGroups;
using Barnabas.Cli.Verbs.Admin.Features;
using Barnabas.Cli.Verbs.Admin.Groups;
using Barnabas.Cli.Verbs.Admin.Maintenance;
using Barnabas.Cli.Verbs.Admin.Offsets;
using Barnabas.Cli.Verbs.Admin.Quorum;
using Barnabas.Cli.Verbs.Admin.Replication;
using Barnabas.Cli.Verbs.Admin.ShareGroups;
using Barnabas.Cli.Verbs.Admin.StreamsGroups;
using Barnabas.Cli.Verbs.Admin.StreamsReset;
using Barnabas.Cli.Verbs.Admin.TieredStorage;
using Barnabas.Cli.Verbs.Admin.Topics;
using Barnabas.Cli.Verbs.Admin.Transactions;
using Barnabas.Cli.Verbs.Clients.ConsoleConsumer;
using Barnabas.Cli.Verbs.Clients.ConsoleProducer;
using Barnabas.Cli.Verbs.Clients.ConsoleShareConsumer;
using Barnabas.Cli.Verbs.Clients.DeadLetters;
using Barnabas.Cli.Verbs.Clients.Fms;
using Barnabas.Cli.Verbs.Clients.Query;
using Barnabas.Cli.Verbs.Clients.SchemaTools;
using Barnabas.Cli.Verbs.Clients.Verifiable;
using Barnabas.Cli.Verbs.Diagnostics;
using Barnabas.Cli.Verbs.Diagnostics.DumpLog;
using Barnabas.Cli.Verbs.Diagnostics.Explain;
using Barnabas.Cli.Verbs.Diagnostics.MetadataShell;
using Barnabas.Cli.Verbs.Diagnostics.Performance;
using Barnabas.Cli.Verbs.Diagnostics.ReplicaVerification;
using Barnabas.Cli.Verbs.Diagnostics.Trogdor;
using Barnabas.Cli.Verbs.Diagnostics.ZooKeeperShell;
using Barnabas.Cli.Verbs.Mirror.Dedicated;
using Barnabas.Cli.Verbs.Mirror.Legacy;
using Barnabas.Cli.Verbs.Mirror.Migration;
using Barnabas.Cli.Verbs.Mirror.Recovery;
using Barnabas.Cli.Verbs.Server;
using Barnabas.Cli.Verbs.Server.Connect;
using Barnabas.Cli.Verbs.Server.Proxy;
using Barnabas.Cli.Verbs.Server.Registry;
using Barnabas.Cli.Verbs.Server.Storage;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Configuration;

namespace Barnabas.Cli;

/// <summary>The registry of CLI commands.</summary>
internal static class VerbCatalog
{
    /// <summary>All commands, in help order.</summary>
    public static IReadOnlyList<VerbEntry> Entries { get; } =
    [
        new("start", null, "runs a node on this machine without any configuration", () => new StartVerb()),
        new("stop", null, "stops this installation's nodes: all, or by name (s3)", () => new StopVerb()),
        new("server-start", "kafka-server-start", "runs a node from a configuration file", () => new ServerStartVerb()),
        new("console", null, "runs the web console for a cluster", () => new ConsoleVerb(), "")
        {
            SpecifiesBrokers = arguments => arguments.Any(argument => argument.Split('=')[0] == "--clusters"),
            IsClientTool = false,
        },
        new(
            "topics",
            "kafka-topics",
            "creates, lists, describes, alters and deletes topics",
            () => new TopicsVerb(),
            "topic",
            Extras: [new("set-replication", null, "Change the replication factor of topics.", () => new SetReplicationVerb())]
        ),
        new("console-consumer", "kafka-console-consumer", "prints the records of topics", () => new ConsoleConsumerVerb(), ""),
        new(
            "console-share-consumer",
            "kafka-console-share-consumer",
            "consumes and prints records as a share group member",
            () => new ConsoleShareConsumerVerb(),
            ""
        ),
        new("console-producer", "kafka-console-producer", "sends each line of the standard input as a record", () => new ConsoleProducerVerb(), ""),
        new("avro-console-consumer", "kafka-avro-console-consumer", "prints Avro records as JSON", () => new ConsoleConsumerVerb(SchemaTool.Avro), ""),
        new("avro-console-producer", "kafka-avro-console-producer", "sends lines of JSON as Avro records", () => new ConsoleProducerVerb(SchemaTool.Avro), ""),
        new(
            "protobuf-console-consumer",
            "kafka-protobuf-console-consumer",
            "prints Protobuf records as JSON",
            () => new ConsoleConsumerVerb(SchemaTool.Protobuf),
            ""
        ),
        new(
            "protobuf-console-producer",
            "kafka-protobuf-console-producer",
            "sends lines of JSON as Protobuf records",
            () => new ConsoleProducerVerb(SchemaTool.Protobuf),
            ""
        ),
        new(
            "json-schema-console-consumer",
            "kafka-json-schema-console-consumer",
            "prints JSON Schema records as JSON",
            () => new ConsoleConsumerVerb(SchemaTool.Json),
            ""
        ),
        new(
            "json-schema-console-producer",
            "kafka-json-schema-console-producer",
            "sends lines of JSON as JSON Schema records",
            () => new ConsoleProducerVerb(SchemaTool.Json),
            ""
        ),
        new(
            "consumer-groups",
            "kafka-consumer-groups",
            "lists, describes and deletes consumer groups, and sets their offsets",
            () => new ConsumerGroupsVerb(),
            "group"
        ),
        new(
            "explain",
            null,
            "explains why records do not arrive",
            () => new ExplainVerb(),
            Commands: ["group", "topic", "connector"],
            BrokerPrecedesSubcommand: false
        ),
        new("apply", null, "makes the cluster match a directory of YAML and connector files", () => new ApplyVerb(), BrokerPrecedesSubcommand: true),
        new("export", null, "writes the cluster's resources as a directory for apply", () => new ExportVerb(), BrokerPrecedesSubcommand: true),
        new("configs", "kafka-configs", "shows and changes configurations", () => new ConfigsVerb(), ""),
        new("acls", "kafka-acls", "adds, removes and lists ACLs", () => new AclsVerb(), "topic"),
        new("delegation-tokens", "kafka-delegation-tokens", "creates, renews, expires and describes delegation tokens", () => new DelegationTokensVerb(), ""),
        new("get-offsets", "kafka-get-offsets", "shows offsets of partitions", () => new GetOffsetsVerb(), ""),
        new("delete-records", "kafka-delete-records", "deletes records up to given offsets", () => new DeleteRecordsVerb(), ""),
        new("query", null, "runs SQL on topics", () => new QueryVerb(), BrokerPrecedesSubcommand: true),
        new("dead-letters", null, "lists and replays the records of a dead letter topic", () => new DeadLettersVerb(), BrokerPrecedesSubcommand: false),
        new("groups", "kafka-groups", "lists groups of all types", () => new GroupsVerb(), ""),
        new("share-groups", "kafka-share-groups", "lists, describes and deletes share groups, and sets their offsets", () => new ShareGroupsVerb(), ""),
        new("streams-groups", "kafka-streams-groups", "lists, describes and deletes streams groups, and sets their offsets", () => new StreamsGroupsVerb(), ""),
        new("log-dirs", "kafka-log-dirs", "shows log directory usage", () => new LogDirsVerb(), ""),
        new(
            "tiered-storage",
            null,
            "lists, restores and prunes the topics in a cluster's bucket",
            () => new TieredStorageVerb(),
            BrokerPrecedesSubcommand: false,
            SpecifiesBrokers: arguments => arguments is not ["restore" or "prune", ..]
        ),
        new(
            "producer-perf-test",
            "kafka-producer-perf-test",
            "measures producer throughput",
            () => new ProducerPerformanceVerb(),
            BrokerPrecedesSubcommand: false,
            SpecifiesBrokers: arguments =>
                arguments.Any(argument =>
                    argument is "--producer.config" or "--command-config" || argument.StartsWith("bootstrap.servers=", StringComparison.Ordinal)
                )
        ),
        new("consumer-perf-test", "kafka-consumer-perf-test", "measures consumer throughput", () => new ConsumerPerformanceVerb(), ""),
        new("share-consumer-perf-test", "kafka-share-consumer-perf-test", "measures share consumer throughput", () => new ShareConsumerPerformanceVerb(), ""),
        new(
            "e2e-latency",
            "kafka-e2e-latency",
            "measures end-to-end latency",
            () => new EndToEndLatencyVerb(),
            BrokerPrecedesSubcommand: false,
            // The legacy positional syntax starts with the broker address.
            SpecifiesBrokers: arguments => !arguments[0].StartsWith('-')
        ),
        new(
            "verifiable-producer",
            "kafka-verifiable-producer",
            "produces increasing integers and reports acknowledgements as JSON",
            () => new VerifiableProducerVerb(),
            ""
        ),
        new(
            "verifiable-consumer",
            "kafka-verifiable-consumer",
            "consumes records and reports progress and commits as JSON",
            () => new VerifiableConsumerVerb(),
            ""
        ),
        new(
            "verifiable-share-consumer",
            "kafka-verifiable-share-consumer",
            "consumes from a share group and reports progress and acknowledgements as JSON",
            () => new VerifiableShareConsumerVerb(),
            ""
        ),
        new("trogdor", "trogdor", "runs workloads and injects faults on a set of machines", () => new TrogdorVerb()),
        new("dump-log", "kafka-dump-log", "prints the contents of log, index and snapshot files", () => new DumpLogVerb()),
        new(
            "cluster",
            "kafka-cluster",
            "checks health, rebalances, removes nodes, and shows the cluster id and endpoints",
            () => new ClusterVerb(),
            BrokerPrecedesSubcommand: false,
            Extras:
            [
                new("health", null, "List problems, or check that a node can stop.", () => new HealthVerb()),
                new("rebalance", null, "Spread replicas, bytes and leaders evenly.", () => new RebalanceVerb()),
                new("decommission", null, "Move a node's replicas and remove the node.", () => new DecommissionVerb()),
            ]
        ),
        new("broker-api-versions", "kafka-broker-api-versions", "shows the API versions that brokers support", () => new BrokerApiVersionsVerb(), ""),
        new("features", "kafka-features", "shows and changes feature levels", () => new FeaturesVerb(), BrokerPrecedesSubcommand: true),
        new(
            "transactions",
            "kafka-transactions",
            "shows transactions, and finds and aborts hanging ones",
            () => new TransactionsVerb(),
            BrokerPrecedesSubcommand: true
        ),
        new("metadata-quorum", "kafka-metadata-quorum", "shows the metadata quorum", () => new MetadataQuorumVerb(), BrokerPrecedesSubcommand: true),
        new("metadata-shell", "kafka-metadata-shell", "inspects metadata snapshots and the metadata log", () => new MetadataShellVerb()),
        new(
            "storage",
            "kafka-storage",
            "formats and inspects log directories",
            () => new StorageVerb(),
            Extras: [new("rebuild-quorum", null, "Make a surviving controller the only voter.", () => new RebuildQuorumVerb())]
        ),
        new("server-stop", "kafka-server-stop", "stops this installation's nodes", () => new ServerStopVerb()),
        new("zookeeper-server-start", "zookeeper-server-start", "runs a controller in place of ZooKeeper", () => new ZooKeeperVerb(isStart: true)),
        new("zookeeper-server-stop", "zookeeper-server-stop", "stops the controller started by zookeeper-server-start", () =>
            new ZooKeeperVerb(isStart: false)
        ),
        new("zookeeper-shell", "zookeeper-shell", "shows brokers and topics as read-only ZooKeeper paths", () => new ZooKeeperShellVerb()),
        new("schema-registry-start", "schema-registry-start", "runs a schema registry from a configuration file", () => new SchemaRegistryStartVerb()),
        new("schema-registry-stop", "schema-registry-stop", "stops this installation's schema registries", () => new SchemaRegistryStopVerb()),
        new("schema-registry-password", null, "hashes a password for a schema registry's users file", () => new SchemaRegistryPasswordVerb()),
        new("rest-start", "kafka-rest-start", "runs a REST Proxy, which accepts records over HTTP", () => new RestProxyStartVerb()),
        new("rest-stop", "kafka-rest-stop", "stops this installation's REST Proxies", () => new RestProxyStopVerb()),
        new("connect-standalone", "connect-standalone", "runs a standalone Connect worker from configuration files", () => new ConnectStandaloneVerb()),
        new("connect-distributed", "connect-distributed", "runs a distributed Connect worker, managed through its REST API", () =>
            new ConnectDistributedVerb()
        ),
        new("connect-plugin-path", "connect-plugin-path", "lists the Connect plugins in plugin directories", () => new ConnectPluginPathVerb()),
        new(
            "mirror",
            null,
            "copies topics and groups to another cluster; fails a flow over and back",
            () => new MirrorVerb(),
            Commands: [.. RecoveryVerb.Commands.Keys]
        ),
        new("connect-mirror-maker", "connect-mirror-maker", "runs MirrorMaker 2 from an mm2.properties file", () => new ConnectMirrorMakerVerb()),
        new("mirror-maker", "kafka-mirror-maker", "copies topics between clusters with the legacy MirrorMaker's options", () => new LegacyMirrorVerb()),
        new("client-metrics", "kafka-client-metrics", "manages client metrics subscriptions", () => new ClientMetricsVerb(), ""),
        new("jmx", "kafka-jmx", "prints a node's metrics periodically", () => new JmxVerb()),
        new("leader-election", "kafka-leader-election", "elects leaders of partitions", () => new LeaderElectionVerb(preferredOnly: false), ""),
        new(
            "preferred-replica-election",
            "kafka-preferred-replica-election",
            "elects the preferred replicas",
            () => new LeaderElectionVerb(preferredOnly: true),
            ""
        ),
        new("replica-verification", "kafka-replica-verification", "compares the replicas of partitions", () => new ReplicaVerificationVerb())
        {
            IsClientTool = true,
        },
        new("reassign-partitions", "kafka-reassign-partitions", "moves replicas between brokers and log directories", () => new ReassignPartitionsVerb(), ""),
        new("streams-application-reset", "kafka-streams-application-reset", "resets a Streams application to reprocess its input", () => new StreamsResetVerb())
        {
            IsClientTool = true,
        },
        new("demo", null, "runs a complete demo system: fms (factory monitoring)", () => new DemoVerb(), Commands: ["fms"]),
        new("fms", null, "runs the factory monitoring components, failure drill and benchmarks", () => new FmsVerb(), Commands: FmsVerb.Names),
        new("completion", null, "prints completion for bash, zsh or fish", () => new CompletionVerb()),
        new("run-class", "kafka-run-class", "runs the command that corresponds to an Apache Kafka class", () => new RunClassVerb()),
    ];

    /// <summary>Finds a command by its name or launcher script name.</summary>
    public static bool TryFind(string name, [MaybeNullWhen(false)] out VerbEntry entry)
    {
        foreach (var candidate in Entries)
            if (candidate.Name == name || candidate.Script == name)
            {
                entry = candidate;
                return true;
            }

        entry = null;
        return false;
    }

    /// <summary>Returns the closest match for an unknown command name, or null.</summary>
    public static string? Nearest(string name) => UnknownKeys.Nearest(name, Entries.Select(entry => entry.Name));
}
