using System.Buffers;
using Barnabas.Client.Serialization;
using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Nodes;

/// <summary>The action that a foreign-key subscription requests from the right table.</summary>
internal enum Instruction : byte
{
    /// <summary>Delete the subscription without responding.</summary>
    Unsubscribe = 0,

    /// <summary>Delete the subscription and respond with null.</summary>
    UnsubscribeAndRespond = 1,

    /// <summary>Respond, even if the right row is missing.</summary>
    Respond = 2,

    /// <summary>Respond only if the right row exists.</summary>
    RespondIfPresent = 3,
}

/// <summary>The message that a left row sends to the partition of its foreign key.</summary>
/// <param name="Hash">The hash of the left value, used to detect stale responses.</param>
/// <param name="Instruction">The requested action.</param>
/// <param name="PrimaryKey">The row's key.</param>
/// <param name="PrimaryPartition">The partition to respond to, or null if written by Kafka Streams for Java before 3.4.</param>
internal sealed record Subscription<TKey>(UInt128? Hash, Instruction Instruction, TKey PrimaryKey, int? PrimaryPartition);

/// <summary>The response to a subscription.</summary>
/// <param name="Hash">The hash from the subscription.</param>
/// <param name="Foreign">The right value, if it exists.</param>
/// <param name="PrimaryPartition">The destination partition.</param>
internal sealed record SubscriptionResponse<TForeign>(UInt128? Hash, Maybe<TForeign> Foreign, int? PrimaryPartition);

/// <summary>Serializes the keys and hashes the values for the nodes of a foreign-key join.</summary>
internal sealed class ForeignKeyBytes<TKey, TValue, TForeignKey>(string topic, Serde<TKey> keys, Serde<TValue> values, Serde<TForeignKey> foreignKeys)
{
    private readonly ArrayBufferWriter<byte> _buffer = new();

    public UInt128? HashOf(Maybe<TValue> value) =>
        value.HasValue ? Murmur3.Hash(values.BytesOf(value.Value, _buffer, new SerializationContext(topic + "-vh", IsKey: false))) : null;

    /// <summary>Hashes a foreign key. The result is inverted, so that it differs from the hash of a value that has the same bytes.</summary>
    public UInt128 HashOfForeignKey(TForeignKey? key) => ~Murmur3.Hash(BytesOf(key));

    public byte[]? BytesOf(TForeignKey? key) => key is null ? null : foreignKeys.BytesOf(key, _buffer, new SerializationContext(topic + "-fk", IsKey: true));

    /// <summary>Returns the store key prefix of all subscriptions to a foreign key, which is the length-prefixed key.</summary>
    public byte[] PrefixOf(TForeignKey key)
    {
        var bytes = BytesOf(key)!;
        _buffer.ResetWrittenCount();
        new JavaWriter(_buffer).Array(bytes);
        return _buffer.WrittenSpan.ToArray();
    }

    public byte[] PrimaryKeyBytes(TKey key) => keys.BytesOf(key, _buffer, new SerializationContext(topic + "-pk", IsKey: true))!;

    public byte[] NameOf(TForeignKey foreignKey, TKey key) => [.. PrefixOf(foreignKey), .. PrimaryKeyBytes(key)];
}

/// <summary>Records subscriptions in the subscription store.</summary>
internal sealed class SubscriptionReceiveNode<TKey, TValue, TForeignKey>(string name, string store, ForeignKeyBytes<TKey, TValue, TForeignKey> bytes)
    : Node<TForeignKey, Subscription<TKey>>(name),
        IReceiver<TForeignKey, Subscription<TKey>>
{
    private KeyValueStore<byte[]?, Subscription<TKey>> _subscriptions = null!;

    public override void Open(StreamTask task) => _subscriptions = (KeyValueStore<byte[]?, Subscription<TKey>>)task.Store(store);

    public void Receive(in Record<TForeignKey, Subscription<TKey>> record)
    {
        var subscription = record.Value;
        if (!record.HasKey && subscription.Instruction != Instruction.Respond)
            return;
        if (record.HasKey)
        {
            var place = record.WithKey<byte[]?>(bytes.NameOf(record.Key, subscription.PrimaryKey));
            var isOver = subscription.Instruction is Instruction.Unsubscribe or Instruction.UnsubscribeAndRespond;
            _subscriptions.Change(isOver ? place.WithoutValue<Subscription<TKey>>() : place, record.Timestamp, default);
        }
        Forward(record);
    }
}

/// <summary>Responds to a subscription with the matching row of the right table, using the value that the table last forwarded.</summary>
internal sealed class SubscriptionJoinNode<TKey, TForeignKey, TForeign>(string name, TableRows<TForeignKey, TForeign> foreign)
    : Node<TKey, SubscriptionResponse<TForeign>>(name),
        IReceiver<TForeignKey, Subscription<TKey>>
{
    private RowLookup<TForeignKey, TForeign> _foreign = null!;

    public override void Open(StreamTask task) => _foreign = foreign.In(task);

    public void Receive(in Record<TForeignKey, Subscription<TKey>> record)
    {
        var subscription = record.Value;
        var row = record.HasKey ? Task.Joins.FindForwarded(_foreign, record.Key) : default;
        if (subscription.Instruction == Instruction.Unsubscribe || subscription.Instruction == Instruction.RespondIfPresent && !row.HasValue)
            return;
        var response = new SubscriptionResponse<TForeign>(
            subscription.Hash,
            subscription.Instruction == Instruction.UnsubscribeAndRespond ? default : row.WithoutTime(),
            subscription.PrimaryPartition
        );
        Forward(
            record.WithKey(subscription.PrimaryKey).WithValue(response).At(row.HasValue ? Math.Max(record.Timestamp, row.Value.Timestamp) : record.Timestamp)
        );
    }
}

