namespace Barnabas.Connect.Http.Requests;

/// <summary>A successful response.</summary>
/// <param name="IsUnchanged">Whether the resource is unchanged since the tag that was sent.</param>
/// <param name="Tag">The raw ETag, or else the Last-Modified date; null if there is neither.</param>
/// <param name="Body">The decompressed body; empty if it was not needed or there was none (204).</param>
/// <param name="Charset">The declared charset, or null.</param>
/// <param name="Next">The URL of the next page from the Link header (RFC 8288), or null.</param>
internal sealed record HttpCallResult(bool IsUnchanged, string? Tag, ReadOnlyMemory<byte> Body, string? Charset, string? Next = null);
