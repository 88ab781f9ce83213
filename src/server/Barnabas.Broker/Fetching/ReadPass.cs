using Barnabas.Broker.Replication;
using Barnabas.Protocol;

namespace Barnabas.Broker.Fetching;

/// <summary>One pass over the partitions of a fetch. Either its reads go into a response, or it is disposed.</summary>
internal sealed class ReadPass(int capacity, int minBytes) : IDisposable
{
    public List<PartitionRead> Reads { get; } = new(capacity);

    public List<Partition?> Partitions { get; } = new(capacity);

    /// <summary>The minimum number of bytes that the fetch requested, capped at the maximum response size.</summary>
    public int MinBytes => minBytes;

    public int Bytes { get; private set; }

    /// <summary>The sum of <see cref="PartitionRead.AvailableBytes"/>.</summary>
    public long AvailableBytes { get; private set; }

    /// <summary>Whether a log has records beyond the offset up to which this fetch could read.</summary>
    public bool HasUnreadableRecords => Reads.Zip(Partitions).Any(pair => pair.First.ReadableEndOffset < pair.Second?.Log.LogEndOffset);

    /// <summary>Whether to respond immediately, because there are enough bytes or a result that must not be delayed.</summary>
    public bool IsEnough { get; set; }

    public void Add(in PartitionRead read, Partition? partition)
    {
        Reads.Add(read);
        Partitions.Add(partition);
        Bytes += read.Records.Length;
        AvailableBytes += read.AvailableBytes;
        IsEnough |= read.Error != ErrorCode.None || read.DivergingEpoch is not null || read.PreferredReplica is not null;
    }

    public void Dispose()
    {
        foreach (var read in Reads)
            read.Owner?.Dispose();
    }
}

/// <summary>Broker-side limits on a fetch.</summary>
/// <param name="MaxBytes">fetch.max.bytes.</param>
internal sealed record FetchLimits(int MaxBytes);
