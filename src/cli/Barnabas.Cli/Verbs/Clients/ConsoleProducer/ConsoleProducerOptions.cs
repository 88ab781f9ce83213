using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Clients.SchemaTools;

namespace Barnabas.Cli.Verbs.Clients.ConsoleProducer;

/// <summary>The options of kafka-console-producer.</summary>
internal sealed class ConsoleProducerOptions
{
    private const string LineReaderClass = "org.apache.kafka.tools.LineMessageReader";

    private readonly Argument _bootstrapServer;
    private readonly Argument _topic;
    private readonly Argument _sync;
    private readonly Argument _codec;
    private readonly Argument _batchSize;
    private readonly Argument _retries;
    private readonly Argument _retryBackoff;
    private readonly Argument _timeout;
    private readonly Argument _acks;
    private readonly Argument _requestTimeout;
    private readonly Argument _metadataExpiry;
    private readonly Argument _maxBlock;
    private readonly Argument _maxMemory;
    private readonly Argument _maxPartitionMemory;
    private readonly Argument _socketBuffer;
    private readonly Argument _lineReader;
    private readonly Argument _property;
    private readonly Argument _readerProperty;
    private readonly Argument _readerConfig;
    private readonly Argument _producerProperty;
    private readonly Argument _commandProperty;
    private readonly Argument _producerConfig;
    private readonly Argument _commandConfig;

    public ConsoleProducerOptions(SchemaTool? tool)
    {
        const string reading =
            "A setting of the line reader, as key=value: parse.key, key.separator (a tab), parse.headers, headers.delimiter (a tab), "
            + "headers.separator (,), headers.key.separator (:), ignore.error, null.marker. With headers and key a line is h1:v1,h2:v2<tab>key<tab>value.";
        var parser = Parser = new(
            tool is null
                ? "Reads lines from the standard input and writes them to a topic."
                : $"Reads lines of JSON and writes them to a topic as {tool.Title} records."
        );
        _bootstrapServer = parser.Value(
            "--bootstrap-server/--broker-list",
            "REQUIRED: The servers to connect to, as HOST1:PORT1,HOST2:PORT2.",
            metavar: "HOST:PORT"
        );
        _topic = parser.Value("--topic", "REQUIRED: The topic to write to.");
        _sync = parser.Flag("--sync", "Wait for each record to be acknowledged before reading the next.");
        _codec = parser.OptionalValue(
            "--compression-codec",
            "The compression codec: none, gzip, snappy, lz4 or zstd. Defaults to gzip if specified without a value.",
            metavar: "VALUE"
        );
        _batchSize = parser.Value("--batch-size", "Size in bytes of a batch of one partition (batch.size).", defaultValue: "16384", metavar: "N");
        _retries = parser.Value("--message-send-max-retries", "The maximum number of retries per batch (retries).", defaultValue: "3", metavar: "N");
        _retryBackoff = parser.Value("--retry-backoff-ms", "The backoff before a retry (retry.backoff.ms).", defaultValue: "100", metavar: "MS");
        _timeout = parser.Value("--timeout", "How long a batch waits for more records (linger.ms).", defaultValue: "1000", metavar: "MS");
        _acks = parser.Value("--request-required-acks", "The required acknowledgements: 0, 1 or all (acks).", defaultValue: "-1", metavar: "VALUE");
        _requestTimeout = parser.Value("--request-timeout-ms", "The request timeout (request.timeout.ms).", defaultValue: "1500", metavar: "MS");
        _metadataExpiry = parser.Value("--metadata-expiry-ms", "The metadata refresh interval (metadata.max.age.ms).", defaultValue: "300000", metavar: "MS");
        _maxBlock = parser.Value("--max-block-ms", "How long to wait for metadata or memory (max.block.ms).", defaultValue: "60000", metavar: "MS");
        _maxMemory = parser.Value("--max-memory-bytes", "Memory for records that wait to be sent (buffer.memory).", defaultValue: "33554432", metavar: "BYTES");
        _maxPartitionMemory = parser.Value(
            "--max-partition-memory-bytes",
            "(Deprecated) The former name of --batch-size.",
            defaultValue: "16384",
            metavar: "BYTES"
        );
        _socketBuffer = parser.Value("--socket-buffer-size", "Size of the socket's buffer (send.buffer.bytes).", defaultValue: "102400", metavar: "N");
        _lineReader = parser.Value(
            "--line-reader",
            "The class that parses lines into records: Kafka's default, or Confluent's reader for Avro, Protobuf or JSON Schema.",
            defaultValue: tool?.ReaderClass ?? LineReaderClass
        );
        _property = parser.Value("--property", "(DEPRECATED) The former name of --reader-property.", metavar: "KEY=VALUE");
        _readerProperty = parser.Value("--reader-property", tool is null ? reading : reading + SchemaTool.ReaderHelp, metavar: "KEY=VALUE");
        _readerConfig = parser.Value("--reader-config", "A line reader properties file. --reader-property takes precedence.", metavar: "FILE");
        _producerProperty = parser.Value("--producer-property", "(DEPRECATED) The former name of --command-property.", metavar: "KEY=VALUE");
        _commandProperty = parser.Value("--command-property", "A producer property, as key=value.", metavar: "KEY=VALUE");
        _producerConfig = parser.Value("--producer.config", "(DEPRECATED) The former name of --command-config.", metavar: "FILE");
        _commandConfig = parser.Value("--command-config", "A producer properties file. --command-property takes precedence.", metavar: "FILE");
    }

