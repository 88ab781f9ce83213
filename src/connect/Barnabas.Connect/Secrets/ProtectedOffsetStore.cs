using System.Security.Cryptography;
using System.Text;
using Barnabas.Connect.Stores;

namespace Barnabas.Connect.Secrets;

/// <summary>
/// Stores the offsets of one connector without their secrets. If a source partition field contains the value of a config provider variable, the field is stored
/// as a digest. A digest is used instead of the variable's name because it changes with the value, so the offset of one file or table is never applied to
/// another. Credentials in offset values are stored as references (<see cref="OffsetSecrets"/>). Reads also find offsets that are stored in an outdated form;
/// the reading task rewrites them with <see cref="ConvertAsync"/>. Thread-safe.
/// </summary>
internal sealed class ProtectedOffsetStore(IOffsetStore inner, string connector, ConnectorSecrets secrets) : IOffsetStore
{
    private const string DigestPrefix = "[hidden:";

    // A key has one form for each subset of its text fields.
    private const int MaxEnumeratedFields = 6;

    private readonly Lock _gate = new();
    private readonly OffsetKeys _json = new();
    private readonly Dictionary<ByteKey, List<byte[]>> _outdatedKeys = [];
    private readonly HashSet<ByteKey> _unconverted = [];
    private readonly OffsetSecrets _values = secrets.CreateOffsetSecrets();
    private readonly bool _hasVariables = secrets.VariableSettings.Any();

    /// <summary>The underlying store.</summary>
    public IOffsetStore Inner => inner;

    /// <summary>Whether an offset was read in an outdated form and has not been written since.</summary>
    public bool NeedsConversion
    {
        get
        {
            lock (_gate)
                return _unconverted.Count > 0;
        }
    }

    // Used under the lock.
    private OffsetFieldOrders FieldOrders => field ??= new OffsetFieldOrders(connector, IdentityOf);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task<IReadOnlyList<byte[]?>> GetAsync(IReadOnlyList<byte[]> keys, CancellationToken cancellationToken)
    {
        keys = await MatchFieldOrdersAsync(keys, cancellationToken);
        List<byte[]> current = [.. keys.Select(Protect)];
        var stored = await FindAsync(keys, current, cancellationToken);
        List<byte[]?> values = [.. stored.Select(value => MapValue(value, _values.Decode))];
        foreach (var (key, before, value) in current.Zip(stored, values))
        {
            var isCurrent = before.AsSpan().SequenceEqual(MapValue(value, _values.Encode));
            lock (_gate)
                if (!isCurrent || _outdatedKeys.ContainsKey(new ByteKey(key)))
                    _unconverted.Add(new ByteKey(key));
        }

        return values;
    }

    /// <summary>
    /// Rewrites the offsets that were read in an outdated form. The caller must not commit offsets at the same time. Only a task's own
    /// partitions are converted: for another partition, the write could replace a newer offset.
    /// </summary>
    /// <param name="write">Commits offsets the way that the task does, through <see cref="SetAsync"/> or <see cref="RecordsFor"/>.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public async Task ConvertAsync(Func<IReadOnlyList<KeyValuePair<byte[], byte[]?>>, Task> write, CancellationToken cancellationToken)
    {
        List<byte[]> keys;
        lock (_gate)
            keys = [.. _unconverted.Select(key => key.Bytes)];
        var values = await GetAsync(keys, cancellationToken);
        await write([.. keys.Zip(values, KeyValuePair.Create).Where(offset => offset.Value is not null)]);
        lock (_gate)
            _unconverted.ExceptWith(keys.Select(key => new ByteKey(key)));
    }

    /// <summary>Writes offsets that were not read before, and removes their outdated keys.</summary>
    public async Task ReplaceAsync(IReadOnlyList<KeyValuePair<byte[], byte[]?>> values, CancellationToken cancellationToken)
    {
        var keys = await MatchFieldOrdersAsync([.. values.Select(entry => entry.Key)], cancellationToken);
        _ = await FindAsync(keys, [.. keys.Select(Protect)], cancellationToken);
        await SetAsync(values, cancellationToken);
    }

