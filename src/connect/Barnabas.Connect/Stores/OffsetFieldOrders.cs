namespace Barnabas.Connect.Stores;

/// <summary>
/// Tracks the field order of each stored source partition, so that a key is always serialized in its stored order. The order matters because keys are compared
/// as bytes, and equal dictionaries can enumerate in different orders. The fields are not sorted, because Apache Kafka's workers would then not find existing
/// offsets. Not thread-safe.
/// </summary>
/// <param name="connector">The connector whose keys are tracked.</param>
/// <param name="identityOf">Maps all forms of a key with the same field order to one value.</param>
internal sealed class OffsetFieldOrders(string connector, Func<byte[], ByteKey> identityOf)
{
    private readonly OffsetKeys _json = new();
    private readonly Dictionary<ByteKey, List<string[]>> _orders = [];
    private bool _isLoaded;

    /// <summary>Whether <see cref="Load"/> must be called before these keys are read.</summary>
    public bool MustLoad(IEnumerable<byte[]> keys) => !_isLoaded && keys.Any(key => FieldsOf(key) is not null);

    public void Load(IEnumerable<byte[]> storedKeys)
    {
        if (_isLoaded)
            return;
        _isLoaded = true;
        foreach (var key in storedKeys)
        {
            if (FieldsOf(key) is not { } fields)
                continue;
            var identity = IdentityOf(fields);
            if (!_orders.TryGetValue(identity, out var orders))
                _orders[identity] = orders = [];
            orders.Add([.. fields.Keys]);
        }
    }

    /// <summary>
    /// Returns the key with its fields in the order that is stored for its source partition. Returns the key unchanged if it already has a stored order, or if
    /// no order is stored.
    /// </summary>
    public byte[] Apply(byte[] key)
    {
        if (_orders.Count == 0 || FieldsOf(key) is not { } fields || !_orders.TryGetValue(IdentityOf(fields), out var orders))
            return key;
        return orders.Exists(order => order.SequenceEqual(fields.Keys)) ? key : KeyOf(fields, orders[0]);
    }

    private IReadOnlyDictionary<string, object?>? FieldsOf(byte[] key) =>
        _json.Parse(key) is { Partition: { Count: > 1 } fields } parsed && parsed.Connector == connector ? fields : null;

    private ByteKey IdentityOf(IReadOnlyDictionary<string, object?> fields) => identityOf(KeyOf(fields, fields.Keys.Order(StringComparer.Ordinal)));

    private byte[] KeyOf(IReadOnlyDictionary<string, object?> fields, IEnumerable<string> order) =>
        _json.Key(connector, order.ToDictionary(name => name, name => fields[name]));
}
