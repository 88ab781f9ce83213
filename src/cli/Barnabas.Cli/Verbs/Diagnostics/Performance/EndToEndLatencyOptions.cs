using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Verbs.Diagnostics.Performance;

/// <summary>The options of kafka-e2e-latency, including the legacy positional syntax.</summary>
internal sealed class EndToEndLatencyOptions
{
    private static readonly string[] Positions = ["--bootstrap-server", "--topic", "--num-records", "--producer-acks", "--record-size", "--command-config"];

    public EndToEndLatencyOptions()
    {
        var parser = Parser;
        BootstrapServer = parser.Value("--bootstrap-server", "REQUIRED: The servers to connect to, as HOST1:PORT1,HOST2:PORT2.", metavar: "HOST:PORT");
        Topic = parser.Value("--topic", "REQUIRED: The topic of the test.", metavar: "NAME");
        Records = parser.Value("--num-records", "REQUIRED: How many records to send.", metavar: "N");
        Acks = parser.Value("--producer-acks", "REQUIRED: The producer's acks setting: 1 or all.");
        RecordSize = parser.Value("--record-size", "REQUIRED: The size of a record's value.", metavar: "BYTES");
        CommandConfig = parser.OptionalValue("--command-config", "A client properties file.", metavar: "FILE");
        KeySize = parser.OptionalValue("--record-key-size", "The size of a record's key; 0 for none.", defaultValue: "0", metavar: "BYTES");
        HeaderSize = parser.OptionalValue("--record-header-size", "The size of a header's value; -1 for none.", defaultValue: "0", metavar: "BYTES");
        HeaderKeySize = parser.OptionalValue("--record-header-key-size", "The size of a header's key.", defaultValue: "0", metavar: "BYTES");
        Headers = parser.OptionalValue("--num-headers", "How many headers a record has.", defaultValue: "0", metavar: "N");
    }

    public ArgumentParser Parser { get; } = new("Measures how long records take from the producer to the consumer.");

    public Argument BootstrapServer { get; }

    public Argument Topic { get; }

    public Argument Records { get; }

    public Argument Acks { get; }

    public Argument RecordSize { get; }

    public Argument CommandConfig { get; }

    public Argument KeySize { get; }

    public Argument HeaderSize { get; }

    public Argument HeaderKeySize { get; }

    public Argument Headers { get; }

    /// <summary>Converts legacy positional arguments to named options.</summary>
    /// <exception cref="VerbException">The number of positional arguments is wrong.</exception>
    public static IReadOnlyList<string> NamePositions(IReadOnlyList<string> arguments, TextWriter output)
    {
        if (arguments.Count == 0 || arguments.Any(argument => Positions[..5].Contains(argument)))
            return arguments;
        if (arguments.Count is not (5 or 6))
        {
            throw new VerbException(
                $"Invalid number of arguments. Expected 5 or 6 positional arguments, but got {arguments.Count}. "
                    + "Usage: bootstrap-server topic num-records producer-acks record-size [optional] command-config"
            );
        }

        output.WriteLine(
            "WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka 5.0. "
                + $"Please use named arguments instead: {string.Join(", ", Positions)}"
        );
        return [.. arguments.SelectMany((argument, at) => new[] { Positions[at], argument })];
    }

    /// <summary>Rejects missing options and invalid values.</summary>
    public void Check(ArgumentSet options)
    {
        options.Require(BootstrapServer, Topic, Records, Acks, RecordSize);
        if (options.Required(Acks) is not ("1" or "all"))
            throw new OptionException("Invalid value for --producer-acks. Latency testing requires synchronous acknowledgement. Please use '1' or 'all'.");
        foreach (var (option, minimum) in ((Argument, int)[])[(Records, 1), (RecordSize, 0), (KeySize, 0), (HeaderKeySize, 0), (HeaderSize, -1), (Headers, 0)])
            if (options.IntOf(option) < minimum)
                throw new OptionException($"Invalid value for {option.Names[0]}: it must be at least {minimum}.");
    }
}
