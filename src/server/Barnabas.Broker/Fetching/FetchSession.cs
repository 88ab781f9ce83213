using Barnabas.Broker.Purgatory;
using Barnabas.Broker.Replication;
using Barnabas.Client.Networking;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// The partitions that one client fetches repeatedly (KIP-227), in read order. A partition that returned records moves to the end of the order. Idle
/// partitions are not read until they change, so the cost of a fetch depends only on the active partitions. Thread-safe. <see cref="FetchWaiters"/> calls
/// the session under its own lock, so the session must not call it under the session's lock.
/// </summary>
internal sealed class FetchSession(int id, bool usesTopicIds, bool isFollower)
{
    public const int FinalEpoch = -1;
    public const int InitialEpoch = 0;

    private const int BytesPerPartition = 320;

    // A follower's reads also report its position, from which the leader decides on ISR changes.
    private const long FollowerIdleAfterMs = 1000;

    private readonly Lock _lock = new();
    private readonly LinkedList<Entry> _active = [];
    private readonly Dictionary<FetchKey, Entry> _byKey = [];
    private FetchConditions _conditions;
    private volatile DelayedFetch? _waiting;
    private volatile int _count;
    private bool _hasResumed;
    private bool _isClosed;
    private long _pass;
    private long _nowMs;
    private long _lastFullReadMs;

    public int Id { get; } = id;

    public bool UsesTopicIds { get; } = usesTopicIds;

    /// <summary>Whether the session belongs to a follower, which takes precedence over consumers in the cache.</summary>
    public bool IsFollower { get; } = isFollower;

    /// <summary>The epoch that the next request must have.</summary>
    public int Epoch { get; private set; } = 1;

    public int Count => _count;

    /// <summary>The estimated memory of the session's partitions.</summary>
    public long Bytes { get; private set; }

    /// <summary>The amount that the cache has counted for this session, or null after its removal. Guarded by the cache.</summary>
    public long? CountedBytes { get; set; } = 0;

    public static long BytesOf(FetchTarget target) => BytesPerPartition + (2L * target.Topic.Length);

    /// <summary>Checks and increments the epoch, and applies the changes of an incremental request.</summary>
    /// <returns>False if the epoch is not the expected one.</returns>
    public bool TryUpdate(int epoch, IEnumerable<FetchTarget> changed, IEnumerable<FetchKey> forgotten)
    {
        List<Entry>? removed = null;
        lock (_lock)
        {
            if (epoch != Epoch)
                return false;
            Epoch = SessionEpoch.Next(epoch);
            Put(changed);
            foreach (var key in forgotten)
            {
                if (!_byKey.Remove(key, out var entry))
                    continue;
                if (!entry.IsIdle)
                    _active.Remove(entry.Node);
                entry.IsRemoved = true;
                Bytes -= BytesOf(entry.Target);
                (removed ??= []).Add(entry);
            }
            _count = _byKey.Count;
        }
        removed?.ForEach(static entry => entry.Unsubscribe());
        return true;
    }

    public void Put(IEnumerable<FetchTarget> targets)
    {
        lock (_lock)
        {
            foreach (var target in targets)
            {
                if (!_byKey.TryGetValue(target.Key, out var entry))
                {
                    _byKey.Add(target.Key, entry = new Entry(this, target));
                    Bytes += BytesOf(target);
                }
                (entry.Target, entry.ChangedMs) = (target, _nowMs);
                if (entry.IsIdle)
                    _active.AddLast(entry.Node);
            }
            _count = _byKey.Count;
        }
    }

    /// <summary>
    /// Prepares the session for a fetch request. Once per interval, the fetch also reads the idle partitions, which shows each partition that a follower is
    /// alive.
    /// </summary>
    public void BeginFetch(long nowMs, long intervalMs)
    {
        lock (_lock)
        {
            _nowMs = nowMs;
            if (nowMs - _lastFullReadMs < intervalMs)
                return;
            _lastFullReadMs = nowMs;
            ActivateAll();
        }
    }

    /// <summary>Starts a pass over the active partitions. Ends the wait of any other fetch of this session, because only one can be notified.</summary>
    /// <returns>The number of the pass, and the partitions to read, in order.</returns>
    public (long Pass, List<FetchTarget> Targets) BeginPass(in FetchConditions conditions)
    {
        lock (_lock)
        {
            if (conditions != _conditions)
            {
                _conditions = conditions;
                ActivateAll();
            }
            if (_waiting is { IsWaiting: true } displaced)
                displaced.OnAppended(DelayedFetch.Interrupt);
            (_waiting, _hasResumed) = (null, false);
            var targets = new List<FetchTarget>(_active.Count);
            foreach (var entry in _active)
                targets.Add(entry.Target);
            return (++_pass, targets);
        }
    }

    /// <summary>
    /// Registers a delayed fetch for the changes of the partitions that its pass skipped. The fetch completes immediately if one has changed already.
    /// </summary>
    public void Watch(DelayedFetch fetch, long pass)
    {
        lock (_lock)
        {
            if (pass != _pass)
            {
                fetch.OnAppended(DelayedFetch.Interrupt);
                return;
            }
            _waiting = fetch;
            if (!_hasResumed)
                return;
        }
        fetch.Complete();
    }

