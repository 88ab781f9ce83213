using Barnabas.Cli.Framework.Connections;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Cli.Verbs.Admin.Apply.Planning;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Configuration;
using Barnabas.Operations;
using Barnabas.Operations.Probing;
using Barnabas.SchemaRegistry;
using Barnabas.Transport.Tls;
using Barnabas.WebConsole.Connecting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Verbs.Admin.Apply.Clients;

/// <summary>The addresses and credentials of a cluster. A service that is null has its default address on this machine.</summary>
internal sealed record ClusterAddresses(Dictionary<string, string> Kafka, (Uri Url, TlsContext? Tls)? Connect, Dictionary<string, string>? Registry);

/// <summary>The clients of a cluster and its services. A service is contacted only when it is needed.</summary>
internal sealed class ClusterClients : IAsyncDisposable
{
    private const string DefaultRegistryUrl = "http://localhost:8081";

    // A worker's validation may connect to a database.
    private static readonly TimeSpan WorkerRequestTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan WorkerConnectTimeout = TimeSpan.FromSeconds(10);

    private readonly ClientEnvironment _environment;
    private readonly ConnectWorker _worker;
    private readonly SchemaRegistryClient _registry;

    public ClusterClients(ClusterAddresses addresses, ClientEnvironment environment, CancellationToken stop)
    {
        (Addresses, _environment, Stop) = (addresses, environment, stop);
        try
        {
            _registry = new(RegistryProperties.Parse(addresses.Registry ?? new() { [RegistryProperties.UrlKey] = DefaultRegistryUrl }));
        }
        catch (ArgumentException error)
        {
            throw new ConfigException(error.Message);
        }
        var (url, tls) = addresses.Connect ?? (new Uri(ConnectionOptions.DefaultConnectUrl), null);
        _worker = new(url, tls, Time, NullLogger.Instance, (WorkerConnectTimeout, WorkerRequestTimeout));
        Admin = new(AdminClientOptions.Parse(addresses.Kafka), environment);
        Kafka = new(Admin, stop);
        Registry = new(_registry, stop);
        Connect = new(_worker, url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped), Time, stop);
    }

    public ClusterAddresses Addresses { get; }

    public AdminClient Admin { get; }

    public KafkaResources Kafka { get; }

    public RegistryResources Registry { get; }

    public ConnectResources Connect { get; }

    public TimeProvider Time => _environment.Time;

    public CancellationToken Stop { get; }

    public TopicProbe CreateProbe() => new(Admin, ConsumerOptions.Parse(Addresses.Kafka), _environment);

    /// <summary>Reads the current state of the resources that the definitions name.</summary>
    public async Task<ClusterSnapshot> ReadAsync(Definitions wanted)
    {
        var cluster = await ReadKafkaAsync(wanted);
        if (wanted.Subjects.Count > 0)
        {
            var references =
                from subject in wanted.Subjects
                from version in subject.Value.Versions
                from reference in version.Schema.References
                select StoredSubject.TargetOf(subject.Key, reference);
            await ReadRegistryAsync(cluster, async () =>
            {
                await Registry.ReadAsync(wanted.Subjects.Keys.Concat(references), cluster);
                await Registry.ReadIdsAsync(wanted, cluster);
            });
        }
        if (wanted.Connectors.Count > 0)
        {
            await ReadConnectAsync(cluster, async () =>
            {
                await Connect.ReadAsync(wanted.Connectors.Keys, cluster);
                foreach (var (name, connector) in wanted.Connectors)
                    cluster.DefinedSecrets[name] = await Connect.SecretsOfAsync(connector.Values);
                await Connect.ReadOmittedAsync(wanted, cluster);
            });
        }
        return cluster;
    }

    /// <summary>Reads only the topics, ACLs and quotas.</summary>
    public async Task<ClusterSnapshot> ReadKafkaAsync(Definitions wanted)
    {
        var cluster = new ClusterSnapshot();
        await Kafka.ReadTopicsAsync(wanted.Topics.Select(topic => (topic.Key, (Place?)topic.Value.Place)), cluster);
        if (wanted.Acls.Values.FirstOrDefault() is { } acl && !await Kafka.ReadAclsAsync(acl, cluster))
            cluster.Errors.Add(new(acl, "The cluster has no authorizer, so it cannot store or enforce ACLs. Set authorizer.class.name on its nodes."));
        if (wanted.Quotas.Values.FirstOrDefault() is { } quota)
            await Kafka.ReadQuotasAsync(quota.Place, cluster);
        return cluster;
    }

    /// <summary>Runs reads of the registry, and records their failure. Clusters can share a registry, but only one that the user has named.</summary>
    public async Task ReadRegistryAsync(ClusterSnapshot snapshot, Func<Task> read)
    {
        var advice = Addresses.Registry is null ? " Specify the registry with --schema-registry-url." : "";
        try
        {
            if (Addresses.Registry is null && await Registry.ReadClusterIdAsync() != await ReadClusterIdAsync())
                snapshot.Errors.Add(new(null, $"The schema registry at {DefaultRegistryUrl} does not belong to this Kafka cluster.{advice}"));
            else
                await read();
        }
        catch (SchemaRegistryException error)
        {
            snapshot.Errors.Add(new(null, error.Message + advice));
        }
    }

    /// <summary>Runs reads of the cluster's worker, and records their failure.</summary>
    public async Task ReadConnectAsync(ClusterSnapshot snapshot, Func<Task> read)
    {
        try
        {
            await Connect.RequireClusterAsync(await ReadClusterIdAsync());
            await read();
        }
        catch (OperationException error)
        {
            snapshot.Errors.Add(new(null, error.Message));
        }
    }

    public ValueTask DisposeAsync()
    {
        _worker.Dispose();
        _registry.Dispose();
        return Admin.DisposeAsync();
    }

    private async Task<string> ReadClusterIdAsync() => (await Admin.DescribeClusterAsync(cancellationToken: Stop)).ClusterId;
}
