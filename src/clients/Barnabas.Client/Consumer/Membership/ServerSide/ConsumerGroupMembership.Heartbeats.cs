using Barnabas.Client.Groups;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer.Membership.ServerSide;

// The heartbeat loop. Sends at the coordinator's interval, or immediately if the member's state changes.
internal sealed partial class ConsumerGroupMembership
{
    private readonly Signal _wake;
    private Task? _heartbeats;
    private TimeSpan _interval;
    private long _lastTimestamp;
    private long _notBeforeTimestamp;
    private bool _isDue = true;
    private bool _isReportingOwnedPartitions;
    private int _failures;

    private void StartHeartbeats() => _heartbeats ??= HeartbeatAsync(_context.Stopping.Token);

    private void HeartbeatSoon()
    {
        lock (_gate)
            _isDue = true;
        _wake.Set();
    }

    // Never faults.
    private async Task HeartbeatAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                if (UntilNext() is var wait && wait != TimeSpan.Zero)
                {
                    await _wake.WaitAsync(wait, cancellationToken);
                    continue;
                }

                if (Polls.IsOverdue)
                    await ExpireAsync(cancellationToken);
                else
                    await BeatAsync(cancellationToken);
            }
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException)
        {
            // The consumer is disposed.
        }
    }

    private TimeSpan UntilNext()
    {
        lock (_gate)
        {
            // The next poll wakes an inactive member. A leaving member sends its final heartbeat outside this loop.
            if (_member.ShouldSkipHeartbeat || _member.State is MemberState.PrepareLeaving or MemberState.Leaving)
                return Timeout.InfiniteTimeSpan;
            var now = _context.Time.GetTimestamp();
            var untilExpired = Polls.Remaining;
            var untilAllowed = _context.Time.GetElapsedTime(now, _notBeforeTimestamp);
            var untilDue = _isDue || _member.ShouldHeartbeatNow ? TimeSpan.Zero : _interval - _context.Time.GetElapsedTime(_lastTimestamp, now);
            if (untilAllowed > untilDue)
                untilDue = untilAllowed;
            if (untilExpired < TimeSpan.Zero || untilDue <= TimeSpan.Zero)
                return TimeSpan.Zero;
            // Add 1 ms, because the poll timer expires only after the limit has passed.
            var wait = untilExpired < untilDue ? untilExpired + TimeSpan.FromMilliseconds(1) : untilDue;
            return wait < TimeSpan.FromMilliseconds(1) ? TimeSpan.FromMilliseconds(1) : wait;
        }
    }

    private async Task BeatAsync(CancellationToken cancellationToken)
    {
        var incarnation = 0;
        try
        {
            var connection = await _context.Cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, _group, cancellationToken);
            Heartbeat heartbeat;
            lock (_gate)
            {
                if (_member.ShouldSkipHeartbeat || _member.State is MemberState.PrepareLeaving or MemberState.Leaving)
                    return;
                incarnation = _member.Incarnation;
                heartbeat = _heartbeatState.Build(_member, Subscription());
                _isReportingOwnedPartitions = heartbeat.IncludesOwnedPartitions;
                _member.HeartbeatGenerated();
                _isDue = false;
                _lastTimestamp = _context.Time.GetTimestamp();
            }

            HandleHeartbeatResponse(incarnation, await heartbeat.SendAsync(connection, cancellationToken));
        }
        catch (KafkaException error)
        {
            // DNS may resolve later, so keep the membership.
            if (error is UnresolvedBootstrapException)
                _context.Report(error);
            if (ErrorClassification.IsRetriable(error) || error is UnresolvedBootstrapException)
                Retry(incarnation, error.ErrorCode, error.Message);
            else
                Fail(error);
        }
        finally
        {
            bool canContinue;
            lock (_gate)
                (canContinue, _isReportingOwnedPartitions) = (_isReportingOwnedPartitions && _member.State == MemberState.Reconciling, false);
            if (canContinue)
                _context.Signal.Set();
        }
    }

    private void HandleHeartbeatResponse(int incarnation, HeartbeatResult response)
    {
        if (response.ErrorCode == ErrorCode.None)
        {
            MemberState state;
            lock (_gate)
            {
                _failures = 0;
                if (response.HeartbeatIntervalMs > 0)
                    _interval = TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs);
                if (_member.Incarnation != incarnation)
                    return;
                _member.HeartbeatSucceeded(response.MemberEpoch, response.Assignment);
                state = _member.State;
            }

            if (state == MemberState.Reconciling)
                _context.Signal.Set();
            return;
        }

        lock (_gate)
        {
            _heartbeatState.Reset();
            if (_member.Incarnation != incarnation)
                return;
        }

        Refused(incarnation, response.ErrorCode, response.ErrorMessage);
    }

    private void Refused(int incarnation, ErrorCode error, string? message)
    {
        switch (error)
        {
            case ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress:
                Retry(incarnation, error, message);
                break;
            case ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId:
                GroupLogMessages.HeartbeatFailed(_context.Logger, _group, error, "dropping all partitions and rejoining");
                lock (_gate)
                    _member.Fence();
                _context.Signal.Set();
                break;
            case ErrorCode.TopicAuthorizationFailed:
                // ACLs may be granted later, so keep the membership.
                _context.Report(error.ToException(message));
                Retry(incarnation, error, message);
                break;
            case ErrorCode.GroupAuthorizationFailed:
                Fail(error.ToException($"Not authorized to access group: {_group}"));
                break;
            default:
                if (ErrorCodes.IsRetriable(error))
                    Retry(incarnation, error, message);
                else
                    Fail(error.ToException(message));
                break;
        }
    }

    private void Retry(int incarnation, ErrorCode error, string? message)
    {
        GroupLogMessages.HeartbeatFailed(_context.Logger, _group, error, $"retrying after a backoff ({message})");
        if (ErrorClassification.NeedsCoordinatorLookup(error))
            _context.Cluster.ForgetCoordinator(CoordinatorKind.Group, _group);
        lock (_gate)
        {
            _heartbeatState.Reset();
            _notBeforeTimestamp = _context.TimestampAfter(_context.Cluster.RetryBackoff.After(++_failures));
            if (incarnation == 0 || _member.Incarnation == incarnation)
                _isDue = true;
        }
    }

    private void Fail(KafkaException error)
    {
        ConsumerLogMessages.MembershipFailed(_context.Logger, _group, _member.MemberId, error.Message);
        lock (_gate)
        {
            _heartbeatState.Reset();
            _fatal = error;
            _member.Fail();
        }

        _context.Signal.Set();
    }

    private async Task ExpireAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (!_member.Expire())
                return;
        }

        ConsumerLogMessages.PollTimeoutExpired(_context.Logger, _options.MaxPollInterval, _group);
        await SendLeaveAsync("consumer poll timeout has expired.", cancellationToken);
    }

    // Sends the leave heartbeat. The result is ignored, because the session timeout removes the member anyway.
    private async Task SendLeaveAsync(string reason, CancellationToken cancellationToken)
    {
        Heartbeat last;
        lock (_gate)
        {
            last = _heartbeatState.Build(_member, Subscription());
            _heartbeatState.Reset();
        }

        GroupLogMessages.Leaving(_context.Logger, _member.MemberId, _group, reason);
        try
        {
            var connection = await _context.Cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, _group, cancellationToken);
            var response = await last.SendAsync(connection, cancellationToken);
            if (response.ErrorCode is not (ErrorCode.None or ErrorCode.UnknownMemberId or ErrorCode.GroupIdNotFound))
                GroupLogMessages.LeaveFailed(_context.Logger, _group, response.ErrorMessage ?? ErrorCodes.Message(response.ErrorCode));
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            GroupLogMessages.LeaveFailed(_context.Logger, _group, error.Message);
        }
        finally
        {
            lock (_gate)
            {
                _member.HeartbeatGenerated();
                _isDue = true;
            }

            _context.Signal.Set();
        }
    }

    private HeartbeatSubscription Subscription()
    {
        lock (_context.Subscription.Gate)
            return new HeartbeatSubscription([.. _context.Subscription.Topics.Order(StringComparer.Ordinal)], _context.Subscription.ServerPattern?.Pattern);
    }
}
