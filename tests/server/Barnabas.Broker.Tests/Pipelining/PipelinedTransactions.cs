using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Pipelining;

/// <summary>Test cases for transactions.</summary>
internal static class PipelinedTransactions
{
    public static readonly PipelinedChange[] Changes = [new(ApiKey.InitProducerId, "", async client =>
        {
            var (_, epoch) = await client.InitProducerAsync();
            return PipelinedPair.Of(new InitProducerIdRequest { TransactionalId = client.Name, TransactionTimeoutMs = 60_000 }, State(client.Name), response =>
                response.TransactionStates[0].ProducerEpoch == epoch + 1
            );
        }), new(ApiKey.AddPartitionsToTxn, "", async client =>
        {
            await client.CreateTopicAsync();
            var (id, epoch) = await client.InitProducerAsync();
            var add = new AddPartitionsToTxnRequest
            {
                Transactions =
                [
                    new()
                    {
                        TransactionalId = client.Name,
                        ProducerId = id,
                        ProducerEpoch = epoch,
                        Topics = [new() { Name = client.Name, Partitions = [0] }],
                    },
                ],
            };
            return PipelinedPair.Of(add, State(client.Name), response => response.TransactionStates[0].Topics is [{ Partitions: [0] }]);
        }), new(ApiKey.AddOffsetsToTxn, "", async client =>
        {
            await client.FindGroupCoordinatorAsync();
            var (id, epoch) = await client.InitProducerAsync();
            var add = new AddOffsetsToTxnRequest
            {
                TransactionalId = client.Name,
                ProducerId = id,
                ProducerEpoch = epoch,
                GroupId = client.Name,
            };
            return PipelinedPair.Of(add, State(client.Name), response => response.TransactionStates[0].Topics is [{ Topic: "__consumer_offsets" }]);
        }), new(ApiKey.EndTxn, "", async client =>
        {
            var (_, id, epoch) = await BeginAsync(client);
            var end = new EndTxnRequest
            {
                TransactionalId = client.Name,
                ProducerId = id,
                ProducerEpoch = epoch,
                Committed = true,
            };
            return PipelinedPair.Of(end, State(client.Name), response => response.TransactionStates[0].TransactionState is "PrepareCommit" or "CompleteCommit");
        }), new(ApiKey.WriteTxnMarkers, "", async client =>
        {
            var (_, id, epoch) = await BeginAsync(client);
            var write = new WriteTxnMarkersRequest
            {
                Markers =
                [
                    new()
                    {
                        ProducerId = id,
                        ProducerEpoch = epoch,
                        TransactionResult = true,
                        Topics = [new() { Name = client.Name, PartitionIndexes = [0] }],
                    },
                ],
            };
            var question = new DescribeProducersRequest { Topics = [new() { Name = client.Name, PartitionIndexes = [0] }] };
            return PipelinedPair.Of(write, question, response => response.Topics[0].Partitions[0].ActiveProducers is [{ CurrentTxnStartOffset: -1 }]);
        }), new(ApiKey.TxnOffsetCommit, "", async client =>
        {
            await client.FindGroupCoordinatorAsync();
            var (topicId, id, epoch) = await BeginAsync(client);
            var commit = new TxnOffsetCommitRequest
            {
                TransactionalId = client.Name,
                GroupId = client.Name,
                ProducerId = id,
                ProducerEpoch = epoch,
                Topics = [new() { Name = client.Name, Partitions = [new() { CommittedOffset = 5, CommittedMetadata = "" }] }],
            };
            var question = new OffsetFetchRequest
            {
                RequireStable = true,
                Groups = [new() { GroupId = client.Name, Topics = [new() { TopicId = topicId, PartitionIndexes = [0] }] }],
            };
            return PipelinedPair.Of(commit, question, response => response.Groups[0].Topics[0].Partitions[0].ErrorCode == ErrorCode.UnstableOffsetCommit);
        }), new(ApiKey.Produce, "in a transaction", async client =>
        {
            var topicId = await client.CreateTopicAsync();
            var (id, epoch) = await client.InitProducerAsync();
            return PipelinedPair.Of(PipelineClient.Produce(topicId, Records.Transactional(id, epoch, 0, "a"), client.Name), State(client.Name), response =>
                response.TransactionStates[0].Topics is [{ Partitions: [0] }]
            );
        })];

    private static async Task<(Uuid TopicId, long ProducerId, short Epoch)> BeginAsync(PipelineClient client)
    {
        var topicId = await client.CreateTopicAsync();
        var (id, epoch) = await client.InitProducerAsync();
        await client.ProduceAsync(topicId, Records.Transactional(id, epoch, 0, "a"), client.Name);
        return (topicId, id, epoch);
    }

    private static DescribeTransactionsRequest State(string transactionalId) => new() { TransactionalIds = [transactionalId] };
}
