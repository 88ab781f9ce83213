using Barnabas.Configuration.Brokers;
using Barnabas.Server;
using Barnabas.Trogdor.Specs;

namespace Barnabas.Trogdor;

/// <summary>The nodes of a <c>trogdor.conf</c> file.</summary>
internal sealed record Topology(IReadOnlyList<TrogdorNode> Nodes)
{
    private const string BasicPlatform = "org.apache.kafka.trogdor.basic.BasicPlatform";

    /// <exception cref="HostException">The file is missing or invalid.</exception>
    public static Topology Load(string path)
    {
        var root = new FieldReader(TrogdorJson.ReadFile(path), path);
        if (root.Text("platform") is var platform and not BasicPlatform)
            throw new HostException($"{path}: platform must be {BasicPlatform}, but is '{platform}'");
        return new([.. root.Objects("nodes").Select(node => TrogdorNode.Read(node.Key, node.Value))]);
    }
}

/// <param name="Name">The name by which specs refer to the node.</param>
/// <param name="Hostname">The host to which the coordinator connects.</param>
/// <param name="AgentPort">The agent's port. The coordinator ignores a node whose port is not positive.</param>
/// <param name="CoordinatorPort">The coordinator's port.</param>
/// <param name="BindAddress">The address to listen on, or null for loopback.</param>
/// <param name="AllowedHosts">Additional names that the Host header may contain.</param>
internal sealed record TrogdorNode(string Name, string Hostname, int AgentPort, int CoordinatorPort, string? BindAddress, IReadOnlyList<string> AllowedHosts)
{
    public const string BindAddressKey = "trogdor.bind.address";
    public const string AllowedHostsKey = "trogdor.allowed.hosts";

    public string AgentAddress => HostAndPort.Join(Hostname, AgentPort);

    // As in Kafka, a node may have any other keys.
    public static TrogdorNode Read(string name, FieldReader node) =>
        new(
            name,
            node.Text("hostname", "localhost").Trim('[', ']'),
            node.Int("trogdor.agent.port", 8888, max: ushort.MaxValue),
            node.Int("trogdor.coordinator.port", 8889, max: ushort.MaxValue),
            node.Text(BindAddressKey) is { Length: > 0 } address ? address : null,
            [.. node.Texts(AllowedHostsKey).SelectMany(hosts => hosts.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))]
        );
}
