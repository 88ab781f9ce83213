using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;
using Barnabas.Mirror.Legacy;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Mirror.Legacy;

/// <summary>The options of kafka-mirror-maker in Apache Kafka 2.x and 3.x.</summary>
internal sealed class LegacyMirrorOptions
{
    private readonly OptionSpec[] _javaOptions;

    public LegacyMirrorOptions()
    {
        ConsumerConfig = Parser.Value("consumer.config", "String: config file", "REQUIRED: The consumer properties for the source cluster.");
        ProducerConfig = Parser.Value("producer.config", "String: config file", "REQUIRED: The producer properties for the target cluster.");
        Include = Parser.Value("include", "String: Java regex (String)", "The topics to mirror: a regular expression, in which a comma means |.");
        Whitelist = Parser.Value("whitelist", "String: Java regex (String)", "The former name of --include. Ignored if --include is specified.");
        Streams = Parser.Value("num.streams", "Integer: Number of threads", "The number of consumers.", "1");
        CommitInterval = Parser.Value("offset.commit.interval.ms", "Integer: milliseconds", "The interval between offset commits.", "60000");
        AbortOnFailure = Parser.Value(
            "abort.on.send.failure",
            "String: true or false",
            "Whether to exit if a record cannot be sent, instead of skipping it.",
            "true"
        );
        _ = Parser.Flag("new.consumer", "Has no effect. Accepted for old scripts.");
        _javaOptions =
        [
            .. ((string[])["message.handler", "message.handler.args", "consumer.rebalance.listener", "rebalance.listener.args"]).Select(name =>
                Parser.Value(name, "String", "Not supported: Barnabas cannot load Java classes.")
            ),
        ];
    }

    public OptionParser Parser { get; } = new("This tool helps to continuously copy data between two Kafka clusters.");

    public OptionSpec ConsumerConfig { get; }

    public OptionSpec ProducerConfig { get; }

    public OptionSpec Include { get; }

    public OptionSpec Whitelist { get; }

    public OptionSpec Streams { get; }

    public OptionSpec CommitInterval { get; }

    public OptionSpec AbortOnFailure { get; }

    /// <exception cref="VerbException">An option is missing, invalid or not supported.</exception>
    public LegacyMirrorSettings Read(OptionSet options)
    {
        if (_javaOptions.FirstOrDefault(options.Has) is { } java)
        {
            throw new VerbException(
                $"--{java.Names[0]} {options.ValueOf(java)} is not supported: Barnabas cannot load Java classes. "
                    + "To rename topics or change records, use connect-mirror-maker.sh with transforms."
            );
        }

        options.Require(ConsumerConfig, ProducerConfig);
        var topics = options.ValueOf(Include) ?? options.ValueOf(Whitelist) ?? throw new OptionException("include list must be specified: use --include");
        if (options.IntOf(Streams) < 1)
            throw new OptionException("--num.streams must be at least 1");
        if (options.IntOf(CommitInterval) < 0)
            throw new OptionException("--offset.commit.interval.ms must not be negative");
        if (!bool.TryParse(options.Required(AbortOnFailure), out var aborts))
            throw new OptionException($"--abort.on.send.failure must be true or false, but is '{options.Required(AbortOnFailure)}'");
        return new LegacyMirrorSettings(new TopicFilter(topics), options.IntOf(Streams), options.MillisecondsOf(CommitInterval), aborts);
    }
}
