using Barnabas.Broker.Purgatory;
using Barnabas.Broker.Replication;
using Barnabas.Client.Networking;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// The partitions that one client fetches repeatedly (KIP-227), in read order. A partition that returned records moves to the end of the order. A follower's
/// idle partitions are not read until they change, so the cost of a fetch depends only on the active partitions. Thread-safe.
/// </summary>
internal sealed class FetchSession(int id, bool usesTopicIds, bool isFollower, long createdTimestamp)
{
    public const int FinalEpoch = -1;
    public const int InitialEpoch = 0;

    private const long IdleAfterMs = 1000;

    private readonly Lock _lock = new();
    private readonly LinkedList<Entry> _active = [];
    private readonly Dictionary<FetchKey, Entry> _byKey = [];
    private DelayedFetch? _waiting;
    private bool _hasResumed;
    private long _nowMs;
    private (long Ms, FetchingClient Follower) _lastFullRead;

    public int Id { get; } = id;

    public bool UsesTopicIds { get; } = usesTopicIds;

    /// <summary>Whether the session belongs to a follower, which takes precedence over consumers in the cache.</summary>
    public bool IsFollower { get; } = isFollower;

    public long CreatedTimestamp { get; } = createdTimestamp;

    public long LastUsedTimestamp { get; set; } = createdTimestamp;

    /// <summary>The epoch that the next request must have.</summary>
    public int Epoch { get; private set; } = 1;

    public int Count
    {
        get
        {
            lock (_lock)
                return _byKey.Count;
        }
    }

    /// <summary>Checks and increments the epoch, and applies the changes of an incremental request.</summary>
    /// <returns>False if the epoch is not the expected one.</returns>
    public bool TryUpdate(int epoch, IEnumerable<FetchTarget> changed, IEnumerable<FetchKey> forgotten)
    {
        lock (_lock)
        {
            if (epoch != Epoch)
                return false;
            Epoch = SessionEpoch.Next(epoch);
            Put(changed);
            foreach (var key in forgotten)
            {
                if (_byKey.Remove(key, out var entry) && !entry.IsIdle)
                    _active.Remove(entry.Node);
            }
            return true;
        }
    }

    public void Put(IEnumerable<FetchTarget> targets)
    {
        lock (_lock)
        {
            foreach (var target in targets)
            {
                if (!_byKey.TryGetValue(target.Key, out var entry))
                    _byKey.Add(target.Key, entry = new Entry(this, target));
                (entry.Target, entry.ChangedMs) = (target, _nowMs);
                if (entry.IsIdle)
                    _active.AddLast(entry.Node);
            }
        }
    }

    /// <summary>
    /// Prepares the session for a follower's fetch request. Once per interval, the fetch also reads the idle partitions. This shows each partition that the
    /// follower is alive, and detects changes that do not notify the session, such as deletion by retention.
    /// </summary>
    public void BeginFollowerFetch(in FetchingClient follower, long nowMs, long intervalMs)
    {
        lock (_lock)
        {
            _nowMs = nowMs;
            if (follower == _lastFullRead.Follower && nowMs - _lastFullRead.Ms < intervalMs)
                return;
            _lastFullRead = (nowMs, follower);
            foreach (var entry in _byKey.Values.Where(entry => entry.IsIdle))
                _active.AddLast(entry.Node);
        }
    }

    /// <summary>The partitions to read now, in order.</summary>
    public List<FetchTarget> ActiveTargets()
    {
        lock (_lock)
        {
            _hasResumed = false;
            var targets = new List<FetchTarget>(_active.Count);
            foreach (var entry in _active)
                targets.Add(entry.Target);
            return targets;
        }
    }

    /// <summary>
    /// Registers a delayed fetch to complete when an idle partition changes. The fetch completes immediately if an idle partition has changed since the
    /// last call to <see cref="ActiveTargets"/>.
    /// </summary>
    public void Watch(DelayedFetch fetch)
    {
        lock (_lock)
        {
            _waiting = fetch;
            if (!_hasResumed)
                return;
        }
        fetch.Complete();
    }

    /// <summary>Marks a partition as idle so that later fetches skip it. Does nothing if the partition has changed recently.</summary>
    /// <returns>A handle that the caller must register with the partition, or null if the partition stays active.</returns>
    public IIdleFetch? TryMarkIdle(FetchTarget target)
    {
        lock (_lock)
        {
            if (
                !_byKey.TryGetValue(target.Key, out var entry)
                || !ReferenceEquals(entry.Target, target)
                || entry.IsIdle
                || _nowMs - entry.ChangedMs < IdleAfterMs
            )
                return null;
            _active.Remove(entry.Node);
            return entry;
        }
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

    private void Resume(Entry entry, bool mustRespond)
    {
        DelayedFetch? waiting;
        lock (_lock)
        {
            if (!entry.IsIdle || _byKey.GetValueOrDefault(entry.Target.Key) != entry)
                return;
            _active.AddLast(entry.Node);
            (_hasResumed, waiting) = (true, _waiting);
        }
        // The fetch does not watch this partition yet, so it reads again regardless of its minimum bytes.
        waiting?.OnAppended(mustRespond ? DelayedFetch.Interrupt : DelayedFetch.Interrupt - 1);
    }

    private sealed class Entry : IIdleFetch
    {
        private readonly FetchSession _session;

        public Entry(FetchSession session, FetchTarget target) => (_session, Target, Node) = (session, target, new(this));

        public LinkedListNode<Entry> Node { get; }

        public bool IsIdle => Node.List is null;

        public FetchTarget Target { get; set; }

        public long ChangedMs { get; set; }

        public long HighWatermark { get; set; } = -1;

        public long LastStableOffset { get; set; } = -1;

        public long LogStartOffset { get; set; } = -1;

        public void Resume(bool mustRespond) => _session.Resume(this, mustRespond);
    }
}
