using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Formatting;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Server.Jvm;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Transport;
using Barnabas.Transport.Sockets;
using OffsetAndEpoch = Barnabas.Raft.OffsetAndEpoch;

namespace Barnabas.Server.ZooKeeper;

/// <summary>
/// Chooses the controller of a broker whose <c>zookeeper.connect</c> lists one server. A broker with existing data keeps the controller that it used
/// before. A new broker uses the controller at that address, and runs its own controller only if the address is a loopback address on which nothing
/// listens.
/// </summary>
/// <param name="transport">The network.</param>
/// <param name="disk">The file system.</param>
/// <param name="time">The clock.</param>
/// <param name="jvm">The JVM options, which name the JAAS file.</param>
/// <param name="isStarting">Whether a zookeeper-server-start process for a client port exists.</param>
internal sealed class SingleZooKeeper(ITransport transport, IDisk disk, TimeProvider time, JvmOptions jvm, Func<int, bool> isStarting)
{
    // Three seconds in total, because scripts start both processes at once.
    private const int Attempts = 30;
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private bool ReplacesOpenZooKeeper { get; init; }

    public static SingleZooKeeper OfProcess(HostContext context, JvmOptions jvm) =>
        new(new SocketTransport(), new PhysicalDisk(), context.Time, jvm, port =>
            RunningNodes
                .Find(context)
                .Exists(node => node.IsZooKeeper && node.ReadProperties() is { } file && file.GetValueOrDefault("clientPort", "2181").Trim() == $"{port}")
        );

    /// <summary>Returns a copy that lets a secured broker use a stand-in whose ZooKeeper service had no authentication either.</summary>
    public SingleZooKeeper ForOpenZooKeeper() => new(transport, disk, time, jvm, isStarting) { ReplacesOpenZooKeeper = true };

    /// <param name="file">The broker's file, for messages.</param>
    /// <param name="fileProperties">The properties of the file.</param>
    /// <param name="standalone">Their default translation, in which the broker runs its own controller.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The configuration to start with, and a warning to log, or null.</returns>
    /// <exception cref="HostException">The address is invalid, or a secured broker would have to use an unsecured controller.</exception>
    public async Task<(BrokerConfig Config, string? Warning)> ResolveAsync(
        string file,
        IReadOnlyDictionary<string, string> fileProperties,
        BrokerConfig standalone,
        CancellationToken cancellation
    )
    {
        // A file that configures a quorum or a controller listener is used as it is.
        if (
            LegacyProperties.ZooKeeperServers(standalone.StaticProperties) is not [var server]
            || standalone.QuorumVoters.Count + standalone.QuorumBootstrapServers.Count > 0
            || fileProperties.GetValueOrDefault("listeners", "").Contains(standalone.ControllerListenerNames[0] + "://", StringComparison.OrdinalIgnoreCase)
        )
            return (standalone, null);
        var directory = LogDirStatus.Read(disk, Path.GetFullPath(standalone.MetadataLogDir));
        if (directory is { IsEmpty: false, Properties: null or { Version: 0 } })
            return (standalone, null);
        if (await ReasonToRunAloneAsync(file, server, standalone, directory, cancellation) is { } reason)
            return (standalone, $"This broker runs its own controller and forms a single-node cluster, which other brokers cannot join: {reason}");
        try
        {
            var properties = LegacyProperties.UseZooKeeperController(fileProperties, server);
            return (NodeConfiguration.Create(properties, new Dictionary<string, string>(), jvm, ReplacesOpenZooKeeper), null);
        }
        catch (ConfigException error)
        {
            throw new HostException($"{file}: zookeeper.connect={server}: {error.Message}", error);
        }
    }

    /// <summary>Whether the settings list ZooKeeper servers and no KRaft quorum.</summary>
    public static bool IsRequested(IReadOnlyDictionary<string, string> configured) =>
        LegacyProperties.ZooKeeperServers(configured).Length > 0
        && !configured.Keys.Any(key => key is "process.roles" or "controller.quorum.voters" or "controller.quorum.bootstrap.servers");

    /// <summary>Builds the configuration of a properties file, which may be the shipped file with ZooKeeper-era lines added.</summary>
    /// <returns>The configuration to start with, and a warning to log, or null.</returns>
    public async Task<(BrokerConfig Config, string? Warning)> ResolveFileAsync(
        string file,
        Dictionary<string, string> properties,
        CancellationToken cancellation
    )
    {
        var edited = ShippedProperties.AsZooKeeperEra(properties);
        var canRunAsWritten = edited is not null && ListenerText.HasController(properties);
        if (canRunAsWritten && Create(properties) is var written && HasOwnQuorum(Path.GetFullPath(written.MetadataLogDir), written.NodeId))
            return (written, $"zookeeper.connect is not used, because {written.MetadataLogDir} holds the data of a cluster with its own controller");
        var config = Create(edited ?? properties);
        if (!config.IsZooKeeperEra)
            return (config, null);
        var (resolved, warning) = await ResolveAsync(file, edited ?? properties, config, cancellation);
        return (canRunAsWritten && resolved.IsController ? Create(properties) : resolved, warning);

        BrokerConfig Create(Dictionary<string, string> settings) => NodeConfiguration.Create(settings, new Dictionary<string, string>(), jvm);
    }

