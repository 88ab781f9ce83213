using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer.Sharing;

// Renews locks (KIP-1222) and sends acknowledgements while the application is busy with a record.
internal sealed partial class ShareFetcher
{
    private const string RenewalUnsupported = "The broker does not support lock renewal, which was introduced in Apache Kafka 4.2.";

    // A quarter of the shortest lock duration that a broker allows.
    private static readonly TimeSpan KeepInterval = TimeSpan.FromMilliseconds(250);

    private bool _keepsLocks;
    private bool _hasWarned;
    private int? _lastDelivery;
    private Task? _lockKeeper;
    private Task? _limitLookup;

    /// <summary>Starts or stops the background work. Renewal also stops while <c>max.poll.interval.ms</c> is exceeded.</summary>
    public void KeepLocks(bool isEnabled)
    {
        lock (_gate)
        {
            _keepsLocks = isEnabled;
            if (isEnabled && !_isClosing)
                _lockKeeper ??= KeepLocksAsync();
        }
    }

    /// <summary>Sets the delivery count from which the owner cannot rely on another delivery. By default, it is the group's delivery limit.</summary>
    public void SetLastDelivery(int deliveryCount)
    {
        lock (_gate)
            _lastDelivery = deliveryCount;
    }

    // A record is not worth starting if its lock cannot be renewed, and would probably expire before the acknowledgement arrives.
    private TimeSpan RequiredLockTime(ShareSession session) =>
        _keepsLocks && !session.CanRenew ? Min((Window.AverageDuration * 2) + (KeepInterval * 4), session.LockDuration / 2) : TimeSpan.Zero;

    private async Task KeepLocksAsync()
    {
        OneThread.LeaveCallersContext();
        while (true)
        {
            await Task.Delay(KeepInterval, _cluster.Time, _stopping.Token).Ended();
            lock (_gate)
            {
                if (_isClosing)
                    return;
                foreach (var session in _sessions.Values)
                    KeepLocks(session);
            }
        }
    }

    private void KeepLocks(ShareSession session)
    {
        if (!_keepsLocks || session.Epoch == 0)
            return;
        Flush(session);
        if (!session.CanRenew && _lastDelivery is null)
            _limitLookup ??= LookUpDeliveryLimitAsync();
        var now = Now;
        if (now < session.NextRenewal || Membership.Polls.IsOverdue || _records.FindDueRenewals(session, now).IsEmpty)
            return;
        if (session.SupportsRenewal)
        {
            session.NeedsRenewal = true;
            StartRequests(session, fetch: null);
        }
        else
        {
            WarnOfRenewal(session, RenewalUnsupported);
        }
    }

    private void CompleteRenewals(ShareSession session, List<ShareDelivery> deliveries, KafkaException? error, TimeSpan sentAt)
    {
        // A new leader does not know the locks of its predecessor.
        if (error is null || ErrorClassification.NeedsMetadataRefresh(error.ErrorCode))
        {
            foreach (var delivery in deliveries.Where(delivery => delivery.Lock.Session == session))
                delivery.Lock = delivery.Lock with { Expiry = error is null ? sentAt + session.LockDuration : sentAt };
        }

        session.IsRenewalRejected = error?.ErrorCode == ErrorCode.InvalidRecordState;
        if (error is null)
            return;
        session.NextRenewal = sentAt + (session.LockDuration / 4);
        WarnOfRenewal(session, error.Message);
    }

    private void WarnOfRenewal(ShareSession session, string reason)
    {
        if (!_hasWarned)
            ShareLogMessages.RenewalFailed(Logger, _options.GroupId!, reason, session.LockDuration);
        _hasWarned = true;
    }

    private async Task LookUpDeliveryLimitAsync()
    {
        await Task.Yield();
        try
        {
            await using var admin = new AdminClient(new AdminClientOptions(_options), _environment);
            if (await ShareGroupConfigs.ReadDeliveryLimitAsync(admin, _options.GroupId!, _stopping.Token) is { } limit)
                SetLastDelivery(limit);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            ShareLogMessages.DeliveryLimitUnknown(Logger, _options.GroupId!, error.Message);
        }
    }
}
