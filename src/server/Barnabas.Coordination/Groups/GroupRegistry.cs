using System.Diagnostics.CodeAnalysis;
using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Memory;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups;

/// <summary>The groups of one shard. Accessed only on the shard's thread.</summary>
internal sealed class GroupRegistry(CoordinatorShardContext context, GroupCounters counters)
{
    /// <summary>The size that a loaded group is assumed to have had with its members. It suffices for a few of them.</summary>
    private const long MinLoadedPeakBytes = 16 * 1024;

    private readonly TimelineDictionary<string, Group> _groups = new(context.Rollback, context.Memory, static (_, _) => HeapSizes.Entry)
    {
        AccountOf = static group => group.Memory,
    };

    public IEnumerable<Group> All => _groups.Values;

    public GroupCounters Counters => counters;

    public int Count => _groups.Count;

    public bool TryGet(string groupId, [NotNullWhen(true)] out Group? group) => _groups.TryGetValue(groupId, out group);

    /// <summary>Gets a group by id.</summary>
    /// <exception cref="KafkaException">GROUP_ID_NOT_FOUND.</exception>
    public Group Get(string groupId) =>
        _groups.TryGetValue(groupId, out var group) ? group : throw new KafkaException(ErrorCode.GroupIdNotFound, $"Group {groupId} not found.");

    /// <summary>Gets a classic group by id.</summary>
    /// <exception cref="KafkaException">GROUP_ID_NOT_FOUND: the group does not exist or is not a classic group.</exception>
    public ClassicGroup GetClassic(string groupId) =>
        Get(groupId) as ClassicGroup ?? throw new KafkaException(ErrorCode.GroupIdNotFound, $"Group {groupId} is not a classic group.");

    public bool TryGetClassic(string groupId, [NotNullWhen(true)] out ClassicGroup? group)
    {
        group = _groups.TryGetValue(groupId, out var found) ? found as ClassicGroup : null;
        return group is not null;
    }

    /// <summary>Gets a classic group, creating it if the id is unused.</summary>
    /// <exception cref="KafkaException">GROUP_ID_NOT_FOUND: the name belongs to a group of another protocol.</exception>
    public ClassicGroup GetOrCreateClassic(string groupId)
    {
        if (_groups.ContainsKey(groupId))
            return GetClassic(groupId);

        var group = new ClassicGroup(context, groupId);
        _groups.Put(groupId, group);
        return group;
    }

    /// <summary>Adds <paramref name="group"/>, replacing any group with the same id.</summary>
    public void Put(Group group) => _groups.Put(group.GroupId, group);

    public void Remove(string groupId) => _groups.Remove(groupId);

    public void OnLoaded()
    {
        foreach (var group in All)
            group.PeakBytes = Math.Max(group.Memory.Bytes, MinLoadedPeakBytes);
    }

    /// <summary>Checks that a group, or a new group if it is null, may grow by <paramref name="bytes"/>.</summary>
    /// <exception cref="KafkaException">POLICY_VIOLATION.</exception>
    public void RequireRoom(Group? group, long bytes)
    {
        if (group is null)
        {
            context.Memory.Require(bytes, GrowthKind.New);
            return;
        }

        var size = group.Memory.Bytes + bytes;
        if (context.Memory.HasRoom(bytes, GrowthKind.Existing))
            group.PeakBytes = Math.Max(group.PeakBytes, size);
        else
            context.Memory.Require(bytes, size <= group.PeakBytes + (group.PeakBytes / 16) ? GrowthKind.Returning : GrowthKind.Existing);
    }

    /// <summary>Returns the <see cref="CoordinatorResult.CheckGrowth"/> for a group's records. Call it before they are replayed.</summary>
    public Action? CreateGrowthCheck(string groupId, IReadOnlyList<CoordinatorRecord> records) =>
        records.Count == 0 ? null : CreateGrowthCheck(groupId, isNew: !_groups.ContainsKey(groupId));

    private Action CreateGrowthCheck(string groupId, bool isNew) =>
        () =>
        {
            if (isNew)
                RequireRoom(null, 0);
            RequireRoom(Get(groupId), 0);
        };
}
