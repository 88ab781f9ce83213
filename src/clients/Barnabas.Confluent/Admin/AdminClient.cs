#nullable enable
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Protocol.Messages;
using Confluent.Kafka.Admin;

namespace Confluent.Kafka;

/// <summary>Delegates to the Barnabas admin client and converts the results to Confluent.Kafka types. Thread-safe.</summary>
internal sealed partial class AdminClient : IAdminClient
{
    private readonly Barnabas.Client.Admin.AdminClient _client;
    private readonly IDisposable? _owned;

    /// <param name="handle">The handle that provides the configuration and credentials.</param>
    /// <param name="owned">A resource to dispose with this client.</param>
    public AdminClient(Handle handle, IDisposable? owned)
    {
        Handle = handle;
        _owned = owned;
        var environment = handle.Events!.CreateEnvironment(retriesLogin: false);
        _client = Blocking.Start(() => new Barnabas.Client.Admin.AdminClient(handle.Settings!.AdminOptions(), environment));
        handle.Events.Brokers.Attach(_client.Cluster);
    }

    public Handle Handle { get; }

    public string Name => Handle.Settings!.Name;

    public int AddBrokers(string brokers) => Handle.Events!.Brokers.Add(brokers);

    public void SetSaslCredentials(string username, string password) => Handle.Events!.SetSaslCredentials(username, password);

    public Metadata GetMetadata(TimeSpan timeout) => ReadMetadata(null, timeout);

    public Metadata GetMetadata(string topic, TimeSpan timeout) => ReadMetadata(topic ?? throw new ArgumentNullException(nameof(topic)), timeout);

    public List<GroupInfo> ListGroups(TimeSpan timeout) => ListGroups(_ => true, Deadline.Finite(timeout));

    public GroupInfo? ListGroup(string group, TimeSpan timeout)
    {
        ArgumentNullException.ThrowIfNull(group);
        return ListGroups(id => id == group, Deadline.Finite(timeout)).FirstOrDefault();
    }

    public Task<DescribeClusterResult> DescribeClusterAsync(DescribeClusterOptions? options) =>
        Run(async () =>
        {
            var cluster = await _client.DescribeClusterAsync(options?.IncludeAuthorizedOperations ?? false, timeout: options?.RequestTimeout);
            return new DescribeClusterResult
            {
                ClusterId = cluster.ClusterId,
                Controller = ToNode(cluster.Controller),
                Nodes = [.. cluster.Nodes.Select(node => ToNode(node)!)],
                AuthorizedOperations = Operations(cluster.AuthorizedOperations),
            };
        });

    public void Dispose()
    {
        Handle.Events!.Brokers.Detach(_client.Cluster);
        Blocking.Run(() => _client.DisposeAsync().AsTask());
        _owned?.Dispose();
    }

    /// <summary>Runs a call outside the caller's synchronization context and converts request-level errors to Confluent.Kafka exceptions.</summary>
    private static Task<T> Run<T>(Func<Task<T>> call) =>
        Blocking.Start(async () =>
        {
            try
            {
                return await call();
            }
            catch (BarnabasException error)
            {
                throw new KafkaException(error.ToError(), error);
            }
        });

    // Argument errors are thrown by the call, not by its task.
    private static List<T> RequireNames<T>(IEnumerable<T> items, Func<T, string?> nameOf, string kind)
    {
        var list = items.ToList();
        return list.TrueForAll(item => nameOf(item) is not null) ? list : throw new ArgumentException($"A {kind} name is null.");
    }

    private static Dictionary<TKey, TValue> RequireDistinct<T, TKey, TValue>(IEnumerable<T> items, Func<T, TKey> keyOf, Func<T, TValue> valueOf)
        where TKey : notnull
    {
        var distinct = new Dictionary<TKey, TValue>();
        foreach (var item in items)
        {
            if (!distinct.TryAdd(keyOf(item), valueOf(item)))
                throw new KafkaException(new Error(ErrorCode.Local_InvalidArg, $"{keyOf(item)} appears more than once in the request."));
        }
        return distinct;
    }

