using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Mirror.Legacy;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Mirror.Legacy;

/// <summary>The options of kafka-mirror-maker in Apache Kafka 2.x and 3.x.</summary>
internal sealed class LegacyMirrorOptions
{
    private readonly Argument[] _javaOptions;

    public LegacyMirrorOptions()
    {
        ConsumerConfig = Parser.Value("--consumer.config", "REQUIRED: The consumer properties for the source cluster.", metavar: "FILE");
        ProducerConfig = Parser.Value("--producer.config", "REQUIRED: The producer properties for the target cluster.", metavar: "FILE");
        Include = Parser.Value("--include", "The topics to mirror: a regular expression, in which a comma means |.", metavar: "REGEX");
        Whitelist = Parser.Value("--whitelist", "The former name of --include. Ignored if --include is specified.", metavar: "REGEX");
        Streams = Parser.Value("--num.streams", "The number of consumers.", defaultValue: "1", metavar: "N");
        CommitInterval = Parser.Value("--offset.commit.interval.ms", "The interval between offset commits.", defaultValue: "60000", metavar: "MS");
        AbortOnFailure = Parser.Value(
            "--abort.on.send.failure",
            "Whether to exit if a record cannot be sent, instead of skipping it.",
            defaultValue: "true",
            metavar: "VALUE"
        );
        _ = Parser.Flag("--new.consumer", "Has no effect. Accepted for old scripts.");
        _javaOptions =
        [
            .. ((string[])["message.handler", "message.handler.args", "consumer.rebalance.listener", "rebalance.listener.args"]).Select(name =>
                Parser.Value($"--{name}", "Not supported: Barnabas cannot load Java classes.", metavar: "VALUE")
            ),
        ];
    }

    public ArgumentParser Parser { get; } = new("This tool helps to continuously copy data between two Kafka clusters.");

    public Argument ConsumerConfig { get; }

    public Argument ProducerConfig { get; }

    public Argument Include { get; }

    public Argument Whitelist { get; }

    public Argument Streams { get; }

    public Argument CommitInterval { get; }

    public Argument AbortOnFailure { get; }

    /// <exception cref="VerbException">An option is missing, invalid or not supported.</exception>
    public LegacyMirrorSettings Read(ArgumentSet options)
    {
        if (_javaOptions.FirstOrDefault(options.Has) is { } java)
        {
            throw new VerbException(
                $"{java.Names[0]} {options.ValueOf(java)} is not supported: Barnabas cannot load Java classes. "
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
