using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Jvm;
using Barnabas.Transport;
using Barnabas.Transport.Sockets;

namespace Barnabas.Cli.Framework;

/// <summary>Creates clients for commands from <c>--bootstrap-server</c> and <c>--command-config</c>.</summary>
internal static class ToolClients
{
    /// <summary>Loads a properties file. Returns an empty dictionary if the path is null.</summary>
    /// <exception cref="VerbException">There is no such file.</exception>
    public static Dictionary<string, string> LoadProperties(string? path) =>
        path is null ? new Dictionary<string, string>(StringComparer.Ordinal) : ConfigFile.Load(path);

    /// <summary>Loads the Kafka client's part of a <c>--command-config</c> file, which may also describe the controllers, Connect and the registry.</summary>
    /// <exception cref="VerbException">There is no such file.</exception>
    public static Dictionary<string, string> LoadClientProperties(string? path)
    {
        var properties = LoadProperties(path).Where(pair => !ServiceSettings.IsServiceKey(pair.Key)).ToDictionary(StringComparer.Ordinal);
        if (properties.ContainsKey("bootstrap.servers"))
            properties.Remove("bootstrap.controllers");
        return properties;
    }

    /// <summary>An admin client.</summary>
    public static AdminClient Admin(VerbContext context, string? bootstrapServers, string? configFile, string? bootstrapControllers = null) =>
        new(AdminOptions(bootstrapServers, configFile, bootstrapControllers), ToolEnvironment.Of(context));

    public static AdminClientOptions AdminOptions(string? bootstrapServers, string? configFile, string? bootstrapControllers = null)
    {
        var properties = LoadClientProperties(configFile);
        if (bootstrapServers is not null)
            properties["bootstrap.servers"] = bootstrapServers;
        if (bootstrapControllers is not null)
        {
            properties.Remove("bootstrap.servers");
            properties["bootstrap.controllers"] = bootstrapControllers;
        }

        return AdminClientOptions.Parse(LoginFile.Complete(properties));
    }

    /// <summary>Creates an admin client from the standard connection options.</summary>
    public static AdminClient Admin(VerbContext context, ArgumentSet options, Argument bootstrapServer, Argument commandConfig) =>
        Admin(context, options.ValueOf(bootstrapServer), options.ValueOf(commandConfig));

    /// <summary>
    /// Checks that at least one host in <c>bootstrap.servers</c> resolves, so that a tool fails once, at startup. Otherwise the producer would report the
    /// failure for each record, and only after the tool has read input.
    /// </summary>
    /// <exception cref="KafkaException">No host resolves.</exception>
    public static async Task RequireAddressAsync(ClientOptions options, CancellationToken stop)
    {
        var hosts = BootstrapAddresses.Parse("bootstrap.servers", options.BootstrapServers).Select(node => node.Host).Distinct().ToList();
        Exception? last = null;
        foreach (var host in hosts)
        {
            try
            {
                await HostNames.OfSystem.ResolveAsync(host, stop);
                return;
            }
            catch (TransportException error)
            {
                last = error.InnerException;
            }
        }

        throw new UnresolvedBootstrapException("bootstrap.servers", hosts, last).Because(FailureCause.BootstrapUnresolved);
    }

    /// <summary>Adds <c>key=value</c> arguments to the properties. A key without a value maps to the empty string.</summary>
    /// <exception cref="VerbException">An argument has an empty key.</exception>
    public static void AddKeyValues(Dictionary<string, string> properties, IEnumerable<string> arguments)
    {
        foreach (var argument in arguments)
        {
            var equals = argument.IndexOf('=', StringComparison.Ordinal);
            var key = (equals < 0 ? argument : argument[..equals]).Trim();
            if (key.Length == 0)
                throw new VerbException($"Invalid command line properties: {argument}");
            properties[key] = equals < 0 ? "" : argument[(equals + 1)..];
        }
    }
}
