using System.Diagnostics.CodeAnalysis;
using Barnabas.Protocol;

namespace Barnabas.Storage;

/// <summary>
/// The offsets of one log, which are always in the order <see cref="Start"/> ≤ <see cref="LocalStart"/> ≤ <see cref="HighWatermark"/> ≤ <see cref="End"/>.
/// A change that would violate it throws <see cref="InvalidOperationException"/> and has no effect; no other change allocates or fails. Changes require the
/// append lock. Reads take no lock, and see the order at every moment.
/// </summary>
internal sealed class LogOffsets
{
    private readonly TopicPartition _partition;
    private long _start;
    private long _remoteEnd;
    private long _highWatermark;
    private long _end;
    private long _firstUnstable = -1;

    public LogOffsets(TopicPartition partition, long start, long remoteEnd, long end)
    {
        _partition = partition;
        Reset(start, remoteEnd, end);
    }

    /// <summary>The log start offset.</summary>
    public long Start => Volatile.Read(ref _start);

    /// <summary>The offset below which records exist only in remote storage, or 0. It can be below <see cref="Start"/>.</summary>
    public long RemoteEnd => Volatile.Read(ref _remoteEnd);

    /// <summary>The first offset on this replica's disk.</summary>
    public long LocalStart => Math.Max(Start, RemoteEnd);

    public long HighWatermark => Volatile.Read(ref _highWatermark);

    /// <summary>The log end offset. An append advances it only after its records are readable.</summary>
    public long End => Volatile.Read(ref _end);

    /// <summary>The offset up to which all transactions are decided; never above the high watermark.</summary>
    public long LastStable
    {
        get
        {
            // Read the high watermark first. A transaction that starts afterwards is above it, and one that completes afterwards is stable.
            var highWatermark = HighWatermark;
            var unstable = Volatile.Read(ref _firstUnstable);
            return unstable >= 0 && unstable < highWatermark ? unstable : highWatermark;
        }
    }

    /// <summary>Returns the valid high watermark that is closest to an offset.</summary>
    public long ClampHighWatermark(long offset) => Math.Clamp(offset, LocalStart, _end);

    /// <summary>Checks that records can be appended at these offsets, before they are written.</summary>
    public void CheckAppend(long firstOffset, long nextOffset)
    {
        if (firstOffset < _end || nextOffset <= firstOffset)
            ThrowOutOfOrder("append at offset", firstOffset);
    }

    public void Append(long firstOffset, long nextOffset)
    {
        CheckAppend(firstOffset, nextOffset);
        Volatile.Write(ref _end, nextOffset);
    }

    public void SetHighWatermark(long offset)
    {
        if (offset < LocalStart || offset > _end)
            ThrowOutOfOrder("set the high watermark to", offset);
        Volatile.Write(ref _highWatermark, offset);
    }

    /// <summary>Sets the first offset of the earliest transaction that is not stable, or -1 if there is none.</summary>
    public void SetFirstUnstable(long offset) => Volatile.Write(ref _firstUnstable, offset < 0 ? -1 : Math.Max(offset, _start));

    /// <summary>Advances the log start offset, and the high watermark if it is lower.</summary>
    public void AdvanceStart(long offset)
    {
        if (offset < _start)
            ThrowOutOfOrder("advance the log start offset to", offset);
        Reset(offset, _remoteEnd, _end);
    }

    /// <summary>Records that the records below an offset are only in remote storage.</summary>
    public void AdvanceRemoteEnd(long offset) => Reset(_start, Math.Max(_remoteEnd, offset), _end);

    /// <summary>Lowers the log end offset, and every other offset that is above it.</summary>
    public void TruncateTo(long end)
    {
        if (end > _end)
            ThrowOutOfOrder("truncate to offset", end);
        Reset(Math.Min(_start, end), Math.Min(_remoteEnd, end), end);
    }

    /// <summary>Replaces the bounds of the log. The high watermark moves only as far as they require.</summary>
    public void Reset(long start, long remoteEnd, long end)
    {
        var localStart = Math.Max(start, remoteEnd);
        if (start < 0 || localStart > end)
            ThrowOutOfOrder("start the log at offset", start < 0 ? start : localStart);
        var highWatermark = Math.Clamp(_highWatermark, localStart, end);
        // Offsets decrease from the lowest to the highest, and increase from the highest to the lowest.
        Volatile.Write(ref _start, Math.Min(_start, start));
        Volatile.Write(ref _remoteEnd, Math.Min(_remoteEnd, remoteEnd));
        Volatile.Write(ref _highWatermark, Math.Min(_highWatermark, highWatermark));
        Volatile.Write(ref _end, end);
        Volatile.Write(ref _highWatermark, highWatermark);
        Volatile.Write(ref _remoteEnd, remoteEnd);
        Volatile.Write(ref _start, start);
    }

    [DoesNotReturn]
    private void ThrowOutOfOrder(string change, long offset) =>
        throw new InvalidOperationException(
            $"Cannot {change} {offset} in {_partition}, whose log start offset is {_start}, local log start offset {LocalStart}, "
                + $"high watermark {_highWatermark} and log end offset {_end}"
        );
}
