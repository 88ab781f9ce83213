using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Clients.SchemaTools;
using Barnabas.Operations.Probing;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer;

/// <summary>The options of kafka-console-consumer.</summary>
internal sealed class ConsoleConsumerOptions : ConsoleConsumerOptionsBase
{
    /// <summary>The <see cref="Offset"/> value for the earliest offset.</summary>
    public const long Earliest = -2;

    /// <summary>The <see cref="Offset"/> value for the latest offset.</summary>
    public const long Latest = -1;

    private readonly Argument _offset;
    private readonly Argument _fromBeginning;
    private readonly Argument _isolation;

    public ConsoleConsumerOptions(SchemaTool? tool)
        : base(tool is null ? "Prints the records of topics." : $"Prints the {tool.Title} records of topics as JSON.")
    {
        var parser = Parser;
        Topic = parser.Value("--topic", "The topic to read.");
        Include = parser.Value("--include", "A regular expression of the topics to read.", metavar: "REGEX");
        Partition = parser.Value("--partition", "The partition to read. Starts at the end unless --offset is specified.", metavar: "N");
        _offset = parser.Value("--offset", "The offset to begin at: a number, earliest or latest.", defaultValue: "latest");
        ConsumerProperty = parser.Value("--consumer-property", "The older name of --command-property.", metavar: "KEY=VALUE");
        ConsumerConfig = parser.Value("--consumer.config", "The older name of --command-config.", metavar: "FILE");
        Formatter = parser.Value(
            "--formatter",
            "The record formatter: DefaultMessageFormatter, LoggingMessageFormatter, NoOpMessageFormatter, OffsetsMessageFormatter, "
                + "GroupMetadataMessageFormatter or TransactionLogMessageFormatter.",
            defaultValue: tool?.FormatterClass ?? "org.apache.kafka.tools.consumer.DefaultMessageFormatter"
        );
        Property = parser.Value("--property", "The older name of --formatter-property.", metavar: "KEY=VALUE");
        FormatterProperty = parser.Value(
            "--formatter-property",
            "How records are printed, as key=value: print.timestamp, print.key, print.offset, print.epoch, print.partition, print.headers, "
                + "print.value, key.separator, line.separator, headers.separator, null.literal, key.deserializer, value.deserializer, "
                + "headers.deserializer."
                + (tool is null ? "" : SchemaTool.FormatterHelp),
            metavar: "KEY=VALUE"
        );
        _fromBeginning = parser.Flag("--from-beginning", "Start at the earliest offset if the group has no committed offset.");
        TimeoutMs = parser.Value("--timeout-ms", "Exit if no record arrives for this many milliseconds.", metavar: "MS");
        SkipOnError = parser.Flag("--skip-message-on-error", "Skip records that cannot be printed.");
        _isolation = parser.Value(
            "--isolation-level",
            "Set to read_committed to exclude records of open and aborted transactions.",
            defaultValue: "read_uncommitted",
            metavar: "VALUE"
        );
        Group = parser.Value("--group", "The consumer group.");
        Since = parser.Value(
            "--since",
            $"Print only records with this or a later timestamp: {TimeRange.Notations}. Not available in Apache Kafka.",
            metavar: "TIME"
        );
        Until = parser.Value("--until", "Print only records with an earlier timestamp, and then exit. Not available in Apache Kafka.", metavar: "TIME");
        Key = parser.Value("--key", "Print only records with exactly this key. Not available in Apache Kafka.");
    }

    public Argument Topic { get; }

    public Argument Include { get; }

    public Argument Partition { get; }

    public Argument Formatter { get; }

    public Argument Since { get; }

    public Argument Until { get; }

    public Argument Key { get; }

    public Argument TimeoutMs { get; }

    public Argument SkipOnError { get; }

    protected override Argument ConsumerProperty { get; }

    protected override Argument ConsumerConfig { get; }

    protected override Argument Property { get; }

    protected override Argument FormatterProperty { get; }

    protected override Argument Group { get; }

    /// <summary>Rejects missing or conflicting options.</summary>
    public void Check(ArgumentSet options, TextWriter output)
    {
        options.RequireOne(Topic, Include);
        if (options.Has(Partition))
        {
            if (!options.Has(Topic))
                throw new VerbException("The topic is required when partition is specified.");
            if (options.Has(_fromBeginning) && options.Has(_offset))
                throw new VerbException("Options from-beginning and offset cannot be specified together.");
        }
        else if (options.Has(_offset))
            throw new VerbException("The partition is required when offset is specified.");

        options.ForbidTogether(_offset, Since);
        options.ForbidTogether(_offset, Until);
        if ((options.Has(Since) || options.Has(Until) || options.Has(Key)) && GroupOf(options) is not null)
            throw new VerbException("Options since, until and key cannot be used with a group, which would commit the records that they skip.");
        options.Require(BootstrapServer);
        CheckDeprecated(options, output, (ConsumerConfig, CommandConfig), (ConsumerProperty, CommandProperty), (Property, FormatterProperty));
        _ = Offset(options);
    }

    /// <summary>The starting offset.</summary>
    public long Offset(ArgumentSet options)
    {
        if (!options.Has(_offset))
            return options.Has(_fromBeginning) ? Earliest : Latest;
        var text = options.Required(_offset);
        return text.ToLowerInvariant() switch
        {
            "earliest" => Earliest,
            "latest" => Latest,
            _ => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
                ? offset
                : throw new VerbException($"The provided offset value '{text}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long."),
        };
    }

    /// <summary>The consumer's configuration.</summary>
    public Dictionary<string, string> ConsumerProperties(ArgumentSet options)
    {
        var (properties, groupId) = LoadProperties(options);
        if (groupId is not null && options.Has(Partition))
            throw new VerbException("Options group and partition cannot be specified together.");
        SetOffsetReset(options, properties);
        properties["bootstrap.servers"] = options.Required(BootstrapServer);
        properties.TryAdd("client.id", "console-consumer");
        options.Merge(properties, "isolation.level", _isolation, isNumber: false);
        properties["group.id"] = groupId ?? $"console-consumer-{Random.Shared.Next(100000)}";
        if (groupId is null)
            properties.TryAdd("enable.auto.commit", "false");
        return properties;
    }

    private void SetOffsetReset(ArgumentSet options, Dictionary<string, string> properties)
    {
        if (!properties.TryGetValue("auto.offset.reset", out var reset))
            properties["auto.offset.reset"] = options.Has(_fromBeginning) ? "earliest" : "latest";
        else if (options.Has(_fromBeginning) && reset != "earliest")
            throw new VerbException($"Can't simultaneously specify --from-beginning and 'auto.offset.reset={reset}', please remove one option");
    }

    public bool IsFromBeginning(ArgumentSet options) => options.Has(_fromBeginning);

    /// <summary>The group that the user specified, or null.</summary>
    public string? GroupOf(ArgumentSet options) => LoadProperties(options).GroupId;
}