    /// <summary>The offsets of this connector, with their keys in the current form and their values as stored.</summary>
    public async Task<IReadOnlyList<KeyValuePair<byte[], byte[]?>>> GetAllAsync(CancellationToken cancellationToken) =>
        [
            .. (await inner.GetAllAsync(cancellationToken))
                .Where(entry => IsOwn(entry.Key))
                .OrderByDescending(entry => HasDigest(entry.Key))
                .Select(entry => KeyValuePair.Create(Protect(entry.Key), entry.Value))
                .DistinctBy(entry => new ByteKey(entry.Key)),
        ];

    public async Task SetAsync(IReadOnlyList<KeyValuePair<byte[], byte[]?>> values, CancellationToken cancellationToken)
    {
        List<KeyValuePair<byte[], byte[]?>> records =
        [
            .. values.Select(entry => KeyValuePair.Create(Protect(entry.Key), MapValue(entry.Value, _values.Encode))),
        ];
        await inner.SetAsync(records, cancellationToken);

        // Only after the new keys are durable: a crash in between must not lose the offset.
        List<KeyValuePair<byte[], byte[]?>> tombstones = [.. records.SelectMany(record => TakeOutdatedKeys(record.Key)).Select(Tombstone)];
        if (tombstones.Count > 0)
            await inner.SetAsync(tombstones, cancellationToken);
    }

    public Task StopAsync() => Task.CompletedTask;

    Task IOffsetStore.VerifyAsync(IReadOnlyList<byte[]> keys, Action<string> waitsFor, CancellationToken cancellationToken) =>
        inner.VerifyAsync([.. keys.Select(Protect)], waitsFor, cancellationToken);

    Task IOffsetStore.DiscardPendingAsync() => inner.DiscardPendingAsync();

    /// <summary>The records that commit an offset, for a task that writes them in its own transaction.</summary>
    public IReadOnlyList<KeyValuePair<byte[], byte[]?>> RecordsFor(byte[] key, byte[]? value)
    {
        var current = Protect(key);
        return [KeyValuePair.Create(current, MapValue(value, _values.Encode)), .. TakeOutdatedKeys(current).Select(Tombstone)];
    }

    /// <summary>
    /// Returns a source partition as the REST API shows it. Each digest of a setting's value is replaced by that setting's text, with variables unresolved.
    /// </summary>
    public IReadOnlyDictionary<string, object?> Display(IReadOnlyDictionary<string, object?> partition) =>
        MapTexts(partition, text => FindSetting(text)?.Raw ?? text);

    /// <summary>Converts a displayed partition back to the connector's form, as far as possible. The inverse of <see cref="Display"/>.</summary>
    public IReadOnlyDictionary<string, object?> Resolve(IReadOnlyDictionary<string, object?> partition) =>
        MapTexts(partition, text => FindSetting(text)?.Resolved.Trim() ?? text);

    /// <summary>A stored offset as the REST API shows it.</summary>
    public IReadOnlyDictionary<string, object?>? DisplayOffset(IReadOnlyDictionary<string, object?>? offset) =>
        offset is null ? null : MapTexts(offset, _values.Display);

    /// <summary>Converts a displayed offset back to the connector's form. The inverse of <see cref="DisplayOffset"/>.</summary>
    /// <exception cref="Errors.ConnectException">It refers to a value that the configuration does not contain.</exception>
    public IReadOnlyDictionary<string, object?>? ResolveOffset(IReadOnlyDictionary<string, object?>? offset) =>
        offset is null ? null : MapTexts(offset, _values.Decode);

    private static KeyValuePair<byte[], byte[]?> Tombstone(byte[] key) => new(key, null);

    private static bool HasDigest(byte[] key) => key.AsSpan().IndexOf("\"[hidden:"u8) >= 0;

    private static bool IsDigest(string text) => text.StartsWith(DigestPrefix, StringComparison.Ordinal);

    private static Dictionary<string, object?> MapTexts(IReadOnlyDictionary<string, object?> partition, Func<string, string> map) =>
        partition.ToDictionary(pair => pair.Key, pair => pair.Value is string text ? map(text) : pair.Value);

    // Reads the whole store once, when the first partition with several fields is read.
    private async Task<IReadOnlyList<byte[]>> MatchFieldOrdersAsync(IReadOnlyList<byte[]> keys, CancellationToken cancellationToken)
    {
        bool mustLoad;
        lock (_gate)
            mustLoad = FieldOrders.MustLoad(keys);
        var stored = mustLoad ? await inner.GetAllAsync(cancellationToken) : null;
        lock (_gate)
        {
            if (stored is not null)
                FieldOrders.Load(stored.Select(entry => entry.Key));
            return [.. keys.Select(FieldOrders.Apply)];
        }
    }

