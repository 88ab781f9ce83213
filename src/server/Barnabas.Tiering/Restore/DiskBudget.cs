namespace Barnabas.Tiering.Restore;

/// <summary>
/// Decides how much a restore may write to a tiered topic before it checks the disks again. A restore is faster than the uploads and local retention, and
/// would otherwise fill the disks. Performs no I/O. Not thread-safe.
/// </summary>
internal sealed class DiskBudget
{
    private const long MaxBytes = 1024 * 1024 * 1024;

    // Well above the free space at which a broker rejects writes.
    private const long MinReserveBytes = 256 * 1024 * 1024;

    private readonly Dictionary<string, long> _reserves = [];

    /// <summary>Returns the number of bytes that may be written, or 0 if the restore must wait for free space.</summary>
    /// <param name="disks">The log directories that have replicas of the topic, with the size of those.</param>
    public long Grant(IEnumerable<(string Name, long TotalBytes, long UsableBytes, long TopicBytes)> disks)
    {
        var bytes = MaxBytes;
        foreach (var (name, total, usable, topicBytes) in disks)
        {
            // A fifth of the disk stays free, unless other data had already filled most of it.
            _reserves.TryAdd(name, Math.Min(Math.Max(total / 5, MinReserveBytes), (usable + topicBytes) / 2));
            bytes = Math.Min(bytes, usable > _reserves[name] ? usable / 8 : 0);
        }
        return bytes;
    }
}
