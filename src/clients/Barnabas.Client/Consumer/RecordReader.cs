using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Barnabas.Client.Consumer.Fetching;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer;

/// <summary>
/// Turns a consumer's fetched data into records, inside its polls. If a deserializer has to wait, its record is deferred: the position stays at the record, and
/// polls continue to serve the group but return no records until the result arrives. The deserializer is independent of any one poll, so a timeout or
/// cancellation loses nothing. Not thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and a deserializer may still hold its token.")]
internal sealed class RecordReader<TKey, TValue>(ConsumerContext consumer, Fetcher fetcher, IDeserializer<TKey> keys, IDeserializer<TValue> values)
{
    private const int KeptCopyBytes = 1024 * 1024;

    private readonly bool _isAsynchronous = keys.IsAsynchronous() || values.IsAsynchronous();
    private DeferredRecord? _deferred;

    // Reused until a deserializer has to wait, which then owns them. The bytes are a copy, because a seek or a rebalance releases the fetched data.
    private byte[] _recordCopy = [];
    private CancellationTokenSource? _deserialization;

    public FetchedPartition? Take()
    {
        if (_deferred is { Fetched: var fetched } deferred)
        {
            bool isWanted;
            lock (consumer.Subscription.Gate)
                isWanted = fetched.IsCurrent && !fetched.State.IsPaused && consumer.Subscription.Find(fetched.State.Partition) == fetched.State;
            if (!isWanted)
                DropDeferred();
            else if (!deferred.Result.IsCompleted)
                return null;
        }

        return fetcher.Take();
    }

    // Readers of raw data would skip a deferred record, so it is fetched again.
    public FetchedPartition? TakeUndeserialized()
    {
        DropDeferred();
        return fetcher.Take();
    }

    private void DropDeferred()
    {
        if (_deferred is not { } deferred)
            return;
        _deferred = null;
        GoBack(deferred.Fetched);
        _ = deferred.CancelAsync();
    }

    public bool MoveNext(FetchedPartition fetched) => _deferred?.Fetched == fetched || fetched.MoveNext();

    // Returns false if the record was deferred.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryDeserialize(FetchedPartition fetched, out ConsumeResult<TKey, TValue> result)
    {
        if (_isAsynchronous)
            return TryDeserializeWithoutBlocking(fetched, out result);
        result = Deserialize(fetched);
        return true;
    }

    public void Advance(FetchedPartition fetched)
    {
        lock (consumer.Subscription.Gate)
        {
            if (fetched.IsCurrent)
                fetched.State.Advance(_deferred?.Fetched == fetched ? fetched.Record.Offset : fetched.NextOffset, fetched.LeaderEpoch);
        }
    }

    public void GoBack(FetchedPartition fetched)
    {
        lock (consumer.Subscription.Gate)
        {
            if (fetched.IsCurrent)
                fetched.State.SeekTo(fetched.State.Position, fetched.State.PositionEpoch);
        }
    }

    private ConsumeResult<TKey, TValue> Deserialize(FetchedPartition fetched)
    {
        ref readonly var record = ref fetched.Record;
        var topic = fetched.State.Partition.Topic;
        var raw = record.HeaderCount == 0 ? default : MetadataOf(fetched);
        var headers = (RecordHeader[]?)raw.Headers ?? [];
        TKey key = default!;
        TValue value;
        var part = "key";
        try
        {
            key = keys.Deserialize(record.KeyBytes.Span, !record.HasKey, new SerializationContext(topic, true) { Headers = headers });
            part = "value";
            value = values.Deserialize(record.ValueBytes.Span, !record.HasValue, new SerializationContext(topic, false) { Headers = headers });
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            return Failed(fetched, key, part, cause);
        }

        return record.HeaderCount == 0 ? ResultOf(fetched, key, value, error: null) : ConsumeResult<TKey, TValue>.FromRaw(raw, key, value);
    }

    private bool TryDeserializeWithoutBlocking(FetchedPartition fetched, out ConsumeResult<TKey, TValue> result)
    {
        Outcome outcome;
        if (_deferred is { } deferred && deferred.Fetched == fetched)
        {
            _deferred = null;
            outcome = deferred.Result.GetAwaiter().GetResult();
        }
        else
        {
            var reading = StartDeserialization(fetched);
            if (!reading.IsCompleted)
            {
                Defer(fetched, reading.AsTask());
                result = default;
                return false;
            }
            outcome = reading.Result;
        }

        result = outcome.Cause is null ? outcome.Record : Failed(fetched, outcome.Record.Key, outcome.Part, outcome.Cause);
        return true;
    }

