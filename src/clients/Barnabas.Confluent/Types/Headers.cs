using System.Collections;

namespace Confluent.Kafka;

/// <summary>A header of a message.</summary>
public interface IHeader
{
    /// <summary>The header key, which need not be unique within a message.</summary>
    string Key { get; }

    /// <summary>Returns the header value, which may be null.</summary>
    byte[] GetValueBytes();
}

/// <summary>A header of a message.</summary>
public class Header : IHeader
{
    private readonly byte[] _value;

    /// <summary>A header; the value may be null.</summary>
    /// <exception cref="ArgumentNullException">The key is null.</exception>
    public Header(string key, byte[] value)
    {
        ArgumentNullException.ThrowIfNull(key);
        Key = key;
        _value = value;
    }

    /// <inheritdoc/>
    public string Key { get; }

    /// <inheritdoc/>
    public byte[] GetValueBytes() => _value;
}

/// <summary>The headers of a message, in order.</summary>
public class Headers : IEnumerable<IHeader>
{
    // Most messages have no headers, so instances share this empty list until the first one is added.
    private static readonly List<IHeader> SharedEmpty = [];
    private List<IHeader> _headers = SharedEmpty;

    /// <summary>The underlying list.</summary>
    public IReadOnlyList<IHeader> BackingList => EnsureList();

    /// <summary>The number of headers.</summary>
    public int Count => _headers.Count;

    /// <summary>Gets the header at an index.</summary>
    public IHeader this[int index] => _headers[index];

    /// <summary>Adds a header at the end; the value may be null.</summary>
    /// <exception cref="ArgumentNullException">The key is null.</exception>
    public void Add(string key, byte[] val) => Add((IHeader)new Header(key, val));

    /// <summary>Adds a header at the end.</summary>
    public void Add(Header header) => Add((IHeader)header);

    /// <summary>Adds a header at the end.</summary>
    public void Add(IHeader header) => EnsureList().Add(header);

    /// <summary>Returns the value of the last header with this key.</summary>
    /// <exception cref="KeyNotFoundException">No header has this key.</exception>
    public byte[] GetLastBytes(string key) => TryGetLastBytes(key, out var value) ? value : throw new KeyNotFoundException($"There is no header {key}.");

    /// <summary>Gets the value of the last header with this key. Returns false if no header matches.</summary>
    public bool TryGetLastBytes(string key, out byte[] lastHeader)
    {
        var found = _headers.FindLast(header => header.Key == key);
        lastHeader = found?.GetValueBytes();
        return found is not null;
    }

    /// <summary>Removes all headers with this key.</summary>
    public void Remove(string key) => _headers.RemoveAll(header => header.Key == key);

    /// <inheritdoc/>
    public IEnumerator<IHeader> GetEnumerator() => _headers.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => _headers.GetEnumerator();

    private List<IHeader> EnsureList() => ReferenceEquals(_headers, SharedEmpty) ? _headers = [] : _headers;
}
