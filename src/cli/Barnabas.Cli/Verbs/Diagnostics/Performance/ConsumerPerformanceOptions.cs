using System.Text.RegularExpressions;
using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Verbs.Diagnostics.Performance;

/// <summary>The options of kafka-consumer-perf-test.</summary>
internal sealed class ConsumerPerformanceOptions : ConsumerPerformanceOptionsBase
{
    private readonly Argument _bootstrapServer;
    private readonly Argument _topic;
    private readonly Argument _include;
    private readonly Argument _group;
    private readonly Argument _fetchSize;
    private readonly Argument _commandProperty;
    private readonly Argument _fromLatest;

    public ConsumerPerformanceOptions()
        : base("Measures how fast records are read.")
    {
        var parser = Parser;
        _bootstrapServer = parser.Value("--bootstrap-server", "REQUIRED: The servers to connect to.", metavar: "HOST:PORT");
        _topic = parser.Value("--topic", "The topic to read.");
        _include = parser.Value("--include", "A regular expression of the topics to read.", metavar: "REGEX");
        _group = parser.Value("--group", "The consumer group. The default is a new one.");
        _fetchSize = parser.Value("--fetch-size", "The maximum bytes to fetch per partition in one request.", defaultValue: "1048576", metavar: "N");
        _commandProperty = parser.Value("--command-property", "A consumer property, as key=value.", metavar: "KEY=VALUE");
        _fromLatest = parser.Flag("--from-latest", "Start at the latest offset if the group has no committed offset.");
    }

    public string? Topic(ArgumentSet options) => options.ValueOf(_topic);

    public Regex Pattern(ArgumentSet options) => options.TopicPatternOf(_include);

    /// <summary>Rejects missing or conflicting options, and warns about deprecated ones.</summary>
    public void Check(ArgumentSet options, TextWriter output)
    {
        options.Require(_bootstrapServer);
        RequireRecordCount(options);
        options.RequireOne(_topic, _include);
        CheckCommon(options, output);
    }

    public Dictionary<string, string> ConsumerProperties(ArgumentSet options)
    {
        var group = options.ValueOf(_group) ?? $"perf-consumer-{Random.Shared.Next()}";
        var properties = CommonProperties(options, _commandProperty, _bootstrapServer, group);
        properties["max.partition.fetch.bytes"] = options.Required(_fetchSize);
        properties["auto.offset.reset"] = options.Has(_fromLatest) ? "latest" : "earliest";
        properties.TryAdd("isolation.level", "read_uncommitted");
        properties.TryAdd("client.id", "perf-consumer-client");
        return properties;
    }
}
