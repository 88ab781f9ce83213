using Barnabas.Broker.Node;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Client;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Security;
using Barnabas.RestProxy;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Server.Proxy;

/// <summary>The REST Proxy options of barnabas start.</summary>
internal sealed class EmbeddedProxyOptions(ArgumentParser parser)
{
    public const string DefaultListener = "http://localhost:8082";

    private readonly Argument _enabled = parser.Flag("--rest-proxy", "Runs a REST Proxy, which accepts records over HTTP, in the same process.");
    private readonly Argument _listener = parser.Value("--rest-proxy-listener", "The URL of the REST Proxy.", defaultValue: DefaultListener, metavar: "URL");
    private readonly Argument _overrides = parser.Value("--rest-proxy-override", "Sets a REST Proxy property; may be repeated.", metavar: "KEY=VALUE");

    /// <returns>The properties that the options set, or null if the node runs no proxy.</returns>
    public Dictionary<string, string>? Read(ArgumentSet options)
    {
        if (!options.Has(_enabled))
        {
            return options.Has(_listener) || options.Has(_overrides)
                ? throw new VerbException("--rest-proxy-listener and --rest-proxy-override require --rest-proxy")
                : null;
        }
        var properties = new Dictionary<string, string>(StringComparer.Ordinal);
        if (options.Has(_listener))
            properties["listeners"] = options.Required(_listener);
        Overrides.Apply(properties, [.. options.ValuesOf(_overrides).Select(text => "--override=" + text)]);
        return properties;
    }
}

/// <summary>The proxy of <c>barnabas start --rest-proxy</c>, which runs in the node's process and never uses the node's credentials.</summary>
internal static class EmbeddedProxy
{
    /// <returns>The proxy, or null if it does not run, and its status for the start output.</returns>
    public static async Task<(ProxyServer? Proxy, string Status)> StartAsync(
        BrokerNode node,
        BrokerConfig config,
        Dictionary<string, string> properties,
        ClientEnvironment clients
    )
    {
        if (NodeConsoleAccess.Of(config) is not { } access)
            return Fail(
                "The node is secured, and no listener accepts SCRAM or PLAIN without a client certificate. Run kafka-rest-start with its own credentials."
            );
        try
        {
            foreach (var (key, value) in NodeConsole.ClientPropertiesOf(node, access))
                properties.TryAdd(key == "bootstrap.servers" ? key : "client." + key, value);
            PasswordPlaceholders.Check(properties, properties);
            properties.Remove(PasswordPlaceholders.UncheckedKeys);
            var server = await ProxyServer.StartAsync(properties, clients, clients.Transport);
            return (server, server.Addresses[0].Replace("[::]", "localhost", StringComparison.Ordinal));
        }
        catch (ConfigException error)
        {
            throw new VerbException("The REST Proxy cannot start: " + error.Message, error);
        }
        catch (IOException error)
        {
            return Fail(error.Message);
        }

        (ProxyServer?, string) Fail(string problem)
        {
            ServerLogMessages.ProxyNotStarted(clients.LoggerFactory.CreateLogger("Barnabas.Server"), problem);
            return (null, $"the REST Proxy does not run: {problem}");
        }
    }
}
