using System.Runtime.ExceptionServices;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer.Sharing;

// The requests of a session, which are sequential because each one increments the session epoch.
internal sealed partial class ShareFetcher
{
    private static KafkaException ToKafkaException(Exception error) => error as KafkaException ?? ErrorCode.NetworkException.ToException(error.Message);

    private void Flush(ShareSession session)
    {
        if (session.Pending.IsEmpty)
            return;
        session.NeedsFlush = true;
        StartRequests(session, fetch: null);
    }

    private void StartRequests(ShareSession session, ShareFetchRequest? fetch) => session.Requests ??= RunRequestsAsync(session, fetch);

    // Never faults.
    private async Task RunRequestsAsync(ShareSession session, ShareFetchRequest? fetch)
    {
        OneThread.LeaveCallersContext();
        // The caller holds the lock.
        await Task.Yield();
        try
        {
            if (fetch is not null)
                await FetchAsync(session, fetch);
            while (true)
            {
                var request = NextAcknowledgeRequest(session);
                Signal.Set();
                if (request is null)
                    return;
                await AcknowledgeAsync(session, request);
            }
        }
        catch (OutOfMemoryException error)
        {
            _fatal = ExceptionDispatchInfo.Capture(error);
            lock (_gate)
            {
                (session.IsFetching, session.Requests) = (false, null);
                LoseSession(session, ToKafkaException(error));
            }

            Signal.Set();
        }
    }

    private ShareAcknowledgeRequest? NextAcknowledgeRequest(ShareSession session)
    {
        lock (_gate)
        {
            if (session.Epoch != 0 && (_isClosing || (session.NeedsFlush && !session.Pending.IsEmpty)))
                return session.Acknowledge(_options, Membership.MemberId, session.TakePending(), isLast: _isClosing);
            // A broker applies a partition's acknowledgements atomically, so renewals, which it may reject, have their own request.
            var renewals = session.NeedsRenewal ? _records.FindDueRenewals(session, Now) : null;
            session.NeedsRenewal = false;
            if (renewals is { IsEmpty: false })
                return session.Acknowledge(_options, Membership.MemberId, renewals, isLast: false);
            session.Requests = null;
            return null;
        }
    }

    private async Task AcknowledgeAsync(ShareSession session, ShareAcknowledgeRequest request)
    {
        var sentAt = Now;
        try
        {
            var connection = await _cluster.ConnectAsync(session.Node, ConnectionRole.Fetch, _stopping.Token);
            var response = await connection.SendAsync(request, _stopping.Token);
            if (response.ErrorCode != ErrorCode.None)
                throw response.ErrorCode.ToException(response.ErrorMessage);
            lock (_gate)
            {
                Receive(session, response, sentAt);
                if (request.ShareSessionEpoch == ShareSession.FinalEpoch)
                    LoseSession(session, ErrorCode.ShareSessionNotFound.ToException());
            }
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            lock (_gate)
                LoseSession(session, ToKafkaException(error));
            _cluster.Metadata.RequestUpdate();
        }
    }

    private void Receive(ShareSession session, ShareAcknowledgeResponse response, TimeSpan sentAt)
    {
        session.SetLockDuration(response.AcquisitionLockTimeoutMs);
        foreach (var partition in session.Sent.Partitions.ToList())
        {
            var data = response
                .Responses.Find(topic => topic.TopicId == partition.TopicId)
                ?.Partitions.Find(one => one.PartitionIndex == partition.Partition.Partition);
            var error = data is null or { ErrorCode: ErrorCode.None } ? null : data.ErrorCode.ToException(data.ErrorMessage);
            if (error is not null && ErrorClassification.NeedsMetadataRefresh(error.ErrorCode))
                _cluster.Metadata.RequestUpdate();
            var deliveries = session.Sent.Take(partition);
            if (session.Sent.HasRenewals)
                CompleteRenewals(session, deliveries, error, sentAt);
            if (!session.Sent.IsAutomatic)
                Complete(deliveries, error);
        }

        session.Succeeded();
    }

    // The first request of a new session cannot carry acknowledgements, so the queued ones fail too.
    private void LoseSession(ShareSession session, KafkaException error)
    {
        if (!session.Sent.IsAutomatic)
            Fail(session.Sent, error);
        Fail(session.TakePending(), ErrorCode.ShareSessionNotFound.ToException());
        session.Reset();
    }

    private void Fail(Acknowledgements acknowledgements, KafkaException error)
    {
        foreach (var partition in acknowledgements.Partitions.ToList())
            Complete(acknowledgements.Take(partition), error);
    }
}
