using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Operations.Probing;
using Barnabas.Protocol.Acls;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Diagnostics;
using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Topics;

namespace Barnabas.WebConsole.Sessions;

/// <summary>The Kafka clients and cluster views of one Kafka identity, shared by all requests of its session. Thread-safe.</summary>
internal sealed class SessionClients : IAsyncDisposable
{
    private const int TimeoutMs = 10_000;

    // The default of socket.request.max.bytes, so that the topic's limit decides whether a record can be resent.
    private const string MaxRequestBytes = "104857600";

    // The properties may be an application's file. With these, browsing would commit the offsets of its group, and producing would need its transactions.
    public static readonly string[] ApplicationKeys =
    [
        "group.id",
        "group.instance.id",
        "group.protocol",
        "group.remote.assignor",
        "enable.auto.commit",
        "transactional.id",
        "transaction.two.phase.commit.enable",
        "acks",
    ];

    private readonly AdminClient _admin;

    /// <param name="user">The signed-in user, or null for the console's own identity.</param>
    /// <param name="properties">The Kafka client properties.</param>
    /// <param name="environment">The transport, clock and logging.</param>
    /// <exception cref="Configuration.ConfigException">A property is invalid.</exception>
    public SessionClients(string? user, IReadOnlyDictionary<string, string> properties, ClientEnvironment environment)
    {
        (User, Time) = (user, environment.Time);
        var quick = properties.ExceptBy(ApplicationKeys, property => property.Key).ToDictionary();
        // Use short timeouts, so that a user does not wait a minute to learn that the cluster is unreachable.
        var request = ReadTimeout(quick, "request.timeout.ms") ?? Math.Min(TimeoutMs, ReadTimeout(quick, "default.api.timeout.ms") ?? TimeoutMs);
        var total = Math.Max(TimeoutMs, request).ToString(CultureInfo.InvariantCulture);
        quick.TryAdd("request.timeout.ms", request.ToString(CultureInfo.InvariantCulture));
        quick.TryAdd("default.api.timeout.ms", total);
        var options = AdminClientOptions.Parse(quick);
        (_admin, LoginName) = (new AdminClient(options, environment), user ?? options.Sasl.Username);
        Flow = new FlowMonitor(_admin);
        Diagnoses = new DiagnosisCache(environment.Time);
        var reading = new Dictionary<string, string>(quick)
        {
            // Viewing a page must not auto-create a topic.
            ["allow.auto.create.topics"] = "false",
            // Retention may delete the start of a range while it is read.
            ["auto.offset.reset"] = "earliest",
            // A prefetch at the end of the log delays the next seek.
            ["fetch.max.wait.ms"] = "50",
        };
        reading.TryAdd("isolation.level", "read_uncommitted");
        var consumer = ConsumerOptions.Parse(reading);
        Search = new RecordSearch(_admin, consumer, environment);
        MirrorReports = new MirrorReportCache(consumer, environment);
        Classifier = new TopicClassifier(new TopicProbe(_admin, consumer, environment), environment.Time);
        Watch = new ClusterMonitor(_admin, new AdminClient(options, environment), Classifier, environment.Time);
        Writer = new RecordWriter(
            ProducerOptions.Parse(
                new Dictionary<string, string>(quick)
                {
                    ["linger.ms"] = "0",
                    ["max.request.size"] = quick.GetValueOrDefault("max.request.size", MaxRequestBytes),
                    ["buffer.memory"] = quick.GetValueOrDefault("buffer.memory", MaxRequestBytes),
                    ["delivery.timeout.ms"] = total,
                    ["max.block.ms"] = total,
                }
            ),
            environment
        );
    }

    public string? User { get; }

    /// <summary>The SASL user that the clients authenticate as, or null if there is none.</summary>
    public string? LoginName { get; }

    public Downloads Downloads { get; } = new();

    public TimeProvider Time { get; }

    public AdminClient Admin => _admin;

    public ClusterMonitor Watch { get; }

    public TopicClassifier Classifier { get; }

    public FlowMonitor Flow { get; }

    public DiagnosisCache Diagnoses { get; }

    public MirrorReportCache MirrorReports { get; }

    public RecordSearch Search { get; }

    public RecordWriter Writer { get; }

    /// <summary>
    /// Whether the user may perform an operation on the cluster. If the brokers do not report the authorized operations, a signed-in user is denied.
    /// </summary>
    /// <param name="cluster">A description that this user requested with the authorized operations.</param>
    /// <param name="operation">The operation.</param>
    public bool IsAllowed(ClusterDescription cluster, AclOperation operation) =>
        cluster.AuthorizedOperations == int.MinValue ? User is null : (cluster.AuthorizedOperations & AclOperations.Bit(operation)) != 0;

    public async ValueTask DisposeAsync()
    {
        await Diagnoses.DisposeAsync();
        await MirrorReports.DisposeAsync();
        await Watch.DisposeAsync();
        await _admin.DisposeAsync();
    }

    // The clients report a value that is not a number.
    private static int? ReadTimeout(Dictionary<string, string> properties, string name) =>
        int.TryParse(properties.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var milliseconds) ? milliseconds : null;
}
