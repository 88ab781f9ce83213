using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Diagnostics.ZooKeeperShell;
using Barnabas.Cli.Verbs.Server.Connect;
using Barnabas.Cli.Verbs.Server.Proxy;
using Barnabas.Cli.Verbs.Server.Registry;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Connect.Worker;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.Jvm;
using Barnabas.Server.ZooKeeper;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Sockets;
using Barnabas.WorkerHost;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>Connects the container translators to the process, for each role of <c>barnabas start --in-container</c>.</summary>
internal static class ContainerStart
{
    /// <summary>Runs a role other than the broker.</summary>
    public static Task<int> RunServiceAsync(VerbContext context, ContainerSetup setup, ContainerRole role) =>
        role switch
        {
            ContainerRole.Connect => RunWorkerAsync(context, setup),
            ContainerRole.SchemaRegistry => RunRegistryAsync(context, setup),
            ContainerRole.RestProxy => RunProxyAsync(context, setup),
            ContainerRole.Console => RunConsoleAsync(context, setup),
            _ => RunZooKeeperAsync(context, setup),
        };

    public static Task<int> RunRegistryAsync(VerbContext context, ContainerSetup setup)
    {
        ApplyJvmOptions(setup);
        return RegistryRunner.RunAsync(context, setup.Properties, "The SCHEMA_REGISTRY_ environment", setup.Warning);
    }

    public static Task<int> RunWorkerAsync(VerbContext context, ContainerSetup setup)
    {
        const string Source = "The CONNECT_ environment";
        try
        {
            return ConnectRunner.RunAsync(context, WorkerConfig.Distributed(WorkerLogins.Complete(setup.Properties)), Source, [], setup.Warning);
        }
        catch (ConfigException error)
        {
            throw new VerbException($"{Source}: {error.Message}", error);
        }
    }

    public static Task<int> RunZooKeeperAsync(VerbContext context, ContainerSetup setup)
    {
        CheckWritable(setup.Properties["dataDir"].Trim());
        return ZooKeeperStandIn.RunInContainerAsync(context, setup, onDemand: false, ListBrokersAsync);
    }

    /// <summary>Lists the live brokers. A controller without a quorum knows none.</summary>
    public static async Task<IEnumerable<int>> ListBrokersAsync(string controller, CancellationToken cancellation)
    {
        var properties = new Dictionary<string, string>
        {
            ["bootstrap.controllers"] = controller,
            ["request.timeout.ms"] = "3000",
            ["default.api.timeout.ms"] = "3000",
        };
        await using var source = new ControllerMetadataSource(new AdminClient(AdminClientOptions.Parse(properties), ClientEnvironment.ForProgram()));
        try
        {
            return (await source.ListBrokersAsync(cancellation)).Select(broker => broker.Id).Order();
        }
        catch (Exception error) when (error is KafkaException or TimeoutException or HostException)
        {
            return [];
        }
    }

    public static ContainerSetup Read(ContainerHost host, ContainerRole role, string folder)
    {
        var setup = ReadRole(host, role, folder);
        if (role is ContainerRole.Connect or ContainerRole.SchemaRegistry or ContainerRole.RestProxy or ContainerRole.ZooKeeper)
            KafkaUiVariables.Ignore(setup);
        if (role is ContainerRole.Connect or ContainerRole.SchemaRegistry or ContainerRole.Console or ContainerRole.ZooKeeper)
            RestProxyVariables.Ignore(setup);
        return setup;
    }

    private static ContainerSetup ReadRole(ContainerHost host, ContainerRole role, string folder) =>
        role switch
        {
            ContainerRole.Connect => ConnectVariables.Read(host, JvmOptions.Current),
            ContainerRole.SchemaRegistry => SchemaRegistryVariables.Read(host),
            ContainerRole.RestProxy => RestProxyVariables.Read(host),
            ContainerRole.Console => KafkaUiVariables.Read(host),
            ContainerRole.ZooKeeper => ZooKeeperVariables.Read(
                host,
                JvmOptions.Parse("zookeeper-server-start", host.Variables.GetValueOrDefault, host.ReadFile),
                folder
            ),
            _ => ContainerSettings.Read(host, JvmOptions.Current),
        };

    /// <summary>Derives a broker's listeners and data directory.</summary>
    public static void CompleteBroker(ContainerSetup setup, Dictionary<string, string> defaults, string host, int port)
    {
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
        context.Out.Write(TextOf(properties));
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
        if (setup.ScramUsersToCreate.Count > 0)
            await ContainerUsers.CreateAsync(config, setup.ScramUsersToCreate, ClientEnvironment.ForProgram() with { Time = context.Time }, context.Stop);
        WriteClientFiles(context, setup);
        return config;
    }

    private static Task<int> RunProxyAsync(VerbContext context, ContainerSetup setup)
    {
        ApplyJvmOptions(setup);
        return RestProxyStartVerb.RunAsync(context, setup.Properties, "The KAFKA_REST_ environment", setup.Warning);
    }

    private static Task<int> RunConsoleAsync(VerbContext context, ContainerSetup setup)
    {
        ApplyJvmOptions(setup);
        return ClusterListRunner.RunInContainerAsync(context, setup);
    }

    // The role was unknown when the process read its options, so a variable such as SCHEMA_REGISTRY_OPTS was not applied.
    private static void ApplyJvmOptions(ContainerSetup setup)
    {
        JvmSecurityProperties.Check(setup.Jvm);
        setup.Jvm.ApplyToProcess();
    }

    // Health checks and scripts for Bitnami's image pass these files to the tools. A file that the user supplied is never replaced.
    private static void WriteClientFiles(VerbContext context, ContainerSetup setup)
    {
        const string Header = "\n# Generated from the environment.\n";
        foreach (var name in setup.ClientProperties.Count > 0 ? ["producer.properties", "consumer.properties"] : (string[])[])
        {
            var path = MountedFiles.BitnamiDirectory + name;
            if (!File.Exists(path) || ContainerVolumes.IsInVolume(setup.Host, path))
                continue;
            try
            {
                var shipped = File.ReadAllText(Path.Combine(context.Home, "config", name));
                if (File.ReadAllText(path).Split(Header)[0] == shipped)
                    File.WriteAllText(path, shipped + Header + TextOf(setup.ClientProperties));
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                setup.Warnings.Add($"Failed to add the security settings to {path}: {error.Message.TrimEnd('.')}");
            }
        }
    }

    private static string TextOf(IReadOnlyDictionary<string, string> properties) =>
        string.Concat(
            properties
                .OrderBy(pair => pair.Key, StringComparer.Ordinal)
                .Select(pair => $"{pair.Key}={pair.Value.Replace(@"\", @"\\", StringComparison.Ordinal).ReplaceLineEndings(@"\n")}\n")
        );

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
