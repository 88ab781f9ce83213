using Barnabas.Cli.Framework.Arguments;
using Barnabas.Configuration;
using Barnabas.Server.Jvm;
using Barnabas.Transport.Tls;
using Barnabas.WebConsole;

namespace Barnabas.Cli.Framework.Connections;

/// <summary>The connection options of the commands that Kafka does not have: the brokers, and on request Kafka Connect and the schema registry.</summary>
internal sealed class ConnectionOptions(ArgumentParser parser)
{
    public const string DefaultConnectUrl = "http://localhost:8083";

    private readonly Argument _servers = parser.Value(
        "--bootstrap-server",
        "The brokers to connect to.",
        defaultValue: LocalNode.DefaultAddress,
        metavar: "HOST:PORT"
    );

    private readonly Argument _file = parser.Value(
        "--command-config",
        $"Client properties, such as security settings. Replaces the file of {ConnectionFile.Variable}.",
        metavar: "FILE"
    );

    /// <summary>Declares <c>--connect</c>, for <see cref="ConnectOf"/>.</summary>
    public Argument AddConnect() =>
        parser.Value(
            "--connect",
            $"Kafka Connect's REST API, with an optional USER:PASSWORD@. Defaults to connect.url, or {DefaultConnectUrl}.",
            metavar: "URL"
        );

    /// <summary>Declares <c>--schema-registry-url</c>, for <see cref="RegistryOf"/>.</summary>
    public Argument AddRegistry() => parser.Value("--schema-registry-url", "The schema registry. Defaults to schema.registry.url.", metavar: "URL");

    /// <summary>Returns the properties of the Kafka clients.</summary>
    public Dictionary<string, string> ClientPropertiesOf(ArgumentSet call)
    {
        var properties = ToolClients.LoadClientProperties(call.ValueOf(_file));
        properties["bootstrap.servers"] = call.Required(_servers);
        return LoginFile.Complete(properties);
    }

    /// <summary>Returns the worker's URL with its login, and its stores for HTTPS. Returns null if neither the option nor the file names a worker.</summary>
    public (Uri Url, TlsContext? Tls)? ConnectOf(ArgumentSet call, Argument option, TimeProvider time)
    {
        var settings = ServiceSettings
            .Connect.Read(call.ValueOf(_file), call.ValueOf(option))
            .ToDictionary(pair => pair.Key[ServiceSettings.ConnectPrefix.Length..], pair => pair.Value);
        try
        {
            var (url, tls) = ClusterList.ReadConnect(ServiceSettings.ConnectPrefix, settings, time);
            return url is null ? null : (url, tls);
        }
        catch (ConfigException error) when (call.Has(option))
        {
            throw parser.Error($"argument {option}: {error.Message}");
        }
    }

    /// <summary>Returns the properties of the registry client, or null if neither the option nor the file names a registry.</summary>
    public Dictionary<string, string>? RegistryOf(ArgumentSet call, Argument option) =>
        ServiceSettings.Registry.Read(call.ValueOf(_file), call.ValueOf(option)) is var settings && settings.ContainsKey(ServiceSettings.Registry.UrlKey)
            ? settings
            : null;
}