/// <summary>Sends a response to every subscriber when a right row changes.</summary>
internal sealed class ForeignTableJoinNode<TKey, TValue, TForeignKey, TForeign>(string name, string store, ForeignKeyBytes<TKey, TValue, TForeignKey> bytes)
    : Node<TKey, SubscriptionResponse<TForeign>>(name),
        IReceiver<TForeignKey, Change<TForeign>>
{
    private KeyValueStore<byte[]?, Subscription<TKey>> _subscriptions = null!;

    public override void Open(StreamTask task) => _subscriptions = (KeyValueStore<byte[]?, Subscription<TKey>>)task.Store(store);

    public void Receive(in Record<TForeignKey, Change<TForeign>> record)
    {
        if (!record.HasKey || record.Value.IsLate)
            return;
        var prefix = bytes.PrefixOf(record.Key);
        foreach (var (_, subscription) in _subscriptions.Range(prefix, ByteOrder.EndOf(prefix)).Where(one => one.Key.AsSpan().StartsWith(prefix)))
            Forward(
                record
                    .WithKey(subscription.PrimaryKey)
                    .WithValue(new SubscriptionResponse<TForeign>(subscription.Hash, record.Value.New, subscription.PrimaryPartition))
            );
    }
}

/// <summary>The node of a foreign-key join that receives its responses.</summary>
internal interface IResubscribingNode
{
    /// <summary>
    /// Subscribes again for the left rows whose responses were discarded. Call it before a commit, when the caches are empty and every left row has subscribed.
    /// </summary>
    /// <returns>Whether there were any.</returns>
    bool Resubscribe();
}

/// <summary>Joins a left row with the response to its subscription, unless the row has changed since.</summary>
/// <remarks>
/// Java's library discards a response with another hash, and relies on a later one. There is none if an inner join's right row is missing, or if the
/// hash differs only because the row is now serialized differently. In these cases the row subscribes again, at most once per flush.
/// </remarks>
internal sealed class ResponseJoinNode<TKey, TValue, TForeignKey, TForeign, TResult>(
    string name,
    string sender,
    TableRows<TKey, TValue> table,
    Func<TValue, TForeign, TResult> join,
    ForeignKeyBytes<TKey, TValue, TForeignKey> bytes,
    bool isLeft
) : Node<TKey, TResult>(name), IReceiver<TKey, SubscriptionResponse<TForeign>>, IResubscribingNode
{
    private const int MaxDiscarded = 10_000;

    private readonly Dictionary<byte[], (Record<TKey, TResult> Tombstone, UInt128? Hash, RecordOrigin? Origin)> _discarded = new(ByteOrder.Instance);
    private RowLookup<TKey, TValue> _table = null!;
    private SubscriptionSendNode<TKey, TValue, TForeignKey> _sender = null!;

    // The left table's store, if it has the bytes that its rows were serialized to when they subscribed. One restored from an input topic does not.
    private KeyValueStore<TKey, TValue>? _store;

    public override void Open(StreamTask task)
    {
        (_table, _sender) = (table.In(task), (SubscriptionSendNode<TKey, TValue, TForeignKey>)task.NodeOf(sender));
        var own = (table as StoredRows<TKey, TValue>)?.Name;
        var store = task.Stores.FirstOrDefault(one => one.Definition.Name == own && one.Definition.SourceTopic is null);
        _store = store?.Typed as KeyValueStore<TKey, TValue>;
    }

    public void Receive(in Record<TKey, SubscriptionResponse<TForeign>> record)
    {
        var (row, foreign) = (_table(record.Key).WithoutTime(), record.Value.Foreign);
        var (hash, received) = (bytes.HashOf(row), record.Value.Hash);
        if (hash != received && !IsStoredWith(record.Key, received) && _sender.HashOfForeignKey(record.Key, row) != received)
        {
            Discard(record, hash);
            return;
        }
        _sender.OnMatched(record.Key);
        if (!foreign.HasValue && (!isLeft || !row.HasValue))
            Forward(record.WithoutValue<TResult>());
        else
            Forward(record.WithValue(join(row.Value, foreign.Value)));
    }

    public bool Resubscribe()
    {
        if (_discarded.Count == 0)
            return false;
        foreach (var (tombstone, hash, origin) in _discarded.Values)
        {
            using var _ = Task.EnterOrigin(origin);
            try
            {
                var row = _table(tombstone.Key).WithoutTime();
                if (!_sender.Resubscribe(tombstone.WithValue(new Change<TValue>(row, default)), hash))
                    Forward(tombstone);
            }
            catch (Exception error)
            {
                if (!Task.ShouldSkipAfter(error, FailureStage.Processing, Name))
                    throw;
            }
        }
        _discarded.Clear();
        return true;
    }

    private bool IsStoredWith(TKey key, UInt128? hash) => _store?.FindBytes(key) is { HasValue: true } stored && Murmur3.Hash(stored.Span) == hash;

    private void Discard(in Record<TKey, SubscriptionResponse<TForeign>> record, UInt128? rowHash)
    {
        var mayBeLast = !isLeft && !record.Value.Foreign.HasValue || rowHash is not null && !IsStoredWith(record.Key, rowHash);
        if (!mayBeLast || !Task.CorrectsJavaFaults)
            return;
        _discarded[bytes.PrimaryKeyBytes(record.Key)] = (record.WithoutValue<TResult>(), record.Value.Hash, Task.Origin);
        if (_discarded.Count >= MaxDiscarded)
            Task.RequestCommit();
    }
}
