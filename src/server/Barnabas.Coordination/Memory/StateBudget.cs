namespace Barnabas.Coordination.Memory;

/// <summary>The priority of a request for memory. Each kind has a reserve that the previous kinds cannot use.</summary>
internal enum GrowthKind
{
    /// <summary>A new group, transactional ID or share partition.</summary>
    New,

    /// <summary>More members, assignments, offsets or metadata for state that exists.</summary>
    Existing,

    /// <summary>State that shrinks and grows in ordinary use, such as the members of a group that restarts.</summary>
    Returning,
}

/// <summary>
/// The memory limit for the state of a node's coordinators. It rejects only growth: stored state is always loaded, and can use reserves above the limit, so
/// that its clients keep working. Thread-safe.
/// </summary>
internal sealed class StateBudget(long limitBytes)
{
    public const string Key = "barnabas.coordinator.state.max.bytes";

    private long _usedBytes;
    private long _bytesAfterLoad;
    private long _growthStartBytes;

    /// <summary>Raised on a shard's thread whenever the state has grown by a sixteenth of the limit, if <see cref="ExcessBytes"/> is positive.</summary>
    public event Action? MemoryShort;

    // Capped, so that adding the reserves cannot overflow.
    public long LimitBytes { get; } = Math.Min(limitBytes, long.MaxValue / 2);

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <summary>The use above three quarters of the limit. From there, empty groups are removed early, and the operator is warned.</summary>
    public long ExcessBytes => UsedBytes - (LimitBytes / 4 * 3);

    public void Add(long bytes)
    {
        var used = Interlocked.Add(ref _usedBytes, bytes);
        var growth = used - Volatile.Read(ref _growthStartBytes);
        if (growth >= 0 && growth < LimitBytes / 16)
            return;
        Volatile.Write(ref _growthStartBytes, used);
        if (growth >= 0 && ExcessBytes > 0)
            MemoryShort?.Invoke();
    }

    /// <summary>Called after a shard was loaded. If the stored state exceeds the limit, the reserves start above it.</summary>
    public void NoteLoad() => Volatile.Write(ref _bytesAfterLoad, UsedBytes);

    public bool HasRoom(long bytes, GrowthKind kind)
    {
        if (kind == GrowthKind.New)
            return UsedBytes + bytes <= LimitBytes;
        var reserve = kind == GrowthKind.Existing ? LimitBytes / 4 : LimitBytes / 2;
        return UsedBytes + bytes <= Math.Max(LimitBytes, Volatile.Read(ref _bytesAfterLoad)) + reserve;
    }
}

/// <summary>One coordinator's use of the node's <see cref="StateBudget"/>. Thread-safe.</summary>
internal sealed class CoordinatorBudget(StateBudget node)
{
    private long _usedBytes;
    private long _rejections;

    public StateBudget Node => node;

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    public long Rejections => Volatile.Read(ref _rejections);

    /// <summary>The part of <see cref="StateBudget.ExcessBytes"/> that this coordinator uses above its guaranteed share.</summary>
    public long ExcessBytes => Math.Min(node.ExcessBytes, UsedBytes - (node.LimitBytes / 16));

    public static CoordinatorBudget Unlimited() => new(new StateBudget(long.MaxValue));

    public void Add(long bytes)
    {
        Interlocked.Add(ref _usedBytes, bytes);
        node.Add(bytes);
    }

    public void CountRejection() => Interlocked.Increment(ref _rejections);

    /// <summary>Each coordinator may always use a sixteenth of the limit, so that too many groups do not block new transactional IDs, or the reverse.</summary>
    public bool HasRoom(long bytes, GrowthKind kind) => node.HasRoom(bytes, kind) || UsedBytes + bytes <= node.LimitBytes / 16;
}
