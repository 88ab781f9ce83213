using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Server.Connect;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Connect.Worker;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.Jvm;
using Barnabas.Server.ZooKeeper;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Sockets;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>Connects the container translators to the process, for each role of <c>barnabas start --in-container</c>.</summary>
internal static class ContainerStart
{
    public static Task<int> RunWorkerAsync(VerbContext context, ContainerSetup setup)
    {
        const string Source = "The CONNECT_ environment";
        try
        {
            return ConnectRunner.RunAsync(context, WorkerConfig.Distributed(WorkerLogins.Complete(setup.Properties)), Source, [], setup.Warning);
        }
        catch (ConfigException error)
        {
            throw new VerbException($"{Source}: {error.Message}");
        }
    }

    public static Task<int> RunZooKeeperAsync(VerbContext context, ContainerSetup setup)
    {
        CheckWritable(setup.Properties["dataDir"].Trim());
        return ZooKeeperStandIn.RunInContainerAsync(context, setup, onDemand: false);
    }

    public static ContainerSetup Read(ContainerHost host, ContainerRole role, string folder) =>
        role switch
        {
            ContainerRole.Connect => ConnectVariables.Read(host, JvmOptions.Current),
            ContainerRole.ZooKeeper => ZooKeeperVariables.Read(
                host,
                JvmOptions.Parse("zookeeper-server-start", host.Variables.GetValueOrDefault, host.ReadFile),
                folder
            ),
            _ => ContainerSettings.Read(host, JvmOptions.Current),
        };

    /// <summary>Derives a broker's listeners and data directory.</summary>
    public static void CompleteBroker(VerbContext context, ContainerSetup setup, Dictionary<string, string> defaults, string host, int port)
    {
        defaults["barnabas.membership.dir"] = context.LogDirectory;
        ContainerListeners.Apply(setup, defaults, host, port);
        if (ContainerVolumes.Apply(setup.Properties, defaults["log.dirs"], setup.Host) is { } warning)
            setup.Warnings.Add(warning);
    }

    /// <summary>Prints the configuration as a properties file. ZooKeeper-era settings are not translated.</summary>
    public static void Print(VerbContext context, ContainerSetup setup, IReadOnlyDictionary<string, string>? brokerDefaults)
    {
        IReadOnlyDictionary<string, string> properties = setup.Properties;
        if (brokerDefaults is not null && SingleZooKeeper.IsRequested(properties))
            setup.Properties.TryAdd("log.dirs", brokerDefaults["log.dirs"]);
        else if (brokerDefaults is not null)
            properties = NodeConfiguration.Create(properties, brokerDefaults, setup.Jvm).UnresolvedProperties;
        foreach (var (key, value) in properties.OrderBy(pair => pair.Key, StringComparer.Ordinal))
            context.Out.Write($"{key}={value.Replace(@"\", @"\\", StringComparison.Ordinal).ReplaceLineEndings(@"\n")}\n");
    }

    public static async Task<BrokerConfig> ResolveBrokerAsync(VerbContext context, ContainerSetup setup, IReadOnlyDictionary<string, string> defaults)
    {
        var probe = new ZooKeeperProbe(new SocketTransport(), context.Time, context.Out);
        var quorum = new ContainerQuorum(SingleZooKeeper.OfProcess(context, setup.Jvm), probe, new PhysicalDisk());
        var config = await quorum.ResolveAsync(setup, defaults, context.Stop);
        if (!config.GetBoolean(BrokerConfig.ControllerListenerEnable) && !setup.Properties.ContainsKey(BrokerConfig.ControllerListenerEnable))
        {
            setup.Warnings.Add(
                "This node is secured, so its default PLAINTEXT controller listener is not bound and other nodes cannot join. "
                    + $"To bind it, secure it in listener.security.protocol.map or set {BrokerConfig.ControllerListenerEnable}=true"
            );
        }
        CheckWritable(config.MetadataLogDir);
        return config;
    }

    // Docker creates a missing bind mount as root, which is the most common reason for a failed first start.
    private static void CheckWritable(string directory)
    {
        var existing = Path.GetFullPath(directory);
        while (!Directory.Exists(existing))
            existing = Path.GetDirectoryName(existing)!;
        try
        {
            File.Create(Path.Combine(existing, ".barnabas-write-test"), bufferSize: 1, FileOptions.DeleteOnClose).Dispose();
        }
        catch (UnauthorizedAccessException)
        {
            throw new VerbException(
                $"The data directory {directory} is not writable by the container's user (UID 1000 by default). "
                    + "Run chown -R 1000 on the host directory, or set user: root (or the directory's owner) on the service"
            );
        }
        catch (IOException error) when (error.IsDiskFull())
        {
            // A node can start on a full disk, and reports that condition itself.
        }
    }
}
