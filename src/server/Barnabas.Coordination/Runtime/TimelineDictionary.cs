using System.Collections;
using System.Diagnostics.CodeAnalysis;
using Barnabas.Coordination.Memory;

namespace Barnabas.Coordination.Runtime;

/// <summary>A dictionary that tracks its changes in a <see cref="RollbackLog"/>, so that they are reverted if a write fails.</summary>
/// <typeparam name="TKey">The key.</typeparam>
/// <typeparam name="TValue">The value.</typeparam>
public sealed class TimelineDictionary<TKey, TValue> : IReadOnlyDictionary<TKey, TValue>
    where TKey : notnull
{
    private readonly Dictionary<TKey, TValue> _items = [];
    private readonly RollbackLog _rollback;
    private readonly MemoryAccount? _account;
    private readonly Func<TKey, TValue, long>? _sizeOf;

    /// <summary>Creates an empty dictionary that tracks changes in <paramref name="rollback"/>.</summary>
    public TimelineDictionary(RollbackLog rollback) => _rollback = rollback;

    /// <summary>Creates a dictionary that also counts the size of its entries in an account.</summary>
    /// <param name="rollback">Tracks the changes.</param>
    /// <param name="account">The account.</param>
    /// <param name="sizeOf">Returns the size of an entry. The result must not change while the entry exists.</param>
    internal TimelineDictionary(RollbackLog rollback, MemoryAccount account, Func<TKey, TValue, long> sizeOf) =>
        (_rollback, _account, _sizeOf) = (rollback, account, sizeOf);

    /// <summary>Returns the account of a value whose size changes. It is included in this dictionary's account while the entry exists.</summary>
    internal Func<TValue, MemoryAccount>? AccountOf { get; init; }

    /// <inheritdoc/>
    public int Count => _items.Count;

    /// <inheritdoc/>
    public IEnumerable<TKey> Keys => _items.Keys;

    /// <inheritdoc/>
    public IEnumerable<TValue> Values => _items.Values;

    /// <inheritdoc/>
    public TValue this[TKey key] => _items[key];

    /// <inheritdoc/>
    public bool ContainsKey(TKey key) => _items.ContainsKey(key);

    /// <inheritdoc/>
    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value) => _items.TryGetValue(key, out value);

    /// <summary>Sets <paramref name="key"/> to <paramref name="value"/>.</summary>
    public void Put(TKey key, TValue value)
    {
        if (_items.TryGetValue(key, out var previous))
        {
            _rollback.Add(() => Set(key, previous));
            Replace(key, previous, value);
        }
        else
        {
            _rollback.Add(() => Delete(key));
            Insert(key, value);
        }
    }

    /// <summary>Removes <paramref name="key"/>, if present.</summary>
    /// <returns>Whether it was present.</returns>
    public bool Remove(TKey key)
    {
        if (!_items.TryGetValue(key, out var previous))
            return false;

        _rollback.Add(() => Set(key, previous));
        Delete(key);
        return true;
    }

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<TKey, TValue>> GetEnumerator() => _items.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    // The undo actions check the current entry, because the change that they undo may have failed.
    private void Set(TKey key, TValue value)
    {
        if (_items.TryGetValue(key, out var current))
            Replace(key, current, value);
        else
            Insert(key, value);
    }

    private void Insert(TKey key, TValue value)
    {
        var bytes = SizeOf(key, value);
        _items.Add(key, value);
        _account?.Add(bytes);
        AccountOf?.Invoke(value).SetParent(_account);
    }

    private void Replace(TKey key, TValue previous, TValue value)
    {
        var bytes = SizeOf(key, value) - SizeOf(key, previous);
        _items[key] = value;
        if (bytes != 0)
            _account?.Add(bytes);
        AccountOf?.Invoke(previous).SetParent(null);
        AccountOf?.Invoke(value).SetParent(_account);
    }

    private void Delete(TKey key)
    {
        if (!_items.TryGetValue(key, out var value))
            return;

        _account?.Add(-SizeOf(key, value));
        AccountOf?.Invoke(value).SetParent(null);
        _items.Remove(key);
        _items.TrimIfSparse();
    }

    private long SizeOf(TKey key, TValue value) => _sizeOf?.Invoke(key, value) ?? 0;
}
