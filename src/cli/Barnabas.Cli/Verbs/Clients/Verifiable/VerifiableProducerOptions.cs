using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Verbs.Clients.Verifiable;

/// <summary>The arguments of kafka-verifiable-producer.</summary>
internal sealed class VerifiableProducerOptions
{
    private const string Program = "verifiable-producer";

    private readonly ArgumentParser _parser = new(Program, "Writes increasing numbers to a topic and prints as JSON which of them were acknowledged.");
    private readonly Argument _topic;
    private readonly Argument _bootstrapServer;
    private readonly Argument _maxMessages;
    private readonly Argument _throughput;
    private readonly Argument _acks;
    private readonly Argument _producerConfig;
    private readonly Argument _createTime;
    private readonly Argument _valuePrefix;
    private readonly Argument _repeatingKeys;
    private readonly Argument _commandConfig;
    private ArgumentSet _parsed = new();

    public VerifiableProducerOptions()
    {
        _topic = _parser.Value("--topic", "The topic to write to.", required: true);
        _maxMessages = _parser.Value(
            "--max-messages",
            "How many records to write; -1 for no limit.",
            defaultValue: "-1",
            type: ArgumentType.Integer,
            metavar: "MAX-MESSAGES"
        );
        _throughput = _parser.Value(
            "--throughput",
            "The approximate maximum number of records per second; -1 for no limit.",
            defaultValue: "-1",
            type: ArgumentType.Integer
        );
        _acks = _parser.Value("--acks", "The required acknowledgements: 0, 1 or -1 for all.", defaultValue: "-1");
        _producerConfig = _parser.Value("--producer.config", "(DEPRECATED) The former name of --command-config.", metavar: "CONFIG-FILE");
        _createTime = _parser.Value(
            "--message-create-time",
            "The timestamp of the first record, in Unix epoch milliseconds.",
            defaultValue: "-1",
            type: ArgumentType.Long,
            metavar: "CREATE-TIME"
        );
        _valuePrefix = _parser.Value(
            "--value-prefix",
            "A number to prefix each value with, separated by a dot.",
            type: ArgumentType.Integer,
            metavar: "VALUE-PREFIX"
        );
        _repeatingKeys = _parser.Value(
            "--repeating-keys",
            "Cycle through keys from 0 up to this number (exclusive).",
            type: ArgumentType.Integer,
            metavar: "REPEATING-KEYS"
        );
        _commandConfig = _parser.Value("--command-config", "A producer properties file.", metavar: "CONFIG-FILE");
        _bootstrapServer = _parser.Value(
            "--bootstrap-server",
            "REQUIRED: The servers to connect to, as HOST1:PORT1,HOST2:PORT2.",
            required: true,
            metavar: "HOST1:PORT1[,HOST2:PORT2[...]]"
        );
    }

    public string Topic => _parsed.Required(_topic);

    public int MaxMessages => _parsed.IntOf(_maxMessages);

    public int Throughput => _parsed.IntOf(_throughput);

    public long? CreateTimeMs => _parsed.LongOf(_createTime) is var time and not -1 ? time : null;

    public int? ValuePrefix => _parsed.Has(_valuePrefix) ? _parsed.IntOf(_valuePrefix) : null;

    public int? RepeatingKeys => _parsed.Has(_repeatingKeys) ? _parsed.IntOf(_repeatingKeys) : null;

    /// <exception cref="VerbException">The arguments are invalid or conflict.</exception>
    public void Parse(IReadOnlyList<string> arguments, TextWriter output)
    {
        _parsed = _parser.ParseOrHelp(arguments);
        if (_parsed.Required(_acks) is not ("0" or "1" or "-1"))
            throw _parser.Error($"argument {_acks}: invalid choice: '{_parsed.ValueOf(_acks)}' (choose from {{0,1,-1}})");
        if (_parsed.Has(_producerConfig) && _parsed.Has(_commandConfig))
            throw _parser.Error($"Options {_producerConfig} and {_commandConfig} are mutually exclusive.");
        if (_parsed.Has(_producerConfig))
            output.WriteLine($"Option {_producerConfig} has been deprecated and will be removed in a future version. Use {_commandConfig} instead.");
    }

    public Dictionary<string, string> ProducerProperties()
    {
        var properties = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["bootstrap.servers"] = _parsed.Required(_bootstrapServer),
            ["acks"] = _parsed.Required(_acks),
            ["retries"] = "0",
        };
        foreach (var (key, value) in ToolClients.LoadClientProperties(_parsed.ValueOf(_parsed.Has(_producerConfig) ? _producerConfig : _commandConfig)))
            properties[key] = value;
        properties.Remove("key.serializer");
        properties.Remove("value.serializer");
        return properties;
    }
}
