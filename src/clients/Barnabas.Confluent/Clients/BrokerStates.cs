#nullable enable
using System.Globalization;
using System.Text.Json;
using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using BarnabasNode = Barnabas.Client.Networking.Node;

namespace Confluent.Kafka;

/// <summary>The brokers that a client knows, and the outcome of the last connection attempt to each. Thread-safe.</summary>
internal sealed class BrokerStates
{
    private readonly Lock _gate = new();
    private readonly List<ClusterClient> _clusters = [];
    private readonly Dictionary<int, bool> _isUp = [];
    private readonly HashSet<int> _rejectedLogins = [];

    // Only recent failures prove that all brokers are down: a broker may have recovered without being contacted.
    private readonly HashSet<int> _failedSinceLastSuccess = [];
    private IReadOnlyList<BarnabasNode> _bootstrap = [];
    private IReadOnlyList<BarnabasNode> _learned = [];

    private IReadOnlyList<BarnabasNode> Known => _learned.Count > 0 ? _learned : _bootstrap;

    /// <summary>
    /// Subscribes to the metadata updates of a cluster client. A dependent admin client and its parent client each have their own cluster client.
    /// </summary>
    public void Attach(ClusterClient cluster)
    {
        lock (_gate)
        {
            if (_clusters.Count == 0)
                _bootstrap = cluster.BootstrapNodes;
            cluster.BootstrapNodes = _bootstrap;
            _clusters.Add(cluster);
        }
        cluster.Metadata.Updated += OnMetadata;
    }

    public void Detach(ClusterClient cluster)
    {
        cluster.Metadata.Updated -= OnMetadata;
        lock (_gate)
            _clusters.Remove(cluster);
    }

    /// <summary>Adds bootstrap servers. They are tried first, because the earlier ones may be unreachable.</summary>
    /// <returns>The number of addresses in the list, including those that were known.</returns>
    /// <exception cref="ArgumentException">An address is invalid.</exception>
    public int Add(string brokers)
    {
        ArgumentNullException.ThrowIfNull(brokers);
        var addresses = ClientSettings.ParseAddresses(brokers);
        if (addresses.Length == 0)
            return 0;
        IReadOnlyList<BarnabasNode> added;
        try
        {
            added = BootstrapAddresses.Parse(nameof(brokers), addresses);
        }
        catch (Barnabas.Configuration.ConfigException error)
        {
            throw new ArgumentException(error.Message, nameof(brokers), error);
        }
        lock (_gate)
        {
            foreach (var node in added.Where(node => !_bootstrap.Any(known => (known.Host, known.Port) == (node.Host, node.Port))))
                _bootstrap = [new BarnabasNode(-1 - _bootstrap.Count, node.Host, node.Port), .. _bootstrap];
            _clusters.ForEach(cluster => cluster.BootstrapNodes = _bootstrap);
        }
        return addresses.Length;
    }

    public void OnConnected(BarnabasNode node)
    {
        lock (_gate)
        {
            _isUp[node.Id] = true;
            _failedSinceLastSuccess.Clear();
        }
    }

    /// <summary>Discards the learned brokers, because the client now connects only to the bootstrap servers.</summary>
    public void OnRebootstrap()
    {
        lock (_gate)
            _learned = [];
    }

    /// <summary>Marks the connection failure that follows as an authentication failure.</summary>
    public void OnLoginRejected(BarnabasNode node)
    {
        lock (_gate)
            _rejectedLogins.Add(node.Id);
    }

    /// <returns>The error code, whether the broker was not down before, and the number of brokers if all are down (otherwise 0).</returns>
    public (ErrorCode Code, bool IsNew, int AllDown) OnConnectFailed(BarnabasNode node)
    {
        lock (_gate)
        {
            var isNew = _isUp.GetValueOrDefault(node.Id, true);
            _isUp[node.Id] = false;
            _failedSinceLastSuccess.Add(node.Id);
            var code = _rejectedLogins.Remove(node.Id) ? ErrorCode.Local_Authentication : ErrorCode.Local_Transport;
            return (code, isNew, Known.All(known => _failedSinceLastSuccess.Contains(known.Id)) ? Known.Count : 0);
        }
    }

    /// <summary>Writes the <c>brokers</c> object of the statistics.</summary>
    public void WriteStatistics(Utf8JsonWriter json)
    {
        json.WriteStartObject("brokers");
        lock (_gate)
        {
            foreach (var node in Known.DistinctBy(node => (node.Host, node.Port, Math.Max(node.Id, -1))))
            {
                var address = string.Create(CultureInfo.InvariantCulture, $"{node.Host}:{node.Port}");
                var name = $"{address}/{(node.Id < 0 ? "bootstrap" : node.Id.ToString(CultureInfo.InvariantCulture))}";
                json.WriteStartObject(name);
                json.WriteString("name", name);
                json.WriteNumber("nodeid", Math.Max(node.Id, -1));
                json.WriteString("nodename", address);
                json.WriteString("source", node.Id < 0 ? "configured" : "learned");
                json.WriteString(
                    "state",
                    !_isUp.TryGetValue(node.Id, out var isUp) ? "INIT"
                        : isUp ? "UP"
                        : "DOWN"
                );
                json.WriteEndObject();
            }
        }
        json.WriteEndObject();
    }

    private void OnMetadata(ClusterSnapshot snapshot)
    {
        lock (_gate)
        {
            _learned = [.. snapshot.Nodes.Values];
            _failedSinceLastSuccess.Clear();
        }
    }
}
