using Barnabas.Storage.Epochs;

namespace Barnabas.Storage.Loading;

/// <summary>
/// Thrown if a log has lost flushed records and recovery could continue only by discarding additional records. The log's segment files are left unchanged.
/// </summary>
/// <param name="path">The segment file.</param>
/// <param name="position">The first invalid or missing byte.</param>
/// <param name="offset">The first offset that cannot be read.</param>
/// <param name="lastValid">The end offset and epoch of the last valid batch after the damage, or null.</param>
internal sealed class CorruptLogException(string path, int position, long offset, OffsetAndEpoch? lastValid)
    : Exception($"{path} is corrupt at position {position}: the batch at offset {offset} is damaged or missing")
{
    public string Path => path;

    public int Position => position;

    public long Offset => offset;

    public OffsetAndEpoch? LastValid => lastValid;
}
