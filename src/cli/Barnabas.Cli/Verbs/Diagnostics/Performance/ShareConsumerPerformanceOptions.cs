using Barnabas.Cli.Framework.Options;

namespace Barnabas.Cli.Verbs.Diagnostics.Performance;

/// <summary>The options of kafka-share-consumer-perf-test.</summary>
internal sealed class ShareConsumerPerformanceOptions : ConsumerPerformanceOptionsBase
{
    private readonly OptionSpec _bootstrapServer;
    private readonly OptionSpec _topic;
    private readonly OptionSpec _group;
    private readonly OptionSpec _fetchSize;
    private readonly OptionSpec _commandProperty;
    private readonly OptionSpec _consumerStats;
    private readonly OptionSpec _threads;

    public ShareConsumerPerformanceOptions()
        : base("This tool is used to verify the share consumer performance.")
    {
        var parser = Parser;
        _bootstrapServer = parser.Value("bootstrap-server", "String: server to connect to", "REQUIRED. The servers to connect to.");
        _topic = parser.Value("topic", "String: topic", "REQUIRED: The topic to read.");
        _group = parser.Value("group", "String: gid", "The share group.", "perf-share-consumer");
        _fetchSize = parser.Value("fetch-size", "Integer: size", "The maximum bytes to fetch in one request.", "1048576");
        _commandProperty = parser.Value("command-property", "String: prop1=val1", "A consumer property, as key=value. Overrides the properties file.");
        _consumerStats = parser.Flag("show-consumer-stats", "Print a line for each consumer at the end.");
        _threads = parser.Value("threads", "Integer: count", "How many consumers share the load.", "1");
    }

    public bool PrintsConsumers(OptionSet options) => options.Has(_consumerStats);

    public string Topic(OptionSet options) => options.Required(_topic);

    public int Threads(OptionSet options) => options.IntOf(_threads);

    /// <summary>Rejects missing or conflicting options, and warns about deprecated ones.</summary>
    public void Check(OptionSet options, TextWriter output)
    {
        options.Require(_topic, _bootstrapServer);
        RequireRecordCount(options);
        CheckCommon(options, output);
        _ = Threads(options);
    }

    /// <summary>Builds each consumer's properties. With multiple consumers, client ids get a numeric suffix.</summary>
    public IReadOnlyList<Dictionary<string, string>> ConsumerProperties(OptionSet options)
    {
        var properties = CommonProperties(options, _commandProperty, _bootstrapServer, _group);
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
