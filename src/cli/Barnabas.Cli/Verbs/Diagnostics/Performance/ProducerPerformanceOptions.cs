using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Diagnostics.Performance;

/// <summary>The arguments of kafka-producer-perf-test.</summary>
internal sealed class ProducerPerformanceOptions
{
    private const string Program = "kafka-producer-perf-test";
    private static readonly TimeSpan DefaultTransactionDuration = TimeSpan.FromSeconds(3);

    private readonly ArgumentParser _parser = new(Program, "Measures how fast records are written to a topic.");
    private readonly Argument _bootstrapServer;
    private readonly Argument _topic;
    private readonly Argument _records;
    private readonly Argument _delimiter;
    private readonly Argument _throughput;
    private readonly Argument _producerProps;
    private readonly Argument _commandProperty;
    private readonly Argument _producerConfig;
    private readonly Argument _commandConfig;
    private readonly Argument _printMetrics;
    private readonly Argument _transactionalId;
    private readonly Argument _transactionDuration;
    private readonly Argument _warmup;
    private readonly Argument _interval;
    private readonly Argument _recordSize;
    private readonly Argument _payloadFile;
    private readonly Argument _payloadMonotonic;
    private ArgumentSet _parsed = new();

    public ProducerPerformanceOptions()
    {
        _bootstrapServer = _parser.Value(
            "--bootstrap-server",
            "The servers to connect to. Overrides bootstrap.servers in properties and files.",
            metavar: "BOOTSTRAP-SERVER"
        );
        _topic = _parser.Value("--topic", "The topic to write to.", required: true);
        _records = _parser.Value("--num-records", "How many records to write.", required: true, type: ArgumentType.Long, metavar: "NUM-RECORDS");
        _delimiter = _parser.Value(
            "--payload-delimiter",
            "The delimiter between payloads in --payload-file.",
            defaultValue: "\\n",
            metavar: "PAYLOAD-DELIMITER"
        );
        _throughput = _parser.Value(
            "--throughput",
            "The approximate maximum number of records per second; -1 for no limit.",
            required: true,
            type: ArgumentType.Double
        );
        _producerProps = _parser.Many("--producer-props", "(DEPRECATED) The former name of --command-property.", metavar: "PROP-NAME=PROP-VALUE");
        _commandProperty = _parser.Many(
            "--command-property",
            "Producer properties as NAME=VALUE, like linger.ms=10 batch.size=32768.",
            metavar: "PROP-NAME=PROP-VALUE"
        );
        _producerConfig = _parser.Value("--producer.config", "(DEPRECATED) The former name of --command-config.", metavar: "CONFIG-FILE");
        _commandConfig = _parser.Value("--command-config", "A producer properties file.", metavar: "CONFIG-FILE");
        _printMetrics = _parser.Flag("--print-metrics", "Print metrics at the end.");
        _transactionalId = _parser.Value(
            "--transactional-id",
            "The transactional id. Setting this or a transaction duration enables transactions.",
            metavar: "TRANSACTIONAL-ID"
        );
        _transactionDuration = _parser.Value(
            "--transaction-duration-ms",
            "The interval between transaction commits, in milliseconds. Defaults to 3000.",
            type: ArgumentType.Long,
            metavar: "TRANSACTION-DURATION"
        );
        _warmup = _parser.Value(
            "--warmup-records",
            "The number of initial records to exclude from the steady-state results.",
            defaultValue: "0",
            type: ArgumentType.Long,
            metavar: "WARMUP-RECORDS"
        );
        _interval = _parser.Value(
            "--reporting-interval",
            "How often progress is printed, in milliseconds.",
            defaultValue: "5000",
            type: ArgumentType.Long,
            metavar: "INTERVAL-MS"
        );
        _recordSize = _parser.Value("--record-size", "Size of a record in bytes.", type: ArgumentType.Integer, metavar: "RECORD-SIZE");
        _payloadFile = _parser.Value("--payload-file", "A file of payloads in UTF-8, of which one is chosen for each record.", metavar: "PAYLOAD-FILE");
        _payloadMonotonic = _parser.Flag("--payload-monotonic", "The payload is the record's number.");
        _parser.OneOf(required: true, _recordSize, _payloadFile, _payloadMonotonic);
    }

    public string Topic => _parsed.Required(_topic);

