using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Verbs.Diagnostics.Performance;

/// <summary>The options of kafka-share-consumer-perf-test.</summary>
internal sealed class ShareConsumerPerformanceOptions : ConsumerPerformanceOptionsBase
{
    private readonly Argument _bootstrapServer;
    private readonly Argument _topic;
    private readonly Argument _group;
    private readonly Argument _fetchSize;
    private readonly Argument _commandProperty;
    private readonly Argument _consumerStats;
    private readonly Argument _threads;

    public ShareConsumerPerformanceOptions()
        : base("This tool is used to verify the share consumer performance.")
    {
        var parser = Parser;
        _bootstrapServer = parser.Value("--bootstrap-server", "REQUIRED. The servers to connect to.", metavar: "HOST:PORT");
        _topic = parser.Value("--topic", "REQUIRED: The topic to read.");
        _group = parser.Value("--group", "The share group.", defaultValue: "perf-share-consumer");
        _fetchSize = parser.Value("--fetch-size", "The maximum bytes to fetch in one request.", defaultValue: "1048576", metavar: "N");
        _commandProperty = parser.Value("--command-property", "A consumer property, as key=value. Overrides the properties file.", metavar: "KEY=VALUE");
        _consumerStats = parser.Flag("--show-consumer-stats", "Print a line for each consumer at the end.");
        _threads = parser.Value("--threads", "How many consumers share the load.", defaultValue: "1", metavar: "N");
    }

    public bool PrintsConsumers(ArgumentSet options) => options.Has(_consumerStats);

    public string Topic(ArgumentSet options) => options.Required(_topic);

    public int Threads(ArgumentSet options) => options.IntOf(_threads);

    /// <summary>Rejects missing or conflicting options, and warns about deprecated ones.</summary>
    public void Check(ArgumentSet options, TextWriter output)
    {
        options.Require(_topic, _bootstrapServer);
        RequireRecordCount(options);
        CheckCommon(options, output);
        _ = Threads(options);
    }

    /// <summary>Builds each consumer's properties. With multiple consumers, client ids get a numeric suffix.</summary>
    public IReadOnlyList<Dictionary<string, string>> ConsumerProperties(ArgumentSet options)
    {
        var properties = CommonProperties(options, _commandProperty, _bootstrapServer, options.Required(_group));
        properties["fetch.max.bytes"] = options.Required(_fetchSize);
        properties.TryAdd("client.id", "perf-share-consumer-client");
        var count = Threads(options);
        return count == 1
            ? [properties]
            :
            [
                .. Enumerable
                    .Range(1, Math.Max(0, count))
                    .Select(number => new Dictionary<string, string>(properties, StringComparer.Ordinal)
                    {
                        ["client.id"] = $"{properties["client.id"]}-{number}",
                    }),
            ];
    }
}
