using System.Collections;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Records;

/// <summary>An ordered list of headers, which may contain duplicate names. Immutable.</summary>
public sealed class ConnectHeaders : IReadOnlyList<ConnectHeader>
{
    private readonly ConnectHeader[] _headers;

    /// <summary>Creates a list with the given headers.</summary>
    public ConnectHeaders(IEnumerable<ConnectHeader> headers) => _headers = [.. headers];

    /// <summary>An empty header list.</summary>
    public static ConnectHeaders Empty { get; } = new([]);

    /// <inheritdoc/>
    public int Count => _headers.Length;

    /// <inheritdoc/>
    public ConnectHeader this[int index] => _headers[index];

    /// <summary>Returns the last header with the given name, or null.</summary>
    public ConnectHeader? Last(string key)
    {
        for (var i = _headers.Length - 1; i >= 0; i--)
            if (_headers[i].Key == key)
                return _headers[i];
        return null;
    }

    /// <summary>Returns a copy with the header appended.</summary>
    public ConnectHeaders Add(string key, SchemaAndValue value) => new([.. _headers, new ConnectHeader(key, value.Schema, value.Value)]);

    /// <summary>Returns a copy without the matching headers.</summary>
    public ConnectHeaders Without(Func<ConnectHeader, bool> match) => new(_headers.Where(header => !match(header)));

    /// <inheritdoc/>
    public IEnumerator<ConnectHeader> GetEnumerator() => ((IEnumerable<ConnectHeader>)_headers).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