    public long Records => _parsed.LongOf(_records);

    public long WarmupRecords => _parsed.LongOf(_warmup);

    public TimeSpan ReportingInterval => TimeSpan.FromMilliseconds(_parsed.LongOf(_interval));

    public bool PrintsMetrics => _parsed.Has(_printMetrics);

    public double Throughput => _parsed.DoubleOf(_throughput);

    /// <summary>Parses and validates the arguments, and warns about deprecated ones.</summary>
    /// <exception cref="VerbException">The arguments are invalid or conflict.</exception>
    public void Parse(IReadOnlyList<string> arguments, TextWriter output)
    {
        _parsed = _parser.ParseOrHelp(arguments);
        if (Records <= 0)
            throw _parser.Error("--num-records should be greater than zero.");
        if (WarmupRecords >= Records)
            throw _parser.Error("The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.");
        if (_parsed.Has(_recordSize) && _parsed.IntOf(_recordSize) <= 0)
            throw _parser.Error("--record-size should be greater than zero.");
        if (
            !_parsed.Has(_bootstrapServer)
            && !_parsed.Has(_commandProperty)
            && !_parsed.Has(_producerProps)
            && !_parsed.Has(_producerConfig)
            && !_parsed.Has(_commandConfig)
        )
            throw _parser.Error(
                "At least one of --bootstrap-server, --command-property, --producer-props, --producer.config or --command-config must be specified."
            );
        if (_parsed.Has(_commandProperty) && _parsed.Has(_producerProps))
            throw _parser.Error("--command-property and --producer-props cannot be specified together.");
        if (_parsed.Has(_commandConfig) && _parsed.Has(_producerConfig))
            throw _parser.Error("--command-config and --producer.config cannot be specified together.");
        if (_parsed.Has(_transactionDuration) && _parsed.LongOf(_transactionDuration) <= 0)
            throw _parser.Error("--transaction-duration-ms should be greater than zero.");
        if (_parsed.LongOf(_interval) <= 0)
            throw _parser.Error("--reporting-interval should be greater than zero.");
        Warn(output, _producerProps, _commandProperty);
        Warn(output, _producerConfig, _commandConfig);
    }

    /// <summary>The transaction duration, or null if transactions are disabled.</summary>
    public TimeSpan? TransactionDuration(ProducerOptions options) =>
        options.TransactionalId is null ? null
        : _parsed.Has(_transactionDuration) ? TimeSpan.FromMilliseconds(_parsed.LongOf(_transactionDuration))
        : DefaultTransactionDuration;

    public Payloads NewPayloads(TextWriter output)
    {
        if (_parsed.Has(_recordSize))
            return Payloads.Random(_parsed.IntOf(_recordSize));
        if (_parsed.Has(_payloadMonotonic))
            return Payloads.Numbers();
        var delimiter = _parsed.Required(_delimiter);
        return Payloads.FromFile(_parsed.Required(_payloadFile), delimiter == "\\n" ? "\n" : delimiter, output);
    }

    public Dictionary<string, string> ProducerProperties(Random random)
    {
        var properties = ToolClients.LoadClientProperties(_parsed.ValueOf(_parsed.Has(_producerConfig) ? _producerConfig : _commandConfig));
        foreach (var word in _parsed.ValuesOf(_parsed.Has(_producerProps) ? _producerProps : _commandProperty))
        {
            var pieces = word.Split('=');
            if (pieces.Length != 2)
                throw new VerbException($"Invalid property: {word}");
            properties[pieces[0]] = pieces[1];
        }

        if (_parsed.ValueOf(_bootstrapServer) is { } servers)
            properties["bootstrap.servers"] = servers;
        if (_parsed.ValueOf(_transactionalId) is { } transactionalId)
            properties["transactional.id"] = transactionalId;
        else if (_parsed.Has(_transactionDuration))
            properties.TryAdd("transactional.id", $"performance-producer-{Uuid.Random(random)}");
        properties.TryAdd("client.id", "perf-producer-client");
        // The tool always uses its own serializers.
        properties.Remove("key.serializer");
        properties.Remove("value.serializer");
        return properties;
    }

    private void Warn(TextWriter output, Argument former, Argument present)
    {
        if (_parsed.Has(former))
            output.WriteLine($"Option {former} has been deprecated and will be removed in a future version. Use {present} instead.");
    }
}
