using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>The records that a share consumer has acquired and not acknowledged yet. Has no I/O and no clock. Not thread-safe.</summary>
internal sealed class HeldRecords
{
    // The largest share.partition.max.record.locks. A record that is evicted is processed again.
    private const int MaxUnconfirmed = 10_000;

    private readonly Dictionary<ShareRecordId, ShareDelivery> _held = [];
    private readonly Queue<ShareDelivery> _buffered = new();
    private readonly Dictionary<ShareRecordId, AcknowledgeType> _unconfirmed = [];
    private readonly Queue<ShareRecordId> _unconfirmedOrder = new();

    public bool HasBuffered => _buffered.Count > 0;

    /// <summary>Buffers an acquired record, unless the application has it already or has finished it.</summary>
    /// <returns>False if the application has finished the record. The caller must then send the delivery's acknowledgement.</returns>
    public bool Add(ShareDelivery delivery)
    {
        if (_unconfirmed.Count > 0 && _unconfirmed.Remove(delivery.Id, out var type))
        {
            (delivery.Type, delivery.IsFinished) = (type, true);
            return false;
        }

        if (_held.TryAdd(delivery.Id, delivery))
        {
            _buffered.Enqueue(delivery);
            return true;
        }

        var held = _held[delivery.Id];
        (held.Lock, held.DeliveryCount) = (delivery.Lock, delivery.DeliveryCount);
        return true;
    }

    /// <summary>Takes the oldest buffered record. It remains held.</summary>
    public bool TryTake([NotNullWhen(true)] out ShareDelivery? delivery) => _buffered.TryDequeue(out delivery);

    public void Remove(ShareDelivery delivery) => _held.Remove(delivery.Id);

    /// <summary>Records that an acknowledgement has failed, so that the broker will redeliver the record.</summary>
    public void Fail(ShareDelivery delivery)
    {
        if (delivery.Type == AcknowledgeType.Renew)
            Remove(delivery);
        if (delivery is not { IsFinished: true, Type: { } type and (AcknowledgeType.Accept or AcknowledgeType.Reject) })
            return;
        _unconfirmed[delivery.Id] = type;
        _unconfirmedOrder.Enqueue(delivery.Id);
        if (_unconfirmedOrder.Count > MaxUnconfirmed)
            _unconfirmed.Remove(_unconfirmedOrder.Dequeue());
    }

    /// <summary>Returns the renewals of a session's locks of which a quarter has elapsed.</summary>
    public Acknowledgements FindDueRenewals(ShareSession session, TimeSpan now)
    {
        var renewals = new Acknowledgements { IsAutomatic = true };
        var threshold = session.LockDuration * 3 / 4;
        foreach (var delivery in _held.Values)
        {
            if (delivery.Lock.Session == session && delivery.Lock.RemainingAt(now) is { Ticks: > 0 } remaining && remaining <= threshold)
                renewals.Add(delivery, AcknowledgeType.Renew);
        }

        return renewals;
    }
}