    private List<GroupInfo> ListGroups(Func<string, bool> isWanted, TimeSpan timeout) =>
        Blocking.Run(() =>
            Run(async () =>
            {
                var groups = await _client.ListGroupsAsync([], [], timeout);
                var described = await Task.WhenAll(groups.Where(group => isWanted(group.GroupId)).Select(group => GroupAsync(group.GroupId, timeout)));
                return described.OfType<GroupInfo>().ToList();
            })
        );

    private Metadata ReadMetadata(string? topic, TimeSpan timeout)
    {
        try
        {
            return Blocking.Run(() => MetadataAsync(topic, Deadline.Finite(timeout)));
        }
        catch (KafkaException error) when (error.InnerException is KafkaTimeoutException { InnerException: null or NoNodeAvailableException } cause)
        {
            // librdkafka's code for a call that found no broker to send its request to.
            throw new KafkaException(new Error(ErrorCode.Local_Transport, cause.Message), cause);
        }
    }

    private Task<Metadata> MetadataAsync(string? topic, TimeSpan timeout) =>
        Run(() =>
            new Retrier(_client.Cluster).RunAsync(
                "metadata",
                timeout,
                async token =>
                {
                    var connection = await _client.Cluster.ConnectToAnyAsync(token);
                    var request = new MetadataRequest
                    {
                        Topics = topic is null ? null : [new() { Name = topic }],
                        AllowAutoTopicCreation = Handle.Settings!.AllowsTopicCreation,
                    };
                    var response = await connection.SendAsync(request, connection.Versions.Choose(Barnabas.Protocol.ApiKey.Metadata, lowest: 4), token);
                    return new Metadata(
                        response.Brokers.ConvertAll(broker => new BrokerMetadata(broker.NodeId, broker.Host, broker.Port)),
                        response.Topics.ConvertAll(found => new TopicMetadata(
                            found.Name,
                            found.Partitions.ConvertAll(ToPartition),
                            new Error((ErrorCode)(int)found.ErrorCode)
                        )),
                        connection.Node.Id,
                        $"{connection.Node.Host}:{connection.Node.Port}/{connection.Node.Id}"
                    );
                },
                CancellationToken.None
            )
        );

    private static PartitionMetadata ToPartition(MetadataResponse.MetadataResponsePartition partition) =>
        new(partition.PartitionIndex, partition.LeaderId, [.. partition.ReplicaNodes], [.. partition.IsrNodes], new Error((ErrorCode)(int)partition.ErrorCode));

    // Sends DescribeGroups directly, because the Barnabas admin client does not expose the raw member bytes.
    private Task<GroupInfo?> GroupAsync(string group, TimeSpan timeout) =>
        new Retrier(_client.Cluster).RunAsync(
            "describeGroups",
            timeout,
            async token =>
            {
                var connection = await _client.Cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, group, token);
                var response = await connection.SendAsync(new DescribeGroupsRequest { Groups = [group] }, token);
                var broker = new BrokerMetadata(connection.Node.Id, connection.Node.Host, connection.Node.Port);
                return response.Groups.Find(found => found.GroupId == group) is { } found
                    ? new GroupInfo(
                        broker,
                        group,
                        new Error(found.ErrorCode == BarnabasErrorCode.GroupIdNotFound ? ErrorCode.NoError : (ErrorCode)(int)found.ErrorCode),
                        found.GroupState,
                        found.ProtocolType,
                        found.ProtocolData,
                        found.Members.ConvertAll(member => new GroupMemberInfo(
                            member.MemberId,
                            member.ClientId,
                            member.ClientHost,
                            member.MemberMetadata.ToArray(),
                            member.MemberAssignment.ToArray()
                        ))
                    )
                    : null;
            },
            CancellationToken.None
        );

    private static Node? ToNode(Barnabas.Client.Networking.Node? node) =>
        node is null
            ? null
            : new()
            {
                Id = node.Id,
                Host = node.Host,
                Port = node.Port,
                Rack = node.Rack,
            };

    // One bit per operation. int.MinValue means that they were not requested.
    private static List<AclOperation>? Operations(int bits) =>
        bits == int.MinValue
            ? null
            : [.. Enum.GetValues<AclOperation>().Where(operation => operation > AclOperation.All && (bits & (1 << (int)operation)) != 0)];
}
