using Barnabas.Cli.Framework.Options;
using Barnabas.Cli.Verbs.Clients.ConsoleConsumer;
using Barnabas.Client.Consumer.Sharing;

namespace Barnabas.Cli.Verbs.Clients.ConsoleShareConsumer;

/// <summary>The options of kafka-console-share-consumer.</summary>
internal sealed class ConsoleShareConsumerOptions : ConsoleConsumerOptionsBase
{
    private readonly OptionSpec _topic;
    private readonly OptionSpec _reject;
    private readonly OptionSpec _release;

    public ConsoleShareConsumerOptions()
        : base("This tool helps to read data from Kafka topics using share groups and outputs it to standard output.")
    {
        var parser = Parser;
        _topic = parser.Value("topic", "String: topic", "The topic to read.");
        ConsumerProperty = parser.Value("consumer-property", "String: consumer_prop", "(DEPRECATED) The former name of --command-property.");
        ConsumerConfig = parser.Value("consumer-config", "String: config file", "(DEPRECATED) The former name of --command-config.");
        Formatter = parser.Value(
            "formatter",
            "String: class",
            "The record formatter: DefaultMessageFormatter, LoggingMessageFormatter or NoOpMessageFormatter.",
            "org.apache.kafka.tools.consumer.DefaultMessageFormatter"
        );
        Property = parser.Value("property", "String: prop", "(DEPRECATED) The former name of --formatter-property.");
        FormatterProperty = parser.Value(
            "formatter-property",
            "String: prop",
            "How records are printed, as key=value: print.timestamp, print.key, print.offset, print.delivery, print.epoch, print.partition, "
                + "print.headers, print.value, key.separator, line.separator, headers.separator, null.literal, key.deserializer, value.deserializer, "
                + "headers.deserializer."
        );
        TimeoutMs = parser.Value("timeout-ms", "Integer: timeout_ms", "Exit if no record arrives for this many milliseconds.");
        _reject = parser.Flag("reject", "Reject records: they are not delivered again.");
        _release = parser.Flag("release", "Release records: they are delivered again.");
        RejectOnError = parser.Flag("reject-message-on-error", "Reject records that cannot be printed, instead of exiting.");
        Group = parser.Value("group", "String: share group id", "The share group.");
    }

    public OptionSpec Formatter { get; }

    public OptionSpec TimeoutMs { get; }

    public OptionSpec RejectOnError { get; }

    protected override OptionSpec ConsumerProperty { get; }

    protected override OptionSpec ConsumerConfig { get; }

    protected override OptionSpec Property { get; }

    protected override OptionSpec FormatterProperty { get; }

    protected override OptionSpec Group { get; }

    public string Topic(OptionSet options) => options.Required(_topic);

    /// <summary>The acknowledgement type for printed records.</summary>
    public AcknowledgeType AcknowledgeType(OptionSet options) =>
        options.Has(_reject) ? Client.Consumer.Sharing.AcknowledgeType.Reject
        : options.Has(_release) ? Client.Consumer.Sharing.AcknowledgeType.Release
        : Client.Consumer.Sharing.AcknowledgeType.Accept;

    /// <summary>Rejects missing or conflicting options, and warns about deprecated ones.</summary>
    public void Check(OptionSet options, TextWriter output)
    {
        if (!options.Has(_topic))
            throw new OptionException($"--{_topic.Names[0]} is a required argument");
        options.Require(BootstrapServer);
        if (options.Has(_reject) && options.Has(_release))
            throw new OptionException("At most one of --reject and --release may be specified.");
        CheckDeprecated(options, output, (ConsumerProperty, CommandProperty), (ConsumerConfig, CommandConfig), (Property, FormatterProperty));
    }

    /// <summary>The consumer's configuration.</summary>
    public Dictionary<string, string> ConsumerProperties(OptionSet options)
    {
        var (properties, groupId) = LoadProperties(options);
        properties["bootstrap.servers"] = options.Required(BootstrapServer);
        properties.TryAdd("client.id", "console-share-consumer");
        properties["group.id"] = groupId ?? "console-share-consumer";
        properties["share.acknowledgement.mode"] = "explicit";
        return properties;
    }
}
