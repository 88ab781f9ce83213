using System.Globalization;
using Barnabas.Testing.Tests.Proof.Operations;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>The infrastructure faults of a seed. Seeds with fewer faults check stricter invariants.</summary>
internal enum FaultLevel
{
    /// <summary>Only plugins misbehave.</summary>
    None,

    /// <summary>Workers are also killed and restarted.</summary>
    Restarts,

    /// <summary>Workers are also paused and isolated, and brokers are killed and paused.</summary>
    All,
}

/// <summary>The broker and worker settings that a seed chooses.</summary>
internal sealed class ConnectSettings
{
    internal const string ConfigTopic = "connect-configs";
    private const string Assignors = "org.apache.kafka.clients.consumer.";

    private static readonly Setting[] Varied =
    [
        new("connect.protocol", "eager", "compatible", "sessioned", "sessioned"),
        new("exactly.once.source.support", "disabled", "disabled", "preparing", "enabled", "enabled", "enabled"),
        new("session.timeout.ms", "3000", "6000"),
        new("heartbeat.interval.ms", "500", "1000"),
        new("rebalance.timeout.ms", "10000", "60000"),
        new("scheduled.rebalance.max.delay.ms", "0", "1000", "5000"),
        new("worker.sync.timeout.ms", "1000", "3000"),
        new("task.shutdown.graceful.timeout.ms", "500", "1000", "2000"),
        new("offset.flush.interval.ms", "700", "2000"),
        new("offset.flush.timeout.ms", "400", "5000"),
        new("inter.worker.key.ttl.ms", "3000", "3600000"),
        new("request.timeout.ms", "4000", "30000"),
        new("offset.storage.partitions", "1", "2"),
        new("status.storage.partitions", "1", "2"),
        new("consumer.partition.assignment.strategy", Assignors + "RangeAssignor", Assignors + "CooperativeStickyAssignor"),
        new("consumer.max.poll.interval.ms", "5000", "300000"),
    ];

    private readonly Dictionary<string, string> _chosen;

    internal ConnectSettings(Random random)
    {
        Brokers = random.OneIn(16) ? 3 : 1;
        Faults = random.Pick(FaultLevel.None, FaultLevel.Restarts, FaultLevel.All, FaultLevel.All);
        Compacts = random.OneIn(4);
        _chosen = Varied.ToDictionary(setting => setting.Name, setting => random.Pick(setting.Values));
    }

    internal int Brokers { get; }

    internal FaultLevel Faults { get; }

    /// <summary>Whether the three internal topics are compacted during the run.</summary>
    internal bool Compacts { get; }

    internal bool IsExactlyOnce => _chosen["exactly.once.source.support"] == "enabled";

    internal bool HasTransactions => _chosen["exactly.once.source.support"] != "disabled";

    internal TimeSpan GracefulTimeout => Duration("task.shutdown.graceful.timeout.ms");

    internal TimeSpan SessionTimeout => Duration("session.timeout.ms");

    internal Dictionary<string, string> BrokerProperties() =>
        new(Trial.ShortTimeouts)
        {
            ["auto.create.topics.enable"] = "false",
            ["offsets.topic.num.partitions"] = "1",
            ["transaction.state.log.num.partitions"] = "1",
            ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "2000",
            ["metadata.max.idle.interval.ms"] = "0",
            ["broker.heartbeat.interval.ms"] = Brokers == 1 ? "3000" : "500",
            ["broker.session.timeout.ms"] = Brokers == 1 ? "9000" : "2000",
            ["log.initial.task.delay.ms"] = "0",
            ["log.cleaner.backoff.ms"] = Compacts ? "1500" : "600000",
            ["log.cleaner.dedupe.buffer.size"] = "2097152",
            ["log.cleaner.io.buffer.size"] = "32768",
        };

    internal Dictionary<string, string> WorkerProperties(string host, IEnumerable<string> bootstrapServers)
    {
        var properties = new Dictionary<string, string>(_chosen)
        {
            ["bootstrap.servers"] = string.Join(',', bootstrapServers),
            ["listeners"] = $"http://{host}:{SimulatedWorker.Port}",
            ["group.id"] = "workers",
            ["key.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            ["config.storage.topic"] = ConfigTopic,
            ["offset.storage.topic"] = "connect-offsets",
            ["status.storage.topic"] = "connect-status",
            ["worker.unsync.backoff.ms"] = "5000",
            ["transaction.timeout.ms"] = "10000",
            ["producer.transaction.timeout.ms"] = "10000",
            ["consumer.session.timeout.ms"] = "3000",
            ["consumer.heartbeat.interval.ms"] = "1000",

            // Idle fetches would be most of a seed's work.
            ["fetch.max.wait.ms"] = "3000",
            ["consumer.fetch.max.wait.ms"] = "2000",
        };
        foreach (var store in (string[])["config", "offset", "status"])
        {
            properties[$"{store}.storage.replication.factor"] = "-1";
            if (!Compacts)
                continue;
            properties[$"{store}.storage.segment.ms"] = store == "config" ? "100" : "2000";
            properties[$"{store}.storage.min.cleanable.dirty.ratio"] = "0";
        }
        return properties;
    }

    public override string ToString() =>
        $"{Brokers} brokers, faults: {Faults}, compaction: {Compacts}, {string.Join(", ", _chosen.Select(pair => $"{pair.Key}={pair.Value}"))}";

    private TimeSpan Duration(string key) => TimeSpan.FromMilliseconds(int.Parse(_chosen[key], CultureInfo.InvariantCulture));
}
