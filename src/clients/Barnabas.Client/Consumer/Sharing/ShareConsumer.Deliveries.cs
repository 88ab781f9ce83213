using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Sharing;

// Delivers records to the caller and collects acknowledgements.
public sealed partial class ShareConsumer<TKey, TValue>
{
    /// <summary>Acknowledges the delivered records, and waits until there are received or renewed records or the timeout expires.</summary>
    private async ValueTask FillAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        AcceptIfImplicit();
        if (_options.ShareAcknowledgementMode == ShareAcknowledgementMode.Explicit && _delivered.Values.Any(static delivery => delivery.Type is null))
            throw new InvalidOperationException("All records must be acknowledged in explicit acknowledgement mode.");
        if (!_isSubscribed)
            throw new InvalidOperationException("Consumer is not subscribed to any topics.");
        _membership.Polls.Enter();
        try
        {
            TakeAcknowledgements();
            if (_renewing.Count > 0)
                await SendAcknowledgementsAsync([], cancellationToken);
            if (_renewed.Count == 0)
                await WaitAsync(timeout, cancellationToken);
        }
        finally
        {
            _membership.Polls.Leave();
            _membership.Polled();
        }
    }

    private async ValueTask WaitAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var start = _cluster.Time.GetTimestamp();
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ObjectDisposedException.ThrowIf(_disposed != 0, this);
            if (Interlocked.Exchange(ref _reported, null) is { } error)
                throw error;
            _membership.ThrowIfFailed();
            // Metadata is requested only for subscribed topics.
            if (_cluster.Metadata.TakeFatalError(static _ => true) is { } refusal)
                throw refusal;
            foreach (var session in _sessions.Values)
                Receive(session);
            if (_received.Count > 0)
                return;
            SendFetches();
            var left = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.FromSeconds(1) : timeout - _cluster.Time.GetElapsedTime(start);
            if (left <= TimeSpan.Zero)
                return;
            // A response or a new assignment wakes the poll; a metadata update or an expired backoff does not.
            await _signal.WaitAsync(left < _options.RetryBackoff ? left : _options.RetryBackoff, cancellationToken);
        }
    }

    private List<ShareConsumeResult<TKey, TValue>> DeliverRecords()
    {
        var results = new List<ShareConsumeResult<TKey, TValue>>(Math.Min(_received.Count, _options.MaxPollRecords));
        while (results.Count < _options.MaxPollRecords && _received.TryDequeue(out var delivery))
        {
            _delivered[delivery.Key] = delivery;
            results.Add(delivery.Result);
        }

        return results;
    }

    private List<ShareConsumeResult<TKey, TValue>> HandOutRenewed()
    {
        foreach (var delivery in _renewed)
        {
            delivery.Type = null;
            _delivered[delivery.Key] = delivery;
        }

        var results = _renewed.ConvertAll(static delivery => delivery.Result);
        _renewed.Clear();
        return results;
    }

    private void AcceptIfImplicit()
    {
        foreach (var delivery in _delivered.Values)
            AcceptIfImplicit(delivery);
    }

    // Records that failed to deserialize are not accepted.
    private void AcceptIfImplicit(ShareDelivery<TKey, TValue> delivery)
    {
        if (_options.ShareAcknowledgementMode == ShareAcknowledgementMode.Implicit)
            delivery.Type ??= delivery.Result.Record.Error is null ? AcknowledgeType.Accept : AcknowledgeType.Release;
    }

    // After this call, the caller can no longer change its acknowledgements.
    private void TakeAcknowledgements()
    {
        foreach (var (key, delivery) in _delivered)
        {
            if (delivery.Type is not { } type)
                continue;
            delivery.Session.Pending.Add(delivery.Partition, key.Offset, (sbyte)type);
            if (type == AcknowledgeType.Renew)
                _renewing[key] = delivery;
            _delivered.Remove(key);
        }
    }

    private void ReportAcknowledgements(Acknowledgements acknowledgements, KafkaException? error)
    {
        foreach (var partition in acknowledgements.Partitions)
            ReportAcknowledgements(acknowledgements, partition, error);
    }

    private void ReportAcknowledgements(Acknowledgements acknowledgements, SharedPartition partition, KafkaException? error)
    {
        if (acknowledgements.IsAutomatic || acknowledgements.Offsets(partition) is not { Count: > 0 } offsets)
            return;
        foreach (var offset in offsets)
        {
            // If the renewal failed, this member no longer holds the record.
            if (_renewing.Remove((partition.Partition, offset), out var delivery) && error is null)
                _renewed.Add(delivery);
        }

        AcknowledgementsCommitted?.Invoke(partition.Partition, offsets, error);
    }
}
