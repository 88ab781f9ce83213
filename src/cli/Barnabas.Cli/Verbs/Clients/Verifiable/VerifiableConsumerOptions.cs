using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Verbs.Clients.Verifiable;

/// <summary>The arguments of kafka-verifiable-consumer.</summary>
internal sealed class VerifiableConsumerOptions
{
    private const string Program = "verifiable-consumer";

    private readonly ArgumentParser _parser = new(Program, "Consumes a topic and prints assignments, records and commits as JSON events.");
    private readonly Argument _bootstrapServer;
    private readonly Argument _topic;
    private readonly Argument _groupProtocol;
    private readonly Argument _groupRemoteAssignor;
    private readonly Argument _groupId;
    private readonly Argument _groupInstanceId;
    private readonly Argument _maxMessages;
    private readonly Argument _sessionTimeout;
    private readonly Argument _verbose;
    private readonly Argument _autoCommit;
    private readonly Argument _resetPolicy;
    private readonly Argument _assignmentStrategy;
    private readonly Argument _consumerConfig;
    private readonly Argument _commandConfig;
    private ArgumentSet _parsed = new();

    public VerifiableConsumerOptions()
    {
        _topic = _parser.Value("--topic", "The topic to read.", required: true);
        _groupProtocol = _parser.Value("--group-protocol", "The group protocol: classic or consumer.", defaultValue: "classic", metavar: "GROUP-PROTOCOL");
        _groupRemoteAssignor = _parser.Value(
            "--group-remote-assignor",
            "The server-side assignor. Applies only to the consumer group protocol.",
            metavar: "GROUP-REMOTE-ASSIGNOR"
        );
        _groupId = _parser.Value("--group-id", "The consumer group.", required: true, metavar: "GROUP-ID");
        _groupInstanceId = _parser.Value("--group-instance-id", "Makes the member static.", metavar: "GROUP-INSTANCE-ID");
        _maxMessages = _parser.Value(
            "--max-messages",
            "How many records to read; -1 for no limit.",
            defaultValue: "-1",
            type: ArgumentType.Integer,
            metavar: "MAX-MESSAGES"
        );
        _sessionTimeout = _parser.Value("--session-timeout", "The session timeout in milliseconds.", type: ArgumentType.Integer, metavar: "TIMEOUT-MS");
        _verbose = _parser.Flag("--verbose", "Print each record.");
        _autoCommit = _parser.Flag("--enable-autocommit", "Enable automatic offset commits.");
        _resetPolicy = _parser.Value("--reset-policy", "The offset reset policy: earliest, latest or none.", defaultValue: "earliest", metavar: "RESET-POLICY");
        _assignmentStrategy = _parser.Value(
            "--assignment-strategy",
            "The assignor class. Applies only to the classic group protocol.",
            defaultValue: "org.apache.kafka.clients.consumer.RangeAssignor",
            metavar: "ASSIGNMENT-STRATEGY"
        );
        _consumerConfig = _parser.Value("--consumer.config", "(DEPRECATED) The former name of --command-config.", metavar: "CONFIG-FILE");
        _commandConfig = _parser.Value("--command-config", "A consumer properties file. Command-line arguments take precedence.", metavar: "CONFIG-FILE");
        _bootstrapServer = _parser.Value(
            "--bootstrap-server",
            "The servers to connect to, as HOST1:PORT1,HOST2:PORT2.",
            required: true,
            metavar: "HOST1:PORT1[,HOST2:PORT2[...]]"
        );
    }

    public string Topic => _parsed.Required(_topic);

    /// <summary>The maximum number of records, or negative for no limit.</summary>
    public int MaxMessages => _parsed.IntOf(_maxMessages);

    public bool IsVerbose => _parsed.Has(_verbose);

    public bool IsAutoCommitEnabled => _parsed.Has(_autoCommit);

    /// <exception cref="VerbException">The arguments are invalid or conflict.</exception>
    public void Parse(IReadOnlyList<string> arguments, TextWriter output)
    {
        _parsed = _parser.ParseOrHelp(arguments);
        if (_parsed.Has(_consumerConfig) && _parsed.Has(_commandConfig))
            throw _parser.Error($"Options {_consumerConfig} and {_commandConfig} are mutually exclusive.");
        if (_parsed.Has(_consumerConfig))
            output.WriteLine($"Option {_consumerConfig} has been deprecated and will be removed in a future version. Use {_commandConfig} instead.");
    }

    public Dictionary<string, string> ConsumerProperties()
    {
        var properties = ToolClients.LoadClientProperties(_parsed.ValueOf(_parsed.Has(_consumerConfig) ? _consumerConfig : _commandConfig));
        if (_parsed.Required(_groupProtocol).Equals("consumer", StringComparison.OrdinalIgnoreCase))
        {
            properties["group.protocol"] = "consumer";
            if (_parsed.ValueOf(_groupRemoteAssignor) is { } assignor)
                properties["group.remote.assignor"] = assignor;
        }
        else
        {
            properties["partition.assignment.strategy"] = _parsed.Required(_assignmentStrategy);
            if (_parsed.Has(_sessionTimeout))
                properties["session.timeout.ms"] = _parsed.Required(_sessionTimeout);
        }

        properties["group.id"] = _parsed.Required(_groupId);
        if (_parsed.ValueOf(_groupInstanceId) is { } instance)
            properties["group.instance.id"] = instance;
        properties["bootstrap.servers"] = _parsed.Required(_bootstrapServer);
        properties["enable.auto.commit"] = IsAutoCommitEnabled ? "true" : "false";
        properties["auto.offset.reset"] = _parsed.Required(_resetPolicy);
        properties.TryAdd("isolation.level", "read_uncommitted");
        return properties;
    }
}
