using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Configuration.Dates;

namespace Barnabas.Cli.Verbs.Diagnostics.Performance;

/// <summary>The options shared by kafka-consumer-perf-test and kafka-share-consumer-perf-test.</summary>
internal abstract class ConsumerPerformanceOptionsBase
{
    private readonly Argument _socketBuffer;
    private readonly Argument _consumerConfig;
    private readonly Argument _commandConfig;
    private readonly Argument _printMetrics;
    private readonly Argument _detailed;
    private readonly Argument _timeout;
    private readonly Argument _messages;
    private readonly Argument _records;
    private readonly Argument _interval;
    private readonly Argument _dateFormat;
    private readonly Argument _hideHeader;

    protected ConsumerPerformanceOptionsBase(string summary)
    {
        Parser = new ArgumentParser(summary);
        _socketBuffer = Parser.Value("--socket-buffer-size", "Size of the socket's buffer.", defaultValue: "2097152", metavar: "N");
        _consumerConfig = Parser.Value("--consumer.config", "(DEPRECATED) The former name of --command-config.", metavar: "FILE");
        _commandConfig = Parser.Value("--command-config", "A consumer properties file.", metavar: "FILE");
        _printMetrics = Parser.Flag("--print-metrics", "Print metrics at the end.");
        _detailed = Parser.Flag("--show-detailed-stats", "Print a line for each reporting interval.");
        _timeout = Parser.OptionalValue("--timeout", "Exit if no record arrives within this time.", defaultValue: "10000", metavar: "MS");
        _messages = Parser.Value("--messages", "(DEPRECATED) The former name of --num-records.", metavar: "N");
        _records = Parser.Value("--num-records", "REQUIRED: How many records to read.", metavar: "N");
        _interval = Parser.Value("--reporting-interval", "Milliseconds between progress reports.", defaultValue: "5000", metavar: "MS");
        _dateFormat = Parser.Value("--date-format", "The timestamp format, as a java.text.SimpleDateFormat pattern.", defaultValue: "yyyy-MM-dd HH:mm:ss:SSS");
        _hideHeader = Parser.Flag("--hide-header", "Print no header.");
    }

    public ArgumentParser Parser { get; }

    public bool PrintsMetrics(ArgumentSet options) => options.Has(_printMetrics);

    public bool IsDetailed(ArgumentSet options) => options.Has(_detailed);

    public bool HidesHeader(ArgumentSet options) => options.Has(_hideHeader);

    public JavaDateFormat DateFormat(ArgumentSet options, TimeProvider time)
    {
        try
        {
            return new JavaDateFormat(options.Required(_dateFormat), time.LocalTimeZone, time);
        }
        catch (FormatException error)
        {
            throw new VerbException($"--date-format {options.Required(_dateFormat)}: {error.Message}", error);
        }
    }

    public long Records(ArgumentSet options) => options.LongOf(options.Has(_records) ? _records : _messages);

    public TimeSpan Timeout(ArgumentSet options) => options.MillisecondsOf(_timeout);

    public TimeSpan Interval(ArgumentSet options) =>
        options.LongOf(_interval) is > 0 and var ms ? TimeSpan.FromMilliseconds(ms) : throw new VerbException("Reporting interval must be greater than 0.");

    public string TimeoutWarning(ArgumentSet options) =>
        $"WARNING: Exiting before consuming the expected number of records: timeout ({Timeout(options).TotalMilliseconds:0} ms) exceeded. "
        + "You can use the --timeout option to increase the timeout.";

    protected void RequireRecordCount(ArgumentSet options) => options.RequireOne(_messages, _records);

    /// <summary>Rejects conflicting options and invalid numbers, and warns about deprecated options.</summary>
    protected void CheckCommon(ArgumentSet options, TextWriter output)
    {
        options.Forbid(_consumerConfig, _commandConfig);
        if (options.Has(_messages))
            output.WriteLine("Warning: --messages is deprecated. Use --num-records instead.");
        if (options.Has(_consumerConfig))
            output.WriteLine("Warning: --consumer.config is deprecated. Use --command-config instead.");
        _ = (Records(options), Timeout(options), Interval(options));
    }

    protected Dictionary<string, string> CommonProperties(ArgumentSet options, Argument commandProperty, Argument bootstrapServer, string group)
    {
        var properties = ToolClients.LoadClientProperties(options.ValueOf(options.Has(_consumerConfig) ? _consumerConfig : _commandConfig));
        ToolClients.AddKeyValues(properties, options.ValuesOf(commandProperty));
        properties["bootstrap.servers"] = options.Required(bootstrapServer);
        properties["group.id"] = group;
        // Kafka's default would disable the OS's automatic buffer sizing.
        if (options.Has(_socketBuffer))
            properties["receive.buffer.bytes"] = options.Required(_socketBuffer);
        properties["check.crcs"] = "false";
        return properties;
    }
}
