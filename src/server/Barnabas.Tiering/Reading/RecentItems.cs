using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Tiering.Reading;

/// <summary>A map that keeps at least the given number of recently set or read entries, and at most twice as many. Thread-safe.</summary>
internal sealed class RecentItems<TKey, TValue>(int count)
    where TKey : notnull
{
    private readonly Lock _lock = new();
    private Dictionary<TKey, TValue> _current = [];
    private Dictionary<TKey, TValue> _previous = [];

    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        lock (_lock)
        {
            if (_current.TryGetValue(key, out value))
                return true;
            if (!_previous.Remove(key, out value))
                return false;
            Set(key, value);
            return true;
        }
    }

    public void Set(TKey key, TValue value)
    {
        lock (_lock)
        {
            if (_current.Count >= count)
                (_previous, _current) = (_current, []);
            _current[key] = value;
        }
    }

    public void Remove(TKey key)
    {
        lock (_lock)
        {
            _current.Remove(key);
            _previous.Remove(key);
        }
    }
}
