namespace Barnabas.Metadata.Controller;

/// <summary>The broker lifecycle states, driven by heartbeats.</summary>
internal enum BrokerControlState
{
    Fenced,
    Unfenced,
    ControlledShutdown,
    ShutdownNow,
}

/// <summary>
/// Tracks each broker's last heartbeat time and metadata offset. This is soft state of the active controller: it is not persisted and is reset on each
/// activation. Accessed only on the controller thread.
/// </summary>
internal sealed class BrokerHeartbeatManager(TimeProvider time, TimeSpan sessionTimeout)
{
    private readonly SortedDictionary<int, BrokerContact> _brokers = [];

    /// <summary>Starts tracking a broker, or updates its fenced state. Called only for replayed records, because an operation can still fail.</summary>
    internal void Register(int brokerId, bool fenced)
    {
        if (!_brokers.TryGetValue(brokerId, out var contact))
            _brokers[brokerId] = contact = new BrokerContact();
        Touch(brokerId, contact.MetadataOffset);
        contact.Fenced = fenced;
        // A fenced broker has left controlled shutdown: it stops at its next heartbeat.
        if (fenced)
            contact.ControlledShutdownOffset = -1;
    }

    internal void Remove(int brokerId) => _brokers.Remove(brokerId);

    internal void Clear() => _brokers.Clear();

    internal void Touch(int brokerId, long metadataOffset)
    {
        var contact = Get(brokerId);
        contact.LastContact = time.GetTimestamp();
        contact.IsDown = false;
        contact.MetadataOffset = metadataOffset;
    }

    /// <summary>Expires the session of a broker whose process has exited.</summary>
    internal void Expire(int brokerId)
    {
        if (_brokers.TryGetValue(brokerId, out var contact))
            contact.IsDown = true;
    }

    internal bool IsDown(int brokerId) => _brokers.TryGetValue(brokerId, out var contact) && contact.IsDown;

    internal bool HasValidSession(int brokerId) => _brokers.TryGetValue(brokerId, out var contact) && !contact.Fenced && IsFresh(contact);

    /// <summary>Records the offset at which a broker entered controlled shutdown. Later calls are ignored.</summary>
    internal void EnterControlledShutdown(int brokerId, long offset)
    {
        var contact = Get(brokerId);
        if (contact.ControlledShutdownOffset < 0)
            contact.ControlledShutdownOffset = offset;
    }

    /// <summary>Returns an unfenced broker whose session has expired, or null.</summary>
    internal int? FindStaleBroker()
    {
        foreach (var (id, contact) in _brokers)
        {
            if (!contact.Fenced && !IsFresh(contact))
                return id;
        }
        return null;
    }

    /// <summary>Returns a broker's current state and the state to which its heartbeat moves it.</summary>
    internal (BrokerControlState Current, BrokerControlState Next) NextState(
        int brokerId,
        bool wantFence,
        bool wantShutdown,
        long metadataOffset,
        long registrationOffset,
        Func<bool> hasLeaderships
    )
    {
        var contact = Get(brokerId);
        if (contact.ControlledShutdownOffset >= 0)
        {
            // All active brokers must have seen the leader changes before this broker shuts down.
            var mayGo = !hasLeaderships() && contact.ControlledShutdownOffset <= LowestActiveOffset();
            return (BrokerControlState.ControlledShutdown, mayGo ? BrokerControlState.ShutdownNow : BrokerControlState.ControlledShutdown);
        }
        if (contact.Fenced)
        {
            if (wantShutdown)
                return (BrokerControlState.Fenced, BrokerControlState.ShutdownNow);
            return (BrokerControlState.Fenced, !wantFence && metadataOffset >= registrationOffset ? BrokerControlState.Unfenced : BrokerControlState.Fenced);
        }
        if (wantFence)
            return (BrokerControlState.Unfenced, wantShutdown ? BrokerControlState.ShutdownNow : BrokerControlState.Fenced);
        if (!wantShutdown)
            return (BrokerControlState.Unfenced, BrokerControlState.Unfenced);
        return (BrokerControlState.Unfenced, hasLeaderships() ? BrokerControlState.ControlledShutdown : BrokerControlState.ShutdownNow);
    }

    private long LowestActiveOffset()
    {
        var lowest = long.MaxValue;
        foreach (var contact in _brokers.Values)
        {
            if (!contact.Fenced && contact.ControlledShutdownOffset < 0)
                lowest = Math.Min(lowest, contact.MetadataOffset);
        }
        return lowest;
    }

    private bool IsFresh(BrokerContact contact) => !contact.IsDown && time.GetElapsedTime(contact.LastContact) <= sessionTimeout;

    private BrokerContact Get(int brokerId) =>
        _brokers.TryGetValue(brokerId, out var contact) ? contact : throw new InvalidOperationException($"Broker {brokerId} is not registered.");

    private sealed class BrokerContact
    {
        internal long LastContact { get; set; }

        internal bool IsDown { get; set; }

        internal long MetadataOffset { get; set; } = -1;

        internal bool Fenced { get; set; } = true;

        internal long ControlledShutdownOffset { get; set; } = -1;
    }
}
