using System.Buffers;
using System.IO.Pipelines;

namespace Barnabas.Web;

/// <summary>An HTTP response.</summary>
public sealed class HttpAnswer
{
    // Headers that this class or the server sets. Overriding them would make the response inconsistent.
    private static readonly string[] ReservedHeaders = ["Date", "Location", "Allow", "Content-Type", "Content-Length", "Transfer-Encoding", "Connection"];

    private static readonly SearchValues<char> Token = SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    private readonly List<KeyValuePair<string, string>> _headers = [];

    /// <summary>The HTTP status.</summary>
    public int Status { get; set; } = 200;

    /// <summary>The Content-Type header, or null to omit it.</summary>
    public string? ContentType { get; set; }

    /// <summary>The Location header, or null to omit it.</summary>
    public string? Location { get; set; }

    /// <summary>The Allow header, or null to omit it.</summary>
    public string? Allow { get; set; }

    /// <summary>The response body, which may be empty.</summary>
    public ReadOnlyMemory<byte> Body { get; set; }

    /// <summary>
    /// Streams the response body instead of <see cref="Body"/>, and completes when the body ends. The token is cancelled when the client disconnects or the
    /// server stops.
    /// </summary>
    public Func<PipeWriter, CancellationToken, Task>? Stream { get; set; }

    /// <summary>The headers added with <c>AddHeader</c>.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Headers => _headers;

    /// <summary>Whether a header is valid: its name is an HTTP token and its value has no control characters other than tabs.</summary>
    public static bool IsHeader(string name, string value) =>
        name.Length > 0 && !name.AsSpan().ContainsAnyExcept(Token) && !value.Any(c => char.IsControl(c) && c != '\t');

    /// <summary>Adds a header. Reserved headers, such as <c>Content-Type</c> and <c>Content-Length</c>, are ignored.</summary>
    /// <param name="name">The header name.</param>
    /// <param name="value">The header value.</param>
    /// <param name="replaces">Whether to replace previously added headers with the same name.</param>
    /// <exception cref="ArgumentException">The name is invalid, or the value contains a control character.</exception>
    public void AddHeader(string name, string value, bool replaces = false)
    {
        if (!IsHeader(name, value))
            throw new ArgumentException($"Invalid HTTP header: {name}: {value}");
        if (ReservedHeaders.Contains(name, StringComparer.OrdinalIgnoreCase))
            return;
        if (replaces)
            _headers.RemoveAll(header => header.Key.Equals(name, StringComparison.OrdinalIgnoreCase));
        _headers.Add(KeyValuePair.Create(name, value));
    }
}