    /// <summary>Chooses the controller for <c>barnabas start</c>, whose single-node defaults would otherwise override zookeeper.connect.</summary>
    /// <param name="configured">The properties that the user set.</param>
    /// <param name="defaults">The defaults of the command.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The configuration of a broker that uses the controllers at zookeeper.connect, or null if the defaults apply; and a warning, or null.</returns>
    public async Task<(BrokerConfig? Config, string? Warning)> ResolveWithDefaultsAsync(
        IReadOnlyDictionary<string, string> configured,
        IReadOnlyDictionary<string, string> defaults,
        CancellationToken cancellation
    )
    {
        if (!IsRequested(configured) || ListenerText.HasController(configured))
            return (null, null);
        var directory = Path.GetFullPath(
            configured.GetValueOrDefault("metadata.log.dir") ?? configured.GetValueOrDefault("log.dirs", defaults["log.dirs"]).Split(',')[0].Trim()
        );

        if (HasOwnQuorum(directory, int.TryParse(configured.GetValueOrDefault("node.id") ?? configured.GetValueOrDefault("broker.id"), out var id) ? id : 1))
            return (null, $"zookeeper.connect is not used, because {directory} holds the data of a single-node cluster");
        var brokerDefaults = defaults
            .Where(pair =>
                pair.Key is not ("process.roles" or "node.id")
                && !pair.Key.StartsWith("controller.", StringComparison.Ordinal)
                && (pair.Key != "advertised.listeners" || !configured.ContainsKey("listeners"))
            )
            .ToDictionary();
        brokerDefaults["listeners"] = defaults["listeners"].Split(',')[0];
        var fileProperties = brokerDefaults.Where(pair => !configured.ContainsKey(pair.Key)).Concat(configured).ToDictionary();
        var standalone = NodeConfiguration.Create(configured, brokerDefaults, jvm, ReplacesOpenZooKeeper);
        var (config, warning) = await ResolveAsync("The command line", fileProperties, standalone, cancellation);
        return (config.IsController ? null : config, warning);
    }

    private async Task<string?> ReasonToRunAloneAsync(string file, string server, BrokerConfig config, LogDirStatus directory, CancellationToken cancellation)
    {
        if (!directory.IsEmpty)
            return HasOwnQuorum(directory.Path, config.NodeId) ? $"{directory.Path} holds the data of such a cluster, so zookeeper.connect is not used" : null;
        if (!HostAndPort.TrySplit(server, out var host, out var digits) || !ushort.TryParse(digits, out var port))
            throw new HostException($"{file}: zookeeper.connect={server} is not host:port");
        if (!IsOnThisMachine(host))
            return null;
        if (!ReplacesOpenZooKeeper && NodeConfiguration.RejectsUnsecuredController(config, jvm))
            return $"it is secured, and a controller at {server} would not be. For several secured brokers, write a KRaft configuration";
        return await ListensAsync(host, port, cancellation)
            ? null
            : $"nothing listens on zookeeper.connect={server}. For several brokers, run zookeeper-server-start.sh first, and start them on empty log.dirs";
    }

    /// <summary>
    /// Whether the existing metadata shows that this node was a voter, and therefore ran its own controller. Only a voter is ever the leader or votes for
    /// itself, and only a voter is formatted with a bootstrap snapshot.
    /// </summary>
    public bool HasOwnQuorum(string directory, int nodeId)
    {
        var log = Path.Combine(directory, LogDirStatus.MetadataLogName);
        if (disk.FileExists(Path.Combine(log, SnapshotFiles.Name(OffsetAndEpoch.Bootstrap))))
            return true;
        var path = Path.Combine(log, ElectionState.FileName);
        try
        {
            return disk.FileExists(path) && ElectionState.FromJson(disk.ReadAllBytes(path)) is var state && (state.LeaderId ?? state.VotedFor?.Id) == nodeId;
        }
        catch (InvalidDataException error)
        {
            throw new HostException($"{path}: {error.Message}", error);
        }
    }

    // A connection to the wildcard address also stays on this machine.
    public static bool IsOnThisMachine(string host) => HostAndPort.IsLoopback(host) || host == "0.0.0.0";

    private async Task<bool> ListensAsync(string host, int port, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            try
            {
                await (await transport.ConnectAsync(host, port, cancellation)).DisposeAsync();
                return true;
            }
            catch (TransportException)
            {
                await Task.Delay(Backoff, time, cancellation);
            }
        }
        return isStarting(port);
    }
}
