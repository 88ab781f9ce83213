using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer;

/// <summary>The options shared by kafka-console-consumer and kafka-console-share-consumer.</summary>
internal abstract class ConsoleConsumerOptionsBase
{
    private readonly OptionSpec _formatterConfig;
    private readonly OptionSpec _keyDeserializer;
    private readonly OptionSpec _valueDeserializer;

    protected ConsoleConsumerOptionsBase(string summary)
    {
        Parser = new OptionParser(summary);
        BootstrapServer = Parser.Value("bootstrap-server", "String: server to connect to", "REQUIRED: The servers to connect to.");
        CommandProperty = Parser.Value("command-property", "String: consumer_prop", "A consumer property, as key=value.");
        CommandConfig = Parser.Value("command-config", "String: config file", "A consumer properties file. --command-property takes precedence.");
        _formatterConfig = Parser.Value("formatter-config", "String: config file", "A file of formatter properties; --formatter-property takes precedence.");
        _keyDeserializer = Parser.Value("key-deserializer", "String: deserializer for keys", "The key deserializer class.");
        _valueDeserializer = Parser.Value("value-deserializer", "String: deserializer for values", "The value deserializer class.");
        MaxMessages = Parser.Value("max-messages", "Integer: num_messages", "The number of records to consume before exiting.");
        SystestEvents = Parser.Flag("enable-systest-events", "Print an event when the consumer shuts down, for system tests.");
    }

    public OptionParser Parser { get; }

    public OptionSpec MaxMessages { get; }

    public OptionSpec SystestEvents { get; }

    protected OptionSpec BootstrapServer { get; }

    protected OptionSpec CommandProperty { get; }

    protected OptionSpec CommandConfig { get; }

    protected abstract OptionSpec ConsumerProperty { get; }

    protected abstract OptionSpec ConsumerConfig { get; }

    protected abstract OptionSpec Property { get; }

    protected abstract OptionSpec FormatterProperty { get; }

    protected abstract OptionSpec Group { get; }

    /// <summary>Merges the formatter's properties. The deserializer options override the file, and key=value options override both.</summary>
    public Dictionary<string, string> FormatterProperties(OptionSet options)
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
    protected void CheckDeprecated(OptionSet options, TextWriter output, params (OptionSpec Deprecated, OptionSpec Replacement)[] warnings)
    {
        options.ForbidTogether(ConsumerProperty, CommandProperty);
        options.ForbidTogether(ConsumerConfig, CommandConfig);
        options.ForbidTogether(Property, FormatterProperty);
        foreach (var (old, replacement) in warnings.Where(warning => options.Has(warning.Deprecated)))
            output.WriteLine($"Option --{old.Names[0]} is deprecated and will be removed in a future version. Use --{replacement.Names[0]} instead.");
    }

    /// <summary>Merges the consumer's properties file and key=value options. The group id is null if none is specified.</summary>
    /// <exception cref="OptionException">The options and the file specify different group ids.</exception>
    protected (Dictionary<string, string> Properties, string? GroupId) LoadProperties(OptionSet options)
    {
        var properties = ToolClients.LoadProperties(options.ValueOf(CommandConfig) ?? options.ValueOf(ConsumerConfig));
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
                    + $"or via '--{ConsumerConfig.Names[0]}') do not match. "
                    + $"Detected group ids: {string.Join(", ", groups.Select(group => $"'{group}'"))}"
            );
        foreach (var (key, value) in extra)
            properties[key] = value;
        return (properties, groups.SingleOrDefault());
    }
}
