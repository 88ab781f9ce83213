using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer;

/// <summary>The formatter options shared by both console consumers.</summary>
/// <param name="Config">A file of properties.</param>
/// <param name="KeyDeserializer">Overrides the file.</param>
/// <param name="ValueDeserializer">Overrides the file.</param>
/// <param name="Former">The deprecated key=value option. Overrides the file and the deserializer options.</param>
/// <param name="Property">The key=value option, which has the highest precedence.</param>
internal sealed record FormatterProperties(OptionSpec Config, OptionSpec KeyDeserializer, OptionSpec ValueDeserializer, OptionSpec Former, OptionSpec Property)
{
    /// <summary>Merges the options into the formatter's properties.</summary>
    public Dictionary<string, string> Of(OptionSet options)
    {
        var properties = ToolClients.LoadProperties(options.ValueOf(Config));
        if (options.ValueOf(KeyDeserializer) is { Length: > 0 } key)
            properties["key.deserializer"] = key;
        if (options.ValueOf(ValueDeserializer) is { Length: > 0 } value)
            properties["value.deserializer"] = value;
        ToolClients.AddKeyValues(properties, options.ValuesOf(Former));
        ToolClients.AddKeyValues(properties, options.ValuesOf(Property));
        return properties;
    }
}
