using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer;

/// <summary>The options shared by kafka-console-consumer and kafka-console-share-consumer.</summary>
internal abstract class ConsoleConsumerOptionsBase
{
    private readonly Argument _formatterConfig;
    private readonly Argument _keyDeserializer;
    private readonly Argument _valueDeserializer;

    protected ConsoleConsumerOptionsBase(string summary)
    {
        Parser = new ArgumentParser(summary);
        BootstrapServer = Parser.Value("--bootstrap-server", "REQUIRED: The servers to connect to.", metavar: "HOST:PORT");
        CommandProperty = Parser.Value("--command-property", "A consumer property, as key=value.", metavar: "KEY=VALUE");
        CommandConfig = Parser.Value("--command-config", "A consumer properties file. --command-property takes precedence.", metavar: "FILE");
        _formatterConfig = Parser.Value("--formatter-config", "A file of formatter properties; --formatter-property takes precedence.", metavar: "FILE");
        _keyDeserializer = Parser.Value("--key-deserializer", "The key deserializer class.", metavar: "CLASS");
        _valueDeserializer = Parser.Value("--value-deserializer", "The value deserializer class.", metavar: "CLASS");
        MaxMessages = Parser.Value("--max-messages", "The number of records to consume before exiting.", metavar: "N");
        SystestEvents = Parser.Flag("--enable-systest-events", "Print an event when the consumer shuts down, for system tests.");
    }

    public ArgumentParser Parser { get; }

    public Argument MaxMessages { get; }

    public Argument SystestEvents { get; }

    protected Argument BootstrapServer { get; }

    protected Argument CommandProperty { get; }

    protected Argument CommandConfig { get; }

    protected abstract Argument ConsumerProperty { get; }

    protected abstract Argument ConsumerConfig { get; }

    protected abstract Argument Property { get; }

    protected abstract Argument FormatterProperty { get; }

    protected abstract Argument Group { get; }

    /// <summary>The path of the consumer's properties file, or null.</summary>
    public string? ClientFile(ArgumentSet options) => options.ValueOf(CommandConfig) ?? options.ValueOf(ConsumerConfig);

    /// <summary>Merges the formatter's properties. The deserializer options override the file, and key=value options override both.</summary>
    public Dictionary<string, string> FormatterProperties(ArgumentSet options)
    {
        var properties = ToolClients.LoadProperties(options.ValueOf(_formatterConfig));
        if (options.ValueOf(_keyDeserializer) is { Length: > 0 } key)
            properties["key.deserializer"] = key;
        if (options.ValueOf(_valueDeserializer) is { Length: > 0 } value)
            properties["value.deserializer"] = value;
        ToolClients.AddKeyValues(properties, options.ValuesOf(Property));
        ToolClients.AddKeyValues(properties, options.ValuesOf(FormatterProperty));
        return properties;
    }

    /// <summary>Rejects a deprecated option that is combined with its replacement, then prints deprecation warnings in the given order.</summary>
    protected void CheckDeprecated(ArgumentSet options, TextWriter output, params (Argument Deprecated, Argument Replacement)[] warnings)
    {
        options.ForbidTogether(ConsumerProperty, CommandProperty);
        options.ForbidTogether(ConsumerConfig, CommandConfig);
        options.ForbidTogether(Property, FormatterProperty);
        foreach (var (old, replacement) in warnings.Where(warning => options.Has(warning.Deprecated)))
            output.WriteLine($"Option {old.Names[0]} is deprecated and will be removed in a future version. Use {replacement.Names[0]} instead.");
    }

    /// <summary>Merges the consumer's properties file and key=value options. The group id is null if none is specified.</summary>
    /// <exception cref="OptionException">The options and the file specify different group ids.</exception>
    protected (Dictionary<string, string> Properties, string? GroupId) LoadProperties(ArgumentSet options)
    {
        var properties = ToolClients.LoadClientProperties(ClientFile(options));
        var extra = new Dictionary<string, string>(StringComparer.Ordinal);
        ToolClients.AddKeyValues(extra, options.ValuesOf(ConsumerProperty));
        ToolClients.AddKeyValues(extra, options.ValuesOf(CommandProperty));
        var groups = new[] { options.ValueOf(Group), properties.GetValueOrDefault("group.id"), extra.GetValueOrDefault("group.id") }
            .OfType<string>()
            .Distinct()
            .ToList();
        if (groups.Count > 1)
            throw new OptionException(
                "The group ids provided in different places (directly using '--group', via '--consumer-property', "
                    + $"or via '{ConsumerConfig.Names[0]}') do not match. "
                    + $"Detected group ids: {string.Join(", ", groups.Select(group => $"'{group}'"))}"
            );
        foreach (var (key, value) in extra)
            properties[key] = value;
        return (properties, groups.SingleOrDefault());
    }
}
