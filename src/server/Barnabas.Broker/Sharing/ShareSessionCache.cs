using Barnabas.Broker.Node;
using Barnabas.Client.Networking;
using Barnabas.Protocol;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// A broker's share sessions: one per group member, up to group.share.max.share.sessions and a memory limit. A session is closed by a final-epoch request or a
/// disconnect. Thread-safe.
/// </summary>
internal sealed class ShareSessionCache(int maxSessions)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(string GroupId, string MemberId), ShareSession> _sessions = [];
    private readonly HashSet<long> _connections = [];
    private long _bytes;

    /// <summary>The memory limit for all sessions.</summary>
    public long MaxBytes { get; init; } = MemoryBudgets.OfProcess.Sessions;

    public int Count
    {
        get
        {
            lock (_lock)
                return _sessions.Count;
        }
    }

    /// <summary>Resolves the session of an initial, incremental or final ShareFetch request.</summary>
    /// <returns>The session's partitions, rotated by epoch; empty for the final request.</returns>
    /// <exception cref="KafkaException">
    /// SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH, SHARE_SESSION_LIMIT_REACHED, or INVALID_REQUEST for acknowledgements without a session.
    /// </exception>
    public IReadOnlyList<SharedPartition> Fetch(
        string groupId,
        string memberId,
        int epoch,
        IReadOnlyList<SharedPartition> requested,
        IReadOnlyList<SharedPartition> forgotten,
        bool hasAcknowledgements,
        long connectionId
    )
    {
        lock (_lock)
        {
            if (epoch == ShareSession.FinalEpoch)
            {
                Get(groupId, memberId);
                return [];
            }

            if (epoch != ShareSession.InitialEpoch)
            {
                if (requested.Count > 0 && _bytes + Get(groupId, memberId).BytesToAdd(requested) > MaxBytes)
                    throw Error(ErrorCode.ShareSessionLimitReached);
                var session = Advance(groupId, memberId, epoch);
                var before = session.Bytes;
                session.Update(requested, forgotten);
                _bytes += session.Bytes - before;
                return Rotate(session.Partitions, epoch);
            }

            if (hasAcknowledgements)
                throw Error(ErrorCode.InvalidRequest);
            Remove(groupId, memberId);
            var created = new ShareSession(groupId, memberId, connectionId);
            created.Update(requested, []);
            if (_sessions.Count >= maxSessions || _bytes + created.Bytes > MaxBytes)
                throw Error(ErrorCode.ShareSessionLimitReached);
            _sessions.Add((groupId, memberId), created);
            _bytes += created.Bytes;
            return Rotate(created.Partitions, epoch);
        }
    }

    /// <summary>Validates the session of a ShareAcknowledge request and increments its epoch, unless the request is final.</summary>
    /// <exception cref="KafkaException">SHARE_SESSION_NOT_FOUND or INVALID_SHARE_SESSION_EPOCH.</exception>
    public void Acknowledge(string groupId, string memberId, int epoch)
    {
        if (epoch == ShareSession.InitialEpoch)
            throw Error(ErrorCode.InvalidShareSessionEpoch);
        lock (_lock)
        {
            if (epoch == ShareSession.FinalEpoch)
                Get(groupId, memberId);
            else
                Advance(groupId, memberId, epoch);
        }
    }

    /// <summary>Ends a session and returns it, or returns null if there is none.</summary>
    public ShareSession? Remove(string groupId, string memberId)
    {
        lock (_lock)
        {
            if (_sessions.Remove((groupId, memberId), out var session))
                _bytes -= session.Bytes;
            return session;
        }
    }

    /// <summary>Returns true for a connection's first session. The caller must then call <see cref="RemoveConnection"/> when the connection closes.</summary>
    public bool AddConnection(long connectionId)
    {
        lock (_lock)
            return _connections.Add(connectionId);
    }

    /// <summary>Ends the sessions of a closed connection and returns them.</summary>
    public List<ShareSession> RemoveConnection(long connectionId)
    {
        lock (_lock)
        {
            _connections.Remove(connectionId);
            var ended = _sessions.Values.Where(session => session.ConnectionId == connectionId).ToList();
            ended.ForEach(session => Remove(session.GroupId, session.MemberId));
            return ended;
        }
    }

    /// <summary>Passes the groups that have a session to a function. No session is opened until the function returns, so it must not block.</summary>
    public T WithGroups<T>(Func<HashSet<string>, T> function)
    {
        lock (_lock)
            return function([.. _sessions.Keys.Select(key => key.GroupId)]);
    }

    private ShareSession Get(string groupId, string memberId) =>
        _sessions.GetValueOrDefault((groupId, memberId)) ?? throw Error(ErrorCode.ShareSessionNotFound);

    private ShareSession Advance(string groupId, string memberId, int epoch)
    {
        var session = Get(groupId, memberId);
        if (session.Epoch != epoch)
            throw Error(ErrorCode.InvalidShareSessionEpoch);
        session.Epoch = SessionEpoch.Next(epoch);
        return session;
    }

    /// <summary>Rotates the partitions by epoch, so that request limits do not starve any of them.</summary>
    private static List<SharedPartition> Rotate(IReadOnlyCollection<SharedPartition> partitions, int epoch)
    {
        if (partitions.Count == 0)
            return [];
        var by = epoch % partitions.Count;
        return [.. partitions.Skip(by), .. partitions.Take(by)];
    }

    private static KafkaException Error(ErrorCode code) => new(code, ErrorCodes.Message(code));
}
