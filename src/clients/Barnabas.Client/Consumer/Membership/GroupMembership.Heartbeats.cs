using Barnabas.Client.Groups;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer.Membership;

// Heartbeat callbacks and shutdown of background tasks.
internal sealed partial class GroupMembership
{
    public async Task StopAsync()
    {
        await _member.HeartbeatsEndedAsync();
        if (_join is not null)
            await ((Task)_join).Ended();
    }

    bool IClassicGroup.IsOverdue()
    {
        if (!Polls.IsOverdue)
            return false;
        ConsumerLogMessages.PollTimeoutExpired(_context.Logger, _options.MaxPollInterval, _group);
        lock (_gate)
            _isPrepared = false;
        return true;
    }

    void IClassicGroup.OnRejoinNeeded(string reason, bool wasLost) => OnRejoinNeeded(reason, wasLost);

    void IClassicGroup.OnFailed(Exception error) => _context.Report(error);

    private void OnRejoinNeeded(string reason, bool wasLost)
    {
        if (wasLost)
        {
            lock (_gate)
                _wasLost = true;
        }

        RequestRejoin(reason);
    }
}
