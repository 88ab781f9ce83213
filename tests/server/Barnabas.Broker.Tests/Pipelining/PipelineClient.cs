using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Pipelining;

/// <summary>A connection that uses the highest API versions, with common setup helpers.</summary>
internal sealed class PipelineClient(RawClient raw, PipelineBroker broker, string name) : IAsyncDisposable
{
    private const sbyte Transactions = 1;
    private const sbyte ShareState = 2;

    /// <summary>The name of this test's topic, group, transactional id and user.</summary>
    public string Name => name;

    public PipelineBroker Broker => broker;

    public Task<TResponse> CallAsync<TResponse>(IRequest<TResponse> request)
        where TResponse : class, IResponse, new() => raw.CallAsync(request, broker.Served[request.ApiKey]);

    /// <summary>Pipelines both requests of a pair.</summary>
    /// <returns>Both responses. The first is null if its request has no response.</returns>
    public async Task<(IResponse? Changed, IResponse Answer)> SendAsync(PipelinedPair pair)
    {
        await raw.SendTogetherAsync((pair.Change, broker.Served[pair.Change.ApiKey]), (pair.Question, broker.Served[pair.Question.ApiKey]));
        var changed = pair.Change is ProduceRequest { Acks: 0 } ? null : await ReceiveAsync(pair.Change.ApiKey);
        return (changed, await ReceiveAsync(pair.Question.ApiKey));
    }

    public async Task<Uuid> CreateTopicAsync(params (string Key, string Value)[] configs)
    {
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = name,
            Assignments = [new() { PartitionIndex = 0, BrokerIds = [1] }],
            NumPartitions = -1,
            ReplicationFactor = -1,
            Configs = [.. configs.Select(config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Key, Value = config.Value })],
        };
        var created = (await CallAsync(new CreateTopicsRequest { TimeoutMs = 30_000, Topics = [topic] })).Topics[0];
        Assert.True(created.ErrorCode == ErrorCode.None, created.ErrorMessage);
        return created.TopicId;
    }

    public static ProduceRequest Produce(Uuid topicId, byte[] records, string? transactionalId = null, short acks = -1) =>
        new()
        {
            Acks = acks,
            TimeoutMs = 30_000,
            TransactionalId = transactionalId,
            TopicData = [new() { TopicId = topicId, PartitionData = [new() { Index = 0, Records = records }] }],
        };

    public async Task ProduceAsync(Uuid topicId, byte[] records, string? transactionalId = null) =>
        Assert.Equal(ErrorCode.None, (await CallAsync(Produce(topicId, records, transactionalId))).Responses[0].PartitionResponses[0].ErrorCode);

    /// <summary>Waits until the group coordinator is loaded.</summary>
    public async Task FindGroupCoordinatorAsync()
    {
        await FindAsync(0, name);
        while (IsLoading((await CallAsync(new OffsetFetchRequest { Groups = [new() { GroupId = name, Topics = null }] })).Groups[0].ErrorCode))
            await Task.Yield();
    }

    /// <summary>Waits until the share coordinator is loaded.</summary>
    public async Task FindShareCoordinatorAsync(Uuid topicId)
    {
        await FindAsync(ShareState, $"{name}:{topicId}:0");
        while (IsLoading((await CallAsync(PipelinedSharing.Summary(name, topicId))).Results[0].Partitions[0].ErrorCode))
            await Task.Yield();
    }

    /// <summary>Initializes a transactional producer id.</summary>
    public async Task<(long ProducerId, short Epoch)> InitProducerAsync()
    {
        await FindAsync(Transactions, name);
        while (true)
        {
            var answer = await CallAsync(new InitProducerIdRequest { TransactionalId = name, TransactionTimeoutMs = 60_000 });
            if (answer.ErrorCode == ErrorCode.None)
                return (answer.ProducerId, answer.ProducerEpoch);
            Assert.True(IsLoading(answer.ErrorCode) || answer.ErrorCode == ErrorCode.ConcurrentTransactions, answer.ErrorCode.ToString());
        }
    }

    public ValueTask DisposeAsync() => raw.DisposeAsync();

    private static bool IsLoading(ErrorCode error) =>
        error is ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable;

    private async Task FindAsync(sbyte type, string key)
    {
        var found = await CallAsync(new FindCoordinatorRequest { KeyType = type, CoordinatorKeys = [key] });
        Assert.Equal(ErrorCode.None, found.Coordinators[0].ErrorCode);
    }

    private async Task<IResponse> ReceiveAsync(ApiKey api)
    {
        var frame = await raw.ReceiveFrameAsync();
        Assert.True(frame is not null, $"The connection was closed before the {api} response.");
        var response = ApiCatalog.Get(api).NewResponse();
        var reader = new MessageReader(frame);
        new ResponseHeader().Read(ref reader, ApiCatalog.Get(api).ResponseHeaderVersion(broker.Served[api]));
        response.Read(ref reader, broker.Served[api]);
        return response;
    }
}
