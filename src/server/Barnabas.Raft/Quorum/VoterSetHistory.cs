namespace Barnabas.Raft.Quorum;

/// <summary>
/// The voter sets and kraft.version levels from the control records of the log and snapshots, by offset. The latest takes effect as soon as it is written, even
/// if uncommitted (KIP-853). Written on the Raft thread; reads are thread-safe.
/// </summary>
public sealed class VoterSetHistory(VoterSet staticVoters)
{
    /// <summary>The offset of values that came from the snapshot written by formatting.</summary>
    public const long BootstrapOffset = -1;

    private readonly Lock _lock = new();
    private readonly SortedList<long, VoterSet> _voters = [];
    private readonly SortedList<long, short> _versions = [];

    /// <summary>The current voter set: the latest one written, or else <c>controller.quorum.voters</c>.</summary>
    public VoterSet Latest
    {
        get
        {
            lock (_lock)
                return _voters.Count > 0 ? _voters.Values[^1] : staticVoters;
        }
    }

    /// <summary>The offset of the current voter set, or <see cref="BootstrapOffset"/> if it is not in the log.</summary>
    public long LatestOffset
    {
        get
        {
            lock (_lock)
                return _voters.Count > 0 ? _voters.Keys[^1] : BootstrapOffset;
        }
    }

    /// <summary>The current kraft.version; 0 for a static quorum.</summary>
    public short KRaftVersion
    {
        get
        {
            lock (_lock)
                return _versions.Count > 0 ? _versions.Values[^1] : (short)0;
        }
    }

    /// <summary>Whether the current voter set came from the bootstrap snapshot and is not in the log yet.</summary>
    public bool LatestIsBootstrap
    {
        get
        {
            lock (_lock)
                return _voters.Count > 0 && _voters.Keys[^1] == BootstrapOffset;
        }
    }

    /// <summary>Records the voters written at an offset.</summary>
    public void AddVoters(long offset, VoterSet voters)
    {
        lock (_lock)
            _voters[offset] = voters;
    }

    /// <summary>Records the kraft.version written at an offset.</summary>
    public void AddVersion(long offset, short version)
    {
        lock (_lock)
            _versions[offset] = version;
    }

    /// <summary>Removes the entries at or after the offset following a log truncation, which restores the previous values.</summary>
    public void TruncateTo(long offset)
    {
        lock (_lock)
        {
            while (_voters.Count > 0 && _voters.Keys[^1] >= offset)
                _voters.RemoveAt(_voters.Count - 1);
            while (_versions.Count > 0 && _versions.Keys[^1] >= offset)
                _versions.RemoveAt(_versions.Count - 1);
        }
    }

    /// <summary>Resets the history to the state in a snapshot.</summary>
    /// <param name="offset">The last offset that the snapshot holds.</param>
    /// <param name="version">Its kraft.version.</param>
    /// <param name="voters">Its voters, or null.</param>
    public void StartAt(long offset, short version, VoterSet? voters)
    {
        lock (_lock)
        {
            _voters.Clear();
            _versions.Clear();
            if (version > 0)
                _versions[offset] = version;
            if (voters is not null)
                _voters[offset] = voters;
        }
    }

    /// <summary>Returns the voter set in effect at an offset, or null if none had been written.</summary>
    public VoterSet? VotersAt(long offset)
    {
        lock (_lock)
        {
            for (var i = _voters.Count - 1; i >= 0; i--)
            {
                if (_voters.Keys[i] <= offset)
                    return _voters.Values[i];
            }
            return null;
        }
    }

    /// <summary>Returns the kraft.version in effect at an offset.</summary>
    public short VersionAt(long offset)
    {
        lock (_lock)
        {
            for (var i = _versions.Count - 1; i >= 0; i--)
            {
                if (_versions.Keys[i] <= offset)
                    return _versions.Values[i];
            }
            return 0;
        }
    }
}
