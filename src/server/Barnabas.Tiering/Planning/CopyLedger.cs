using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Tiering.Planning;

/// <summary>
/// The results of one replica's verifications: a remote segment is intact, damaged or unknown. Only a verification changes it to intact or damaged. A listing
/// or a failed read only makes it suspect, which requests a verification. Part of the <see cref="TierPlanner"/>, whose lock guards it.
/// </summary>
internal sealed class CopyLedger
{
    private const int MaxRechecks = 8;

    private readonly Dictionary<Uuid, TimeSpan> _intactAt = [];
    private readonly ConcurrentDictionary<Uuid, Damage> _damaged = new();
    private readonly HashSet<Uuid> _suspects = [];
    private HashSet<Uuid> _unlisted = [];
    private TimeSpan _recheckedAt;

    public bool HasDamage => !_damaged.IsEmpty;

    /// <summary>Needs no lock, so a <see cref="RemotePartition"/> can call it under its own.</summary>
    public bool IsDamaged(RemoteSegment segment) => _damaged.ContainsKey(segment.Id);

    public bool IsIntact(RemoteSegment segment) => _intactAt.ContainsKey(segment.Id);

    public string? ReasonOf(RemoteSegment segment) => _damaged.GetValueOrDefault(segment.Id)?.Reason;

    public bool IsVerifiedSince(RemoteSegment segment, TimeSpan time) =>
        (_intactAt.TryGetValue(segment.Id, out var at) ? at : _damaged.GetValueOrDefault(segment.Id)?.VerifiedAt) > time;

    public long SumDamagedBytes(RemotePartition remote) => _damaged.Keys.Sum(id => (long)(FindReadable(remote, id)?.Size ?? 0));

    public void RecordIntact(RemoteSegment segment, TimeSpan now)
    {
        _intactAt[segment.Id] = now;
        _suspects.Remove(segment.Id);
        // Objects are usually restored together.
        if (_damaged.TryRemove(segment.Id, out _))
            _suspects.UnionWith(ListedDamage().Where(entry => entry.Value.VerifiedAt < _recheckedAt).Select(static entry => entry.Key));
    }

    public void RecordDamage(RemoteSegment segment, string reason, TimeSpan now)
    {
        // A lifecycle rule or a lost store also removes other objects that were found earlier.
        if (IsIntact(segment))
            _intactAt.Clear();
        _damaged[segment.Id] = new(reason, now);
        _suspects.Remove(segment.Id);
    }

    public void Suspect(Uuid id)
    {
        _intactAt.Remove(id);
        if (!_damaged.ContainsKey(id))
            _suspects.Add(id);
    }

    /// <summary>A damaged segment costs no further request while it is unlisted.</summary>
    public void RecordListing(HashSet<Uuid> unlisted)
    {
        _suspects.UnionWith(_unlisted.Where(id => !unlisted.Contains(id) && _damaged.ContainsKey(id)));
        _unlisted = unlisted;
        foreach (var id in unlisted)
            Suspect(id);
    }

    /// <summary>Once per interval, suspects a few of the damaged segments whose repair a listing cannot show, and the unlisted ones without a result.</summary>
    public void RecheckDamage(TimeSpan now, TimeSpan interval)
    {
        if (now - _recheckedAt < interval)
            return;
        _recheckedAt = now;
        _suspects.UnionWith(_unlisted.Where(id => !_damaged.ContainsKey(id) && !_intactAt.ContainsKey(id)));
        _suspects.UnionWith(ListedDamage().OrderBy(static entry => (entry.Value.VerifiedAt, entry.Key)).Take(MaxRechecks).Select(static entry => entry.Key));
    }

    /// <summary>Removes and returns the oldest suspects. If their verification fails, they stay unknown and do not block the others.</summary>
    public List<RemoteSegment> TakeSuspects(RemotePartition remote, int count)
    {
        List<RemoteSegment> taken = _suspects.Count == 0 ? [] : [.. remote.Readable().Where(segment => _suspects.Contains(segment.Id)).Take(count)];
        _suspects.ExceptWith(taken.Select(static segment => segment.Id));
        return taken;
    }

    /// <summary>Evicts the results for deleted segments.</summary>
    public void Trim(RemotePartition remote)
    {
        _suspects.RemoveWhere(IsDeleted);
        foreach (var id in HasDamage ? _damaged.Keys.Where(IsDeleted) : [])
            _damaged.TryRemove(id, out _);
        foreach (var id in _intactAt.Count > remote.Usage.Count ? _intactAt.Keys.Where(IsDeleted).ToList() : [])
            _intactAt.Remove(id);

        bool IsDeleted(Uuid id) => FindReadable(remote, id) is null;
    }

    private static RemoteSegment? FindReadable(RemotePartition remote, Uuid id) =>
        remote.Find(id) is { State: RemoteSegmentState.CopyFinished } segment ? segment : null;

    private IEnumerable<KeyValuePair<Uuid, Damage>> ListedDamage() => _damaged.Where(entry => !_unlisted.Contains(entry.Key));

    private sealed record Damage(string Reason, TimeSpan VerifiedAt);
}
