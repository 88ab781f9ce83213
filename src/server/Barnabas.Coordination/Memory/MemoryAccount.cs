namespace Barnabas.Coordination.Memory;

/// <summary>
/// The estimated heap size of a part of a shard's state, such as a group. While the part belongs to the shard, the size is included in that of its parent.
/// Accessed only on the shard's thread.
/// </summary>
internal class MemoryAccount(long initialBytes = 0)
{
    private MemoryAccount? _parent;

    public long Bytes { get; private set; } = initialBytes;

    /// <param name="bytes">The change, which is negative for released memory.</param>
    public void Add(long bytes)
    {
        Bytes += bytes;
        _parent?.Add(bytes);
    }

    /// <summary>Moves this account's size to another parent, or to none.</summary>
    public void SetParent(MemoryAccount? parent)
    {
        _parent?.Add(-Bytes);
        _parent = parent;
        parent?.Add(Bytes);
    }
}
