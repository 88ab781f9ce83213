using Barnabas.Configuration.Brokers;
using Barnabas.Server.Container;
using Barnabas.Server.Logging;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Sockets;

namespace Barnabas.Server.ZooKeeper;

/// <summary>Runs the KRaft controller that replaces a ZooKeeper server.</summary>
internal static class ZooKeeperStandIn
{
    private const string ContainerSource = "The ZooKeeper container";

    public static Task<int> RunAsync(HostContext context, string source, IReadOnlyDictionary<string, string> properties, string? warning = null)
    {
        var config = BrokerConfig.Create(ZooKeeperFile.Translate(source, properties));
        var words = WordsOf(context, properties, hasController: true);
        return NodeRunner.RunAsync(
            context,
            config,
            source,
            LogConsole.OfServer(context),
            warning: warning,
            wrapControllerTransport: transport => new FourLetterTransport(transport, words)
        );
    }

    /// <param name="context">The process.</param>
    /// <param name="setup">The translated variables.</param>
    /// <param name="onDemand">Whether to start the controller only when a broker connects.</param>
    /// <exception cref="HostException">ZooKeeper's security settings cannot be honoured.</exception>
    public static async Task<int> RunInContainerAsync(HostContext context, ContainerSetup setup, bool onDemand)
    {
        var properties = setup.Properties;
        if (ZooKeeperFile.IsEnsemble(ContainerSource, properties) || properties.ContainsKey("secureClientPort"))
            ZooKeeperSecurity.Check(ContainerSource, properties, setup.Jvm);
        var secured = ZooKeeperSecurity.FindSettings(properties, setup.Jvm);
        var client = BrokerConfig.Create(ZooKeeperFile.Translate(ContainerSource, properties)).Listeners[^1];
        if (!onDemand)
        {
            var role =
                secured.Count == 0
                    ? "It runs a KRaft controller for Barnabas brokers"
                    : $"It runs no controller and supports only one secured broker, because {string.Join(", ", secured)} cannot be carried over";
            await context.Out.WriteLineAsync($"ZooKeeper stand-in binding to port {client.Port}. {role}. Other ZooKeeper clients are not supported.");
            await context.Out.FlushAsync(context.Stop);
        }
        if (onDemand || secured.Count > 0)
        {
            var words = WordsOf(context, properties, hasController: secured.Count == 0);
            await using var listener = await new SocketTransport().ListenAsync(client.Host, client.Port);
            do
            {
                await words.ServeUntilKafkaRequestAsync(listener, context.Stop);
            } while (secured.Count > 0);
        }
        return await RunAsync(context, ContainerSource, properties, setup.Warning);
    }

    private static FourLetterWords WordsOf(HostContext context, IReadOnlyDictionary<string, string> properties, bool hasController) =>
        new(new PhysicalDisk(), properties["dataDir"].Trim(), hasController, context.Time);
}