    /// <summary>
    /// Marks a partition as idle, so that later passes skip it until the given waiters are woken. The caller must then check that the partition has not changed
    /// since it was read.
    /// </summary>
    /// <returns>The entry, or null if the partition stays active.</returns>
    public IIdleFetch? TryMarkIdle(FetchTarget target, long pass, FetchWaiters waiters)
    {
        Entry? entry;
        FetchWaiters? previous;
        lock (_lock)
        {
            if (
                _isClosed
                || pass != _pass
                || !_byKey.TryGetValue(target.Key, out entry)
                || !ReferenceEquals(entry.Target, target)
                || entry.IsIdle
                || (_conditions.Client.IsReplica && _nowMs - entry.ChangedMs < FollowerIdleAfterMs)
            )
                return null;
            _active.Remove(entry.Node);
            (previous, entry.Waiters) = (entry.Waiters, waiters);
        }
        if (previous != waiters)
            previous?.Remove(entry);
        waiters.Add(entry);
        // Another thread may have unsubscribed the entry just before it was added.
        lock (_lock)
        {
            if (!_isClosed && !entry.IsRemoved)
                return entry;
        }
        waiters.Remove(entry);
        return null;
    }

    /// <summary>Releases the partitions' references to the session. A fetch that is in progress continues, and reads all partitions.</summary>
    public void Close()
    {
        List<Entry> entries;
        lock (_lock)
        {
            _isClosed = true;
            if (_active.Count < _byKey.Count)
            {
                ActivateAll();
                _hasResumed = true;
                if (_waiting is { IsWaiting: true } waiting)
                    waiting.OnAppended(DelayedFetch.Interrupt - 1);
            }
            entries = [.. _byKey.Values];
        }
        entries.ForEach(static entry => entry.Unsubscribe());
    }

    /// <summary>Whether an incremental response must include the partition.</summary>
    public bool HasChanged(FetchTarget target, in PartitionRead read)
    {
        lock (_lock)
            return !_byKey.TryGetValue(target.Key, out var entry) || HasChanged(entry, read);
    }

    /// <summary>Stores the offsets from a partition read in the session, and returns whether the response must include the partition.</summary>
    public bool RecordRead(FetchTarget target, in PartitionRead read, bool isFull)
    {
        lock (_lock)
        {
            if (!_byKey.TryGetValue(target.Key, out var entry))
                return true;
            var isIncluded = isFull || HasChanged(entry, read);
            // After an error or a truncation, the next success is reported even if nothing else has changed.
            entry.HighWatermark = read.Error == 0 && read.DivergingEpoch is null ? read.HighWatermark : -1;
            entry.LastStableOffset = read.LastStableOffset;
            entry.LogStartOffset = read.LogStartOffset;
            if (isIncluded)
                entry.ChangedMs = _nowMs;
            if (!isFull && read.Records.Length > 0 && !entry.IsIdle)
            {
                _active.Remove(entry.Node);
                _active.AddLast(entry.Node);
            }
            return isIncluded;
        }
    }

    private static bool HasChanged(Entry entry, in PartitionRead read) =>
        read.Error != 0
        || read.Records.Length > 0
        || read.DivergingEpoch is not null
        || read.PreferredReplica is not null
        || entry.HighWatermark != read.HighWatermark
        || entry.LastStableOffset != read.LastStableOffset
        || entry.LogStartOffset != read.LogStartOffset;

    private void ActivateAll()
    {
        foreach (var entry in _byKey.Values)
        {
            if (entry.IsIdle)
                _active.AddLast(entry.Node);
        }
    }

    private bool Resume(Entry entry, int bytes)
    {
        lock (_lock)
        {
            if (entry.IsRemoved)
                return false;
            if (entry.IsIdle)
            {
                _active.AddLast(entry.Node);
                (entry.ResumedInPass, _hasResumed) = (_pass, true);
            }
            // A fetch watches the partitions of its own pass. For the others, the entry forwards the bytes that count towards the fetch's minimum.
            if (entry.ResumedInPass != _pass || _waiting is not { IsWaiting: true } waiting)
                return false;
            waiting.OnAppended(bytes);
            return true;
        }
    }

    private sealed class Entry : IIdleFetch
    {
        private readonly FetchSession _session;

        public Entry(FetchSession session, FetchTarget target) => (_session, Target, Node) = (session, target, new(this));

        public LinkedListNode<Entry> Node { get; }

        public bool IsIdle => Node.List is null;

        public bool IsRemoved { get; set; }

        public bool IsWaiting => _session._waiting is { IsWaiting: true } && (IsIdle || ResumedInPass == _session._pass);

        /// <summary>The waiters to which the entry was last added.</summary>
        public FetchWaiters? Waiters { get; set; }

        public long ResumedInPass { get; set; } = -1;

        public FetchTarget Target { get; set; }

        public long ChangedMs { get; set; }

        public long HighWatermark { get; set; } = -1;

        public long LastStableOffset { get; set; } = -1;

        public long LogStartOffset { get; set; } = -1;

        public bool Resume(int bytes) => _session.Resume(this, bytes);

        public void Unsubscribe() => Waiters?.Remove(this);
    }
}
