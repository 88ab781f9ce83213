using System.Net;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Counts the traffic of each client and topic in windows of five seconds. A window is a fixed table of buckets, and a full bucket keeps its heaviest clients
/// (Misra-Gries), so any number of small clients cannot displace a large one. Counting allocates nothing, and takes no lock for a client that is in the
/// table. If a bucket overflows, the rates are reported as incomplete. Thread-safe.
/// </summary>
internal sealed class BusiestClients(TimeProvider time)
{
    public const int Capacity = Buckets * SlotsPerBucket;

    private const int Buckets = 128;
    private const int SlotsPerBucket = 8;
    private const int WindowSeconds = 5;

    private readonly long _origin = time.GetTimestamp();
    private readonly long _windowTicks = time.TimestampFrequency * WindowSeconds;

    // The current and the previous window are read. The third is reused next, so that no request still counts in it.
    private readonly Window[] _windows = [new(), new(), new()];

    public void CountProduced(RequestContext context, Uuid topicId, int bytes, long records) =>
        Count(new(topicId, IsProducer: true, context.ClientId, context.Principal, context.ClientAddress), bytes, records);

    public void CountConsumed(RequestContext context, Uuid topicId, int bytes) =>
        Count(new(topicId, IsProducer: false, context.ClientId, context.Principal, context.ClientAddress), bytes, records: 0);

    public void Count(in Key key, int bytes, long records)
    {
        var number = (time.GetTimestamp() - _origin) / _windowTicks;
        _windows[number % _windows.Length].Count(number, key, bytes, records);
    }

    /// <summary>Returns the rates of the last five to ten seconds, in one entry per client and window, and whether they include all traffic.</summary>
    /// <param name="topics">The names of the topics to read, by ID.</param>
    public (List<ClientTraffic> Rates, bool IsComplete) Read(IReadOnlyDictionary<Uuid, string> topics)
    {
        var elapsed = time.GetTimestamp() - _origin;
        var first = Math.Max(0, (elapsed / _windowTicks) - 1);
        var seconds = Math.Max(1, (double)(elapsed - (first * _windowTicks)) / time.TimestampFrequency);
        var windows = Array.FindAll(_windows, window => topics.Count > 0 && window.Number >= first);
        var rates =
            from slot in windows.SelectMany(window => window.Copy())
            where topics.ContainsKey(slot.Key.TopicId)
            let client = ClientEvidence.Identify(slot.Key.ClientId, slot.Key.Principal, slot.Key.Address)
            select new ClientTraffic(topics[slot.Key.TopicId], slot.Key.IsProducer, client, slot.Records / seconds, slot.Bytes / seconds);
        return ([.. rates], !Array.Exists(windows, window => window.HasMissed));
    }

    /// <summary>A client of a topic. It refers to the objects of a request, so creating it allocates nothing.</summary>
    internal readonly record struct Key(Uuid TopicId, bool IsProducer, string? ClientId, KafkaPrincipal Principal, IPAddress Address);

    private struct Slot
    {
        // Zero while the slot is empty or being replaced.
        public int Hash;
        public Key Key;
        public long Bytes;
        public long Records;

        // The bytes of the clients that found the bucket full, and were charged to this one.
        public long Penalty;
    }

    private sealed class Window
    {
        private const long Resetting = -2;

        private readonly Slot[] _slots = new Slot[Capacity];

        // A bucket's flag is 1 while a thread changes or copies its keys.
        private readonly int[] _busy = new int[Buckets];
        private long _number = -1;
        private volatile bool _hasMissed;

        public long Number => Volatile.Read(ref _number);

        public bool HasMissed => _hasMissed;

        public void Count(long number, in Key key, int bytes, long records)
        {
            if (Number != number && !TryReset(number))
            {
                _hasMissed = true;
                return;
            }
            var hash = key.GetHashCode() | 1;
            var bucket = (hash >>> 1) % Buckets;
            var slots = _slots.AsSpan(bucket * SlotsPerBucket, SlotsPerBucket);
            foreach (ref var slot in slots)
            {
                if (Volatile.Read(ref slot.Hash) == hash && slot.Key.TopicId == key.TopicId)
                {
                    Interlocked.Add(ref slot.Bytes, bytes);
                    Interlocked.Add(ref slot.Records, records);
                    return;
                }
            }
            Enter(bucket);
            try
            {
                Admit(slots, hash, key, bytes, records);
            }
            finally
            {
                Volatile.Write(ref _busy[bucket], 0);
            }
        }

        public List<Slot> Copy()
        {
            var used = new List<Slot>();
            var bucketCopy = new Slot[SlotsPerBucket];
            for (var bucket = 0; bucket < Buckets; bucket++)
            {
                Enter(bucket);
                Array.Copy(_slots, bucket * SlotsPerBucket, bucketCopy, 0, SlotsPerBucket);
                Volatile.Write(ref _busy[bucket], 0);
                used.AddRange(bucketCopy.Where(slot => slot.Hash != 0));
            }
            return used;
        }

        private void Enter(int bucket)
        {
            for (SpinWait spinner = default; Interlocked.Exchange(ref _busy[bucket], 1) == 1; )
                spinner.SpinOnce(sleep1Threshold: -1);
        }

        // The keys stay until they are overwritten, so that a concurrent copy never sees half of one.
        private bool TryReset(long number)
        {
            var seen = Number;
            for (
                SpinWait spinner = default;
                seen == Resetting || seen >= number || Interlocked.CompareExchange(ref _number, Resetting, seen) != seen;
                seen = Number
            )
            {
                if (seen >= number)
                    return seen == number;
                spinner.SpinOnce(sleep1Threshold: -1);
            }
            _hasMissed = false;
            foreach (ref var slot in _slots.AsSpan())
                slot.Hash = 0;
            Volatile.Write(ref _number, number);
            return true;
        }

        // Two threads may admit the same client. Its rates are added up when they are read.
        private void Admit(Span<Slot> slots, int hash, in Key key, int bytes, long records)
        {
            ref var lightest = ref slots[0];
            foreach (ref var slot in slots)
            {
                if (WeightOf(slot) < WeightOf(lightest))
                    lightest = ref slot;
            }
            if (lightest.Hash != 0)
            {
                _hasMissed = true;
                var charge = Math.Min(bytes, WeightOf(lightest));
                foreach (ref var slot in slots)
                    slot.Penalty += charge;
                if (WeightOf(lightest) > 0)
                    return;
            }
            Volatile.Write(ref lightest.Hash, 0);
            // A client ID can have 32 KB, and the table must not keep that.
            lightest.Key = key.ClientId is { Length: > ClientEvidence.MaxTextLength } id ? key with { ClientId = id[..ClientEvidence.MaxTextLength] } : key;
            (lightest.Bytes, lightest.Records, lightest.Penalty) = (bytes, records, 0);
            Volatile.Write(ref lightest.Hash, hash);
        }

        private static long WeightOf(in Slot slot) => slot.Hash == 0 ? -1 : Math.Max(0, slot.Bytes - slot.Penalty);
    }
}
