namespace Barnabas.Client.Consumer.Sharing;

/// <summary>Record acknowledgements by partition and offset.</summary>
internal sealed class Acknowledgements
{
    /// <summary>There is no record at that offset.</summary>
    public const sbyte Gap = 0;

    // Offsets are mostly added in ascending order, which appends to the list.
    private readonly Dictionary<SharedPartition, SortedList<long, (sbyte Type, ShareDelivery? Delivery)>> _partitions = [];

    public bool IsEmpty => _partitions.Count == 0;

    /// <summary>Whether any acknowledgement is a renewal, which the request must flag.</summary>
    public bool HasRenewals { get; private set; }

    /// <summary>Whether these are renewals that the application has not requested. Their result is not reported to it.</summary>
    public bool IsAutomatic { get; init; }

    public IEnumerable<SharedPartition> Partitions => _partitions.Keys;

    public void Add(ShareDelivery delivery, AcknowledgeType type) => Add(delivery.Partition, delivery.Offset, (sbyte)type, delivery);

    public void Add(SharedPartition partition, long offset, sbyte type, ShareDelivery? delivery = null)
    {
        if (!_partitions.TryGetValue(partition, out var offsets))
            _partitions[partition] = offsets = [];
        offsets[offset] = (type, delivery);
        HasRenewals |= type == (sbyte)AcknowledgeType.Renew;
    }

    /// <summary>Removes the acknowledgements of a partition, and returns their deliveries in offset order.</summary>
    public List<ShareDelivery> Take(SharedPartition partition) =>
        _partitions.Remove(partition, out var offsets) ? [.. offsets.Values.Select(static one => one.Delivery).OfType<ShareDelivery>()] : [];

    /// <summary>Returns contiguous offset ranges, each with either one type per offset or a single type for the range.</summary>
    public IEnumerable<(long First, long Last, List<sbyte> Types)> Batches(SharedPartition partition)
    {
        if (!_partitions.TryGetValue(partition, out var offsets))
            yield break;
        var types = new List<sbyte>();
        var first = 0L;
        foreach (var (offset, (type, _)) in offsets)
        {
            if (types.Count > 0 && offset != first + types.Count)
            {
                yield return Batch(first, types);
                types = [];
            }

            if (types.Count == 0)
                first = offset;
            types.Add(type);
        }

        if (types.Count > 0)
            yield return Batch(first, types);
    }

    private static (long First, long Last, List<sbyte> Types) Batch(long first, List<sbyte> types) =>
        (first, first + types.Count - 1, types.TrueForAll(type => type == types[0]) ? [types[0]] : types);
}
