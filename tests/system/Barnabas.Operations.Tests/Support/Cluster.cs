using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Operations.Tests.Support;

/// <summary>The nodes of one test and an admin client for them. Disposal kills the nodes and deletes their files.</summary>
internal sealed class Cluster : IAsyncDisposable
{
    private readonly List<ClusterNode> _nodes = [];
    private readonly List<ClusterNode> _brokers = [];
    private AdminClient? _admin;

    public string Folder { get; } = Directory.CreateTempSubdirectory("barnabas-operations-").FullName;

    public string Id { get; } = Uuid.Random(Random.Shared).ToString();

    public IReadOnlyList<ClusterNode> Brokers => _brokers;

    public IReadOnlyList<string> BootstrapServers => [.. _brokers.Select(node => node.Address)];

    public AdminClient Admin =>
        _admin ??= new AdminClient(
            new AdminClientOptions
            {
                BootstrapServers = BootstrapServers,
                RequestTimeout = TimeSpan.FromSeconds(5),
                ApiTimeout = TimeSpan.FromSeconds(10),
            }
        );

    public ClusterNode this[int id] => _brokers.Single(node => node.Id == id);

    /// <summary>Adds a node without settings. It is not started.</summary>
    public ClusterNode Add(int id, bool isBroker = true)
    {
        var node = new ClusterNode(id, Path.Combine(Folder, isBroker ? $"node{id}" : $"controller{id}"));
        _nodes.Add(node);
        if (isBroker)
            _brokers.Add(node);
        return node;
    }

    public async Task StartAsync()
    {
        foreach (var node in _nodes.Where(node => !node.IsStarted))
            node.Launch();
        foreach (var node in _brokers)
            await node.WaitUntilServingAsync();
        await WaitUntilHealthyAsync();
    }

    public Task CreateTopicAsync(string name, int partitions, short replicationFactor, params (string Key, string Value)[] configs) =>
        Eventually.NoProblemAsync(async () =>
        {
            var topic = new NewTopic
            {
                Name = name,
                PartitionCount = partitions,
                ReplicationFactor = replicationFactor,
                Configs = configs.ToDictionary(config => config.Key, string? (config) => config.Value),
            };
            var error = (await Admin.CreateTopicsAsync([topic]))[name].Error;
            return error is null or { ErrorCode: ErrorCode.TopicAlreadyExists } ? null : error.Message;
        });

    public Task<IReadOnlyList<PartitionDescription>> DescribeAsync(string topic) =>
        Eventually.ResultAsync(async () => (await Admin.DescribeTopicsAsync([topic]))[topic].Value.Partitions);

    /// <summary>Waits until all started brokers are unfenced, no reassignment is in progress, and every replica is in the ISR.</summary>
    public Task WaitUntilHealthyAsync() =>
        Eventually.NoProblemAsync(async () =>
        {
            AssertNoCrash();
            var unfenced = (await Admin.DescribeClusterAsync()).Nodes.Select(node => node.Id).ToHashSet();
            if (_brokers.Find(node => node.IsStarted && !unfenced.Contains(node.Id)) is { } fenced)
                return $"Broker {fenced.Id} is fenced:\n{fenced.OutputTail()}";
            if (await Admin.ListPartitionReassignmentsAsync() is { Count: > 0 } moving)
                return $"Reassigning {string.Join(", ", moving.Keys)}.\n{Warnings()}";
            var topics = await Admin.DescribeTopicsAsync([.. (await Admin.ListTopicsAsync(includeInternal: true)).Select(topic => topic.Name)]);
            var underReplicated =
                from topic in topics
                from partition in topic.Value.Value.Partitions
                where partition.Leader is null || partition.InSyncReplicas.Count < partition.Replicas.Count
                select $"{topic.Key}-{partition.Partition} (ISR {string.Join(',', partition.InSyncReplicas.Select(node => node.Id))})";
            return underReplicated.ToList() is { Count: > 0 } found ? $"Offline or under-replicated: {string.Join(", ", found)}.\n{Warnings()}" : null;
        });

    /// <summary>Waits until the quorum has exactly these voters and all of them have replicated the metadata log.</summary>
    public Task WaitForVotersAsync(params int[] ids) =>
        Eventually.NoProblemAsync(async () =>
        {
            var quorum = await Admin.DescribeMetadataQuorumAsync();
            var voters = quorum.Voters.OrderBy(voter => voter.ReplicaId).ToList();
            return voters.Select(voter => voter.ReplicaId).SequenceEqual(ids) && voters.TrueForAll(voter => voter.LogEndOffset >= quorum.HighWatermark)
                ? null
                : $"The high watermark is {quorum.HighWatermark} and the voters are {string.Join(", ", voters)}.\n{Warnings()}";
        });

    public Task ReassignAsync(IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>?> replicas) =>
        Eventually.NoProblemAsync(async () =>
            (await Admin.AlterPartitionReassignmentsAsync(replicas)).Values.FirstOrDefault(result => !result.IsSuccess).Error?.Message
        );

    public void AssertNoCrash()
    {
        foreach (var node in _nodes)
            Assert.False(node.HasCrashed, $"Node {node.Id} exited unexpectedly:\n{node.OutputTail()}");
    }

    public async ValueTask DisposeAsync()
    {
        if (_admin is not null)
            await _admin.DisposeAsync();
        foreach (var node in _nodes)
            await node.DisposeAsync();
        if (Environment.GetEnvironmentVariable("BARNABAS_KEEP") is null)
            Directory.Delete(Folder, recursive: true);
    }

    /// <summary>The last warnings and errors of each node.</summary>
    public string Warnings() =>
        string.Join(
            '\n',
            _nodes.SelectMany(node =>
                node.Output.Where(line => line.Contains("] WARN ", StringComparison.Ordinal) || line.Contains("] ERROR ", StringComparison.Ordinal))
                    .TakeLast(5)
                    .Select(line => $"Node {node.Id}: {line}")
            )
        );
}
