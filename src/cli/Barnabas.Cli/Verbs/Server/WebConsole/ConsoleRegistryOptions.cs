using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.SchemaRegistry;

namespace Barnabas.Cli.Verbs.Server.WebConsole;

/// <summary>The schema registry options of barnabas console.</summary>
internal sealed class ConsoleRegistryOptions(ArgumentParser parser)
{
    private readonly Argument _url = parser.Value("--schema-registry", "The schema registry with which records are decoded and produced.", metavar: "URL");
    private readonly Argument _config = parser.Value(
        "--schema-registry-config",
        "A properties file for the schema registry: basic.auth.*, bearer.auth.* and schema.registry.ssl.*. All console users share these credentials.",
        metavar: "FILE"
    );

    public bool AreSet(ArgumentSet options) => options.Has(_url) || options.Has(_config);

    /// <returns>Null if neither option is set.</returns>
    public SchemaRegistryClient? CreateClient(ArgumentSet options)
    {
        if (!AreSet(options))
            return null;
        var properties = ToolClients.LoadProperties(options.ValueOf(_config));
        if (properties.Keys.FirstOrDefault(key => !RegistryProperties.IsKnown(key)) is { } unknown)
            throw new VerbException($"--schema-registry-config: {unknown} is not a schema registry property");
        if (options.ValueOf(_url) is { } url)
            properties["schema.registry.url"] = url;
        // A user is waiting for the page.
        properties.TryAdd("max.retries", "0");
        try
        {
            return new SchemaRegistryClient(RegistryProperties.Parse(properties));
        }
        catch (ArgumentException error)
        {
            throw new VerbException($"--schema-registry: {error.Message}", error);
        }
    }
}