    public ArgumentParser Parser { get; }

    public string Topic(ArgumentSet options) => options.Required(_topic);

    public bool IsSync(ArgumentSet options) => options.Has(_sync);

    /// <summary>The format that the line reader selects, or null for Kafka's reader.</summary>
    public SchemaTool? Format(ArgumentSet options) => SchemaTool.All.FirstOrDefault(tool => tool.ReaderClass == options.Required(_lineReader));

    /// <summary>Rejects missing or conflicting options, and warns about deprecated ones.</summary>
    public void Check(ArgumentSet options, TextWriter output)
    {
        options.Require(_topic);
        options.ForbidTogether(_commandConfig, _producerConfig);
        options.ForbidTogether(_commandProperty, _producerProperty);
        options.ForbidTogether(_readerProperty, _property);
        Warn(options, output, _producerProperty, _commandProperty, "a future version");
        Warn(options, output, _producerConfig, _commandConfig, "a future version");
        Warn(options, output, _property, _readerProperty, "a future version");
        Warn(options, output, _maxPartitionMemory, _batchSize, "Apache Kafka 5.0");
        ToolOptions.CheckBootstrapServers(options.ValueOf(_bootstrapServer));
        if (
            Format(options) is null
            && options.Required(_lineReader) is not (LineReaderClass or "LineMessageReader" or "kafka.tools.ConsoleProducer$LineMessageReader")
        )
            throw new VerbException($"{options.Required(_lineReader)}: the supported line readers are {LineReaderClass} and Confluent's schema readers");
    }

    /// <summary>The path of the producer's properties file, or null.</summary>
    public string? ClientFile(ArgumentSet options) => options.ValueOf(options.Has(_producerConfig) ? _producerConfig : _commandConfig);

    public Dictionary<string, string> ReaderProperties(ArgumentSet options)
    {
        var properties = ToolClients.LoadProperties(options.ValueOf(_readerConfig));
        ToolClients.AddKeyValues(properties, options.ValuesOf(options.Has(_property) ? _property : _readerProperty));
        return properties;
    }

    public Dictionary<string, string> ProducerProperties(ArgumentSet options)
    {
        var properties = ToolClients.LoadClientProperties(ClientFile(options));
        ToolClients.AddKeyValues(properties, options.ValuesOf(options.Has(_producerProperty) ? _producerProperty : _commandProperty));
        properties["bootstrap.servers"] = options.Required(_bootstrapServer);
        properties["compression.type"] =
            !options.Has(_codec) ? "none"
            : options.ValueOf(_codec) is { Length: > 0 } codec ? codec
            : "gzip";
        properties.TryAdd("client.id", "console-producer");
        options.Merge(properties, "linger.ms", _timeout);
        options.Merge(properties, "acks", _acks, isNumber: false);
        options.Merge(properties, "request.timeout.ms", _requestTimeout);
        options.Merge(properties, "retries", _retries);
        options.Merge(properties, "retry.backoff.ms", _retryBackoff);
        // Kafka's default would disable the OS's automatic buffer sizing.
        if (options.Has(_socketBuffer))
            options.Merge(properties, "send.buffer.bytes", _socketBuffer);
        options.Merge(properties, "buffer.memory", _maxMemory);
        options.Merge(properties, "batch.size", _batchSize);
        options.Merge(properties, "batch.size", _maxPartitionMemory);
        options.Merge(properties, "metadata.max.age.ms", _metadataExpiry);
        options.Merge(properties, "max.block.ms", _maxBlock);
        return properties;
    }

    private static void Warn(ArgumentSet options, TextWriter output, Argument former, Argument present, string when)
    {
        if (options.Has(former))
            output.WriteLine($"Warning: {former.Names[0]} is deprecated and will be removed in {when}. Use {present.Names[0]} instead.");
    }
}
