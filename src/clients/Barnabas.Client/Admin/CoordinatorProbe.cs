using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Admin;

/// <summary>One attempt to read a key from a transaction or share coordinator, which shows whether that coordinator serves.</summary>
internal static class CoordinatorProbe
{
    public static async Task RunAsync(ClusterClient cluster, KeyedCall<string, Done> call, CoordinatorKind kind, string id, CancellationToken token)
    {
        var key = KeyOf(kind, id);
        try
        {
            var error = await SendAsync(await cluster.ConnectToCoordinatorAsync(kind, key, token), kind, id, token);
            if (error is not (ErrorCode.None or ErrorCode.TransactionalIdNotFound or ErrorCode.UnknownTopicOrPartition))
                throw error.ToException();
            lock (call)
                call.Succeed(id, default);
        }
        catch (KafkaException error)
        {
            if (ErrorClassification.NeedsCoordinatorLookup(error.ErrorCode))
                cluster.ForgetCoordinator(kind, key);
            lock (call)
            {
                if (ErrorClassification.IsRetriable(error))
                    call.Retry(id, error);
                else
                    call.Fail(id, error);
            }
        }
    }

    /// <summary>Returns the key whose hash selects the coordinator of a probe.</summary>
    public static string KeyOf(CoordinatorKind kind, string id) => kind == CoordinatorKind.Share ? $"{id}:{Uuid.Zero}:0" : id;

    private static async Task<ErrorCode> SendAsync(NodeConnection connection, CoordinatorKind kind, string id, CancellationToken token)
    {
        if (kind == CoordinatorKind.Transaction)
        {
            var described = await connection.SendAsync(new DescribeTransactionsRequest { TransactionalIds = [id] }, token);
            return described.TransactionStates.Select(state => state.ErrorCode).FirstOrDefault();
        }

        var summary = await connection.SendAsync(new ReadShareGroupStateSummaryRequest { GroupId = id, Topics = [new() { Partitions = [new()] }] }, token);
        return summary.Results.SelectMany(topic => topic.Partitions).Select(partition => partition.ErrorCode).FirstOrDefault();
    }
}
