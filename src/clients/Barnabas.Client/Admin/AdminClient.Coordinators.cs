using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Admin;

public sealed partial class AdminClient
{
    /// <summary>
    /// Reads a transactional ID, or the share partition of a group for topic ID zero, to find out whether its coordinator serves. The state need not exist.
    /// The outcome is REQUEST_TIMED_OUT if the coordinator does not serve, and otherwise its response.
    /// </summary>
    internal Task<IReadOnlyDictionary<string, Outcome<Done>>> ProbeCoordinatorsAsync(
        CoordinatorKind kind,
        IReadOnlyCollection<string> ids,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        var call = new KeyedCall<string, Done>("probeCoordinators", ids);
        return RunAsync(call, timeout, (open, token) => Task.WhenAll(open.Select(id => ProbeAsync(id, token))), cancellationToken);

        async Task ProbeAsync(string id, CancellationToken token)
        {
            var key = ProbeKeyOf(kind, id);
            try
            {
                var error = await SendProbeAsync(await _cluster.ConnectToCoordinatorAsync(kind, key, token), kind, id, token);
                if (error is not (ErrorCode.None or ErrorCode.TransactionalIdNotFound or ErrorCode.UnknownTopicOrPartition))
                    throw error.ToException();
                lock (call)
                    call.Succeed(id, default);
            }
            catch (KafkaException error)
            {
                if (ErrorClassification.NeedsCoordinatorLookup(error.ErrorCode))
                    _cluster.ForgetCoordinator(kind, key);
                lock (call)
                {
                    if (ErrorClassification.IsRetriable(error))
                        call.Retry(id, error);
                    else
                        call.Fail(id, error);
                }
            }
        }
    }

    /// <summary>Returns the key whose hash selects the coordinator of a probe.</summary>
    internal static string ProbeKeyOf(CoordinatorKind kind, string id) => kind == CoordinatorKind.Share ? $"{id}:{Uuid.Zero}:0" : id;

    private static async Task<ErrorCode> SendProbeAsync(NodeConnection connection, CoordinatorKind kind, string id, CancellationToken token)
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
