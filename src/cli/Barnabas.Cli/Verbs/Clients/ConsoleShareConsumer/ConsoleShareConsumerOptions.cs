using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Clients.ConsoleConsumer;
using Barnabas.Client.Consumer.Sharing;

namespace Barnabas.Cli.Verbs.Clients.ConsoleShareConsumer;

/// <summary>The options of kafka-console-share-consumer.</summary>
internal sealed class ConsoleShareConsumerOptions : ConsoleConsumerOptionsBase
{
    private readonly Argument _topic;
    private readonly Argument _reject;
    private readonly Argument _release;

    public ConsoleShareConsumerOptions()
        : base("This tool helps to read data from Kafka topics using share groups and outputs it to standard output.")
    {
        var parser = Parser;
        _topic = parser.Value("--topic", "The topic to read.");
        ConsumerProperty = parser.Value("--consumer-property", "(DEPRECATED) The former name of --command-property.", metavar: "KEY=VALUE");
        ConsumerConfig = parser.Value("--consumer-config", "(DEPRECATED) The former name of --command-config.", metavar: "FILE");
        Formatter = parser.Value(
            "--formatter",
            "The record formatter: DefaultMessageFormatter, LoggingMessageFormatter or NoOpMessageFormatter.",
            defaultValue: "org.apache.kafka.tools.consumer.DefaultMessageFormatter"
        );
        Property = parser.Value("--property", "(DEPRECATED) The former name of --formatter-property.", metavar: "KEY=VALUE");
        FormatterProperty = parser.Value(
            "--formatter-property",
            "How records are printed, as key=value: print.timestamp, print.key, print.offset, print.delivery, print.epoch, print.partition, "
                + "print.headers, print.value, key.separator, line.separator, headers.separator, null.literal, key.deserializer, value.deserializer, "
                + "headers.deserializer.",
            metavar: "KEY=VALUE"
        );
        TimeoutMs = parser.Value("--timeout-ms", "Exit if no record arrives for this many milliseconds.", metavar: "MS");
        _reject = parser.Flag("--reject", "Reject records: they are not delivered again.");
        _release = parser.Flag("--release", "Release records: they are delivered again.");
        RejectOnError = parser.Flag("--reject-message-on-error", "Reject records that cannot be printed, instead of exiting.");
        Group = parser.Value("--group", "The share group.");
    }

    public Argument Formatter { get; }

    public Argument TimeoutMs { get; }

    public Argument RejectOnError { get; }

    protected override Argument ConsumerProperty { get; }

    protected override Argument ConsumerConfig { get; }

    protected override Argument Property { get; }

    protected override Argument FormatterProperty { get; }

    protected override Argument Group { get; }

    public string Topic(ArgumentSet options) => options.Required(_topic);

    /// <summary>The acknowledgement type for printed records.</summary>
    public AcknowledgeType AcknowledgeType(ArgumentSet options) =>
        options.Has(_reject) ? Client.Consumer.Sharing.AcknowledgeType.Reject
        : options.Has(_release) ? Client.Consumer.Sharing.AcknowledgeType.Release
        : Client.Consumer.Sharing.AcknowledgeType.Accept;

    /// <summary>Rejects missing or conflicting options, and warns about deprecated ones.</summary>
    public void Check(ArgumentSet options, TextWriter output)
    {
        if (!options.Has(_topic))
            throw new OptionException($"{_topic.Names[0]} is a required argument");
        options.Require(BootstrapServer);
        if (options.Has(_reject) && options.Has(_release))
            throw new OptionException("At most one of --reject and --release may be specified.");
        CheckDeprecated(options, output, (ConsumerProperty, CommandProperty), (ConsumerConfig, CommandConfig), (Property, FormatterProperty));
    }

    /// <summary>The consumer's configuration.</summary>
    public Dictionary<string, string> ConsumerProperties(ArgumentSet options)
    {
        var (properties, groupId) = LoadProperties(options);
        properties["bootstrap.servers"] = options.Required(BootstrapServer);
        properties.TryAdd("client.id", "console-share-consumer");
        properties["group.id"] = groupId ?? "console-share-consumer";
        properties["share.acknowledgement.mode"] = "explicit";
        return properties;
    }
}