    private ValueTask<Outcome> StartDeserialization(FetchedPartition fetched)
    {
        var (key, value) = (fetched.Record.KeyBytes, fetched.Record.ValueBytes);
        var size = key.Length + value.Length;
        var copy = size <= _recordCopy.Length ? _recordCopy : new byte[size];
        if (size <= KeptCopyBytes)
            _recordCopy = copy;
        key.CopyTo(copy);
        value.CopyTo(copy.AsMemory(key.Length));
        _deserialization ??= new();
        return DeserializeAsync(MetadataOf(fetched), copy.AsMemory(0, key.Length), copy.AsMemory(key.Length, value.Length), _deserialization.Token);
    }

    private async ValueTask<Outcome> DeserializeAsync(
        ConsumeResult<byte[]?, byte[]?> raw,
        ReadOnlyMemory<byte> keyBytes,
        ReadOnlyMemory<byte> valueBytes,
        CancellationToken cancellationToken
    )
    {
        var context = new SerializationContext(raw.Topic, IsKey: true) { Headers = (RecordHeader[])raw.Headers };
        TKey key = default!;
        try
        {
            key = await keys.ReadAsync(keyBytes, raw.KeySizeInBytes < 0, context, cancellationToken);
            context = context with { IsKey = false };
            var value = await values.ReadAsync(valueBytes, raw.ValueSizeInBytes < 0, context, cancellationToken);
            return new(ConsumeResult<TKey, TValue>.FromRaw(raw, key, value), "", null);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            return new(ConsumeResult<TKey, TValue>.FromRaw(raw, key, default!), context.IsKey ? "key" : "value", cause);
        }
    }

    private void Defer(FetchedPartition fetched, Task<Outcome> result)
    {
        DropDeferred();
        _deferred = new(fetched, result, _deserialization!);
        (_recordCopy, _deserialization) = ([], null);
        Advance(fetched);
        _ = WakePollAsync(_deferred);
    }

    private async Task WakePollAsync(DeferredRecord deferred)
    {
        using (consumer.Stopping.Token.UnsafeRegister(static record => _ = ((DeferredRecord)record!).CancelAsync(), deferred))
            await deferred.Result.Ended();
        consumer.Signal.Set();
    }

    // Deserializers are user code. Any exception affects only this record.
    private ConsumeResult<TKey, TValue> Failed(FetchedPartition fetched, TKey key, string part, Exception cause)
    {
        ref readonly var record = ref fetched.Record;
        var error = new RecordDeserializationException(fetched.State.Partition, record.Offset, part, cause);
        if (!consumer.Options.StopOnDeserializationError)
            return ResultOf<TKey, TValue>(fetched, key, default!, error);

        // Rewind to this record so that the caller can retry or seek past it.
        lock (consumer.Subscription.Gate)
            fetched.State.SeekTo(record.Offset, fetched.State.PositionEpoch);
        throw error;
    }

    private static ConsumeResult<byte[]?, byte[]?> MetadataOf(FetchedPartition fetched) => ResultOf<byte[]?, byte[]?>(fetched, null, null, error: null);

    private static ConsumeResult<TK, TV> ResultOf<TK, TV>(FetchedPartition fetched, TK key, TV value, RecordDeserializationException? error) =>
        new(fetched.State.Partition, in fetched.Record, fetched.TimestampType, fetched.LeaderEpoch, key, value, error)
        {
            TopicId = fetched.State.PositionTopicId,
        };

    private readonly record struct Outcome(ConsumeResult<TKey, TValue> Record, string Part, Exception? Cause);

    /// <summary>The current record of <paramref name="Fetched"/>, which has not been returned yet.</summary>
    private sealed record DeferredRecord(FetchedPartition Fetched, Task<Outcome> Result, CancellationTokenSource Cancellation)
    {
        public async Task CancelAsync()
        {
            if (!Result.IsCompleted)
                await Cancellation.CancelLaterAsync().Ended();
        }
    }
}
