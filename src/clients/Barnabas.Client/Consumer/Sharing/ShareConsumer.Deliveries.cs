using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer.Sharing;

// Delivers records to the caller and collects acknowledgements.
public sealed partial class ShareConsumer<TKey, TValue>
{
    private const string UnacknowledgedRecords = "All records must be acknowledged in explicit acknowledgement mode.";

    private bool IsImplicit => _options.ShareAcknowledgementMode == ShareAcknowledgementMode.Implicit;

    /// <summary>Acknowledges the delivered records. If the caller has renewed some, waits for the result, so that they are returned next.</summary>
    private async ValueTask AcknowledgeDeliveredAsync(CancellationToken cancellationToken)
    {
        AcceptIfImplicit(except: _current);
        TakeAcknowledgements();
        if (_isRenewing)
        {
            _fetcher.Flush();
            await _fetcher.WaitForRequestsAsync(cancellationToken);
            _isRenewing = false;
        }

        ReportOutcomes(results: null);
    }

    /// <summary>Waits until there is a record to return, or the timeout expires.</summary>
    private async ValueTask FillAsync(int maxRecords, int? acquisitionLimit, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (!_isSubscribed)
            throw new InvalidOperationException("Consumer is not subscribed to any topics.");
        var start = _fetcher.Now;
        _fetcher.Membership.Polls.Enter();
        _fetcher.Membership.Polled();
        try
        {
            while (_undelivered.Count == 0)
            {
                cancellationToken.ThrowIfCancellationRequested();
                ObjectDisposedException.ThrowIf(_disposed != 0, this);
                _fetcher.ThrowIfFailed();
                while (_undelivered.Count < maxRecords && _fetcher.TryTake(out var delivery))
                    _undelivered.Enqueue(delivery);
                ReportOutcomes(results: null);
                if (_undelivered.Count > 0)
                    return;
                _fetcher.Fetch(acquisitionLimit);
                var left = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.FromSeconds(1) : timeout - (_fetcher.Now - start);
                if (left <= TimeSpan.Zero)
                    return;
                await _fetcher.Signal.WaitAsync(left < _options.RetryBackoff ? left : _options.RetryBackoff, cancellationToken);
            }
        }
        finally
        {
            _fetcher.Membership.Polls.Leave();
        }
    }

    /// <summary>Marks the next record as returned. Until then, a cancelled call leaves it for the next call.</summary>
    private ShareDelivery Deliver(in ShareConsumeResult<TKey, TValue> result)
    {
        var delivery = _undelivered.Dequeue();
        (delivery.Type, delivery.IsFinished, delivery.HasDeserializationError) = (null, false, result.Record.Error is not null);
        _delivered[(result.Record.TopicPartition, result.Record.Offset)] = delivery;
        return delivery;
    }

    // Returning an outage as the record's error would release valid records until the broker archives them.
    private async ValueTask<ShareConsumeResult<TKey, TValue>> DeserializeAsync(ShareDelivery delivery, CancellationToken cancellationToken)
    {
        for (var failures = 1; ; failures++)
        {
            var result = await TryDeserializeAsync(delivery, cancellationToken);
            if (result.Record.Error is not { } error || !SerializerOutages.IsOutage(error))
                return result;
            ConsumerLogMessages.DeserializerUnavailable(_fetcher.Logger, result.Record.TopicPartition, delivery.Offset, error.InnerException!.Message);
            _fetcher.Membership.Polls.Touch();
            await Task.Delay(ExponentialBackoff.After(failures, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10)), _fetcher.Time, cancellationToken);
            ObjectDisposedException.ThrowIf(_disposed != 0, this);
        }
    }

    private async ValueTask<ShareConsumeResult<TKey, TValue>> TryDeserializeAsync(ShareDelivery delivery, CancellationToken cancellationToken)
    {
        var raw = delivery.Record;
        var context = new SerializationContext(raw.Topic, IsKey: true) { Headers = (RecordHeader[])raw.Headers };
        try
        {
            var key = await _keyDeserializer.ReadAsync(raw.Key, raw.Key is null, context, cancellationToken);
            context = context with { IsKey = false };
            var value = await _valueDeserializer.ReadAsync(raw.Value, raw.Value is null, context, cancellationToken);
            return new(ConsumeResult<TKey, TValue>.FromRaw(raw, key, value), delivery.DeliveryCount);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // Deserializers are user code. Any exception affects only this record.
            cancellationToken.ThrowIfCancellationRequested();
            var error = new RecordDeserializationException(raw.TopicPartition, raw.Offset, context.IsKey ? "key" : "value", cause);
            return new(ConsumeResult<TKey, TValue>.FromRaw(raw, default!, default!, error), delivery.DeliveryCount);
        }
    }

    private void AcceptIfImplicit(ShareDelivery? except)
    {
        if (!IsImplicit)
            return;
        foreach (var unread in _polled?.Unread ?? [])
        {
            if (_delivered.Remove((unread.Record.TopicPartition, unread.Record.Offset), out var delivery))
                _undelivered.Enqueue(delivery);
        }

        _polled = null;
        foreach (var delivery in _delivered.Values)
        {
            if (delivery != except)
                delivery.Type ??= ImplicitTypeOf(delivery);
        }
    }

    private static AcknowledgeType ImplicitTypeOf(ShareDelivery delivery) =>
        delivery.HasDeserializationError ? AcknowledgeType.Release : AcknowledgeType.Accept;

    // After this call, the caller can no longer change its acknowledgements.
    private void TakeAcknowledgements()
    {
        foreach (var (key, delivery) in _delivered)
        {
            if (delivery.Type is not { } type)
                continue;
            _delivered.Remove(key);
            Send(delivery, type);
        }

        // Otherwise, each enumeration would visit the free entries of the largest poll.
        if (_delivered.Count == 0)
            _delivered.Clear();
    }

    private void Send(ShareDelivery delivery, AcknowledgeType type)
    {
        _isRenewing |= type == AcknowledgeType.Renew;
        _fetcher.Acknowledge(delivery, type);
    }

    private void ReportOutcomes(Dictionary<TopicPartition, KafkaException?>? results)
    {
        while (_fetcher.TryTakeOutcome(out var outcome))
        {
            foreach (var delivery in outcome.Deliveries)
            {
                // If the renewal failed, this member no longer holds the record.
                if (delivery.Type == AcknowledgeType.Renew && outcome.Error is null)
                    _undelivered.Enqueue(delivery);
            }

            results?[outcome.Partition] = results.GetValueOrDefault(outcome.Partition) ?? outcome.Error;
            AcknowledgementsCommitted?.Invoke(outcome.Partition, outcome.Deliveries.ConvertAll(static delivery => delivery.Offset), outcome.Error);
        }
    }
}
