using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Sharing;

// Background commits. Requests to a broker are sequential, so a commit waits for the preceding fetch.
public sealed partial class ShareConsumer<TKey, TValue>
{
    /// <summary>
    /// Sends the acknowledgements without waiting, like Java's <c>commitAsync</c>. <see cref="AcknowledgementsCommitted"/> receives the result during a later
    /// poll, commit or disposal.
    /// </summary>
    public void CommitInBackground()
    {
        using var entry = Enter();
        AcceptIfImplicit();
        StartCommits();
    }

    private void StartCommits()
    {
        TakeAcknowledgements();
        foreach (var session in _sessions.Values)
        {
            Receive(session);
            FailOrphanedAcknowledgements(session, []);
            StartCommit(session);
        }
    }

    private void StartCommit(ShareSession session)
    {
        if (session.Pending.IsEmpty)
            return;
        var before = session.LastRequest;
        var (taken, request) = session.Commit(_options, MemberId);
        var response = AcknowledgeAfterAsync(before, session.Node, request);
        session.Commits.Enqueue(new ShareCommit(taken, response));
        _ = WakeAsync(response);
    }

    private async Task<ShareAcknowledgeResponse> AcknowledgeAfterAsync(Task before, Node node, ShareAcknowledgeRequest request)
    {
        await before;
        // A rejected request ends the session, which invalidates the pending acknowledgements.
        var code = before switch
        {
            Task<ShareFetchResponse> fetch => (await fetch).ErrorCode,
            Task<ShareAcknowledgeResponse> acknowledge => (await acknowledge).ErrorCode,
            _ => ErrorCode.None,
        };
        if (code != ErrorCode.None)
            throw ErrorCode.ShareSessionNotFound.ToException();
        var connection = await _cluster.ConnectAsync(node, ConnectionRole.Fetch, _stopping.Token);
        return await connection.SendAsync(request, _stopping.Token);
    }

    /// <summary>Processes the responses of completed commits.</summary>
    private void ReceiveCommits(ShareSession session)
    {
        while (session.InFlight is null && session.Commits.TryPeek(out var commit) && commit.Response.IsCompleted)
        {
            session.Commits.Dequeue();
            var response = commit.Response.IsCompletedSuccessfully ? commit.Response.Result : null;
            var refused =
                response is null
                    ? commit.Response.Exception?.InnerException as KafkaException
                        ?? ErrorCode.NetworkException.ToException(commit.Response.Exception?.InnerException?.Message)
                : response.ErrorCode == ErrorCode.None ? null
                : response.ErrorCode.ToException(response.ErrorMessage);
            ReportAcknowledgeResponse(commit.Acknowledgements, response, refused, []);
            if (refused is null)
                session.Succeeded();
            else
                session.Reset();
        }
    }

    private void ReportAcknowledgeResponse(
        Acknowledgements acknowledgements,
        ShareAcknowledgeResponse? response,
        KafkaException? refused,
        Dictionary<TopicPartition, KafkaException?> results
    )
    {
        foreach (var partition in acknowledgements.Partitions)
        {
            var data = response
                ?.Responses.Find(topic => topic.TopicId == partition.TopicId)
                ?.Partitions.Find(one => one.PartitionIndex == partition.Partition.Partition);
            var error = refused ?? (data is null or { ErrorCode: ErrorCode.None } ? null : data.ErrorCode.ToException(data.ErrorMessage));
            if (error is not null && ErrorClassification.NeedsMetadataRefresh(error.ErrorCode))
                _cluster.Metadata.RequestUpdate();
            results[partition.Partition] = error;
            ReportAcknowledgements(acknowledgements, partition, error);
        }
    }
}