    // The stored values of keys in the current form. Records their outdated keys, which the next write removes.
    private async Task<byte[]?[]> FindAsync(IReadOnlyList<byte[]> keys, List<byte[]> current, CancellationToken cancellationToken)
    {
        var stored = await ReadFormsAsync(keys, cancellationToken);
        var byKey = stored.ToDictionary(entry => new ByteKey(entry.Key), entry => entry.Value);
        var values = current.Select(key => byKey.GetValueOrDefault(new ByteKey(key))).ToArray();
        if (!current.Exists(HasDigest) && !stored.Any(entry => HasDigest(entry.Key)))
            return values;

        var byPartition = stored.Where(entry => IsOwn(entry.Key)).ToLookup(entry => IdentityOf(entry.Key));
        foreach (var (index, key) in current.Index())
        {
            var outdated = byPartition[IdentityOf(key)].Where(entry => !entry.Key.AsSpan().SequenceEqual(key)).ToList();
            if (outdated.Count == 0)
                continue;
            values[index] ??= outdated[0].Value;
            lock (_gate)
                _outdatedKeys[new ByteKey(key)] = [.. outdated.Select(entry => entry.Key)];
        }

        return values;
    }

    // The stored offsets under any form of the keys. The whole store is read only if the forms cannot be listed.
    private async Task<IReadOnlyList<KeyValuePair<byte[], byte[]?>>> ReadFormsAsync(IReadOnlyList<byte[]> keys, CancellationToken cancellationToken)
    {
        HashSet<ByteKey> forms = [];
        foreach (var key in keys)
        {
            List<string> texts;
            lock (_gate)
                texts = [.. _json.Parse(key)?.Partition.Values.OfType<string>().Distinct() ?? []];
            if (texts.Count > MaxEnumeratedFields || texts.Exists(IsDigest))
                return await inner.GetAllAsync(cancellationToken);
            for (var subset = 0; subset < 1 << texts.Count; subset++)
                forms.Add(new ByteKey(DigestFields(key, text => (subset & (1 << texts.IndexOf(text))) != 0)));
        }

        List<byte[]> candidates = [.. forms.Select(form => form.Bytes)];
        return [.. candidates.Zip(await inner.GetAsync(candidates, cancellationToken), KeyValuePair.Create).Where(entry => entry.Value is not null)];
    }

    private byte[]? MapValue(byte[]? value, Func<string, string> map)
    {
        if (value is null || !_values.MayChange(value))
            return value;
        lock (_gate)
        {
            if (_json.Offset(value) is not { } offset)
                return value;
            var mapped = MapTexts(offset, map);
            return mapped.All(pair => Equals(pair.Value, offset[pair.Key])) ? value : _json.Value(mapped);
        }
    }

    private (string Raw, string Resolved)? FindSetting(string text)
    {
        foreach (var setting in secrets.VariableSettings)
            if (text == setting.Raw || (IsDigest(text) && text == Digest(setting.Resolved.Trim())))
                return setting;
        return null;
    }

    private List<byte[]> TakeOutdatedKeys(byte[] key)
    {
        lock (_gate)
        {
            _unconverted.Remove(new ByteKey(key));
            return _outdatedKeys.Remove(new ByteKey(key), out var outdated) ? outdated : [];
        }
    }

    private bool IsOwn(byte[] key)
    {
        lock (_gate)
            return _json.Parse(key)?.Connector == connector;
    }

    private byte[] Protect(byte[] key)
    {
        lock (_gate)
            key = FieldOrders.Apply(key);
        return _hasVariables ? DigestFields(key, secrets.IsDerivedFromVariable) : key;
    }

    // The same for all forms of a key.
    private ByteKey IdentityOf(byte[] key) => new(DigestFields(key, _ => true));

    private byte[] DigestFields(byte[] key, Func<string, bool> isSelected)
    {
        lock (_gate)
        {
            if (_json.Parse(key) is not { Partition: var partition })
                return key;
            var digested = MapTexts(partition, text => !IsDigest(text) && isSelected(text) ? Digest(text) : text);
            return digested.All(pair => Equals(pair.Value, partition[pair.Key])) ? key : _json.Key(connector, digested);
        }
    }

    private string Digest(string text) => $"{DigestPrefix}{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{connector}\0{text}")), 0, 16)}]";
}
