using System.Net;
using System.Text;
using Barnabas.Configuration;

namespace Barnabas.Web;

/// <summary>A fully buffered HTTP request. Immutable.</summary>
public sealed record HttpRequest
{
    /// <summary>The HTTP method, such as GET.</summary>
    public required string Method { get; init; }

    /// <summary>The raw path and query.</summary>
    public required string Target { get; init; }

    /// <summary>The headers, by case-insensitive name. The values of a repeated header are joined with commas.</summary>
    public required IReadOnlyDictionary<string, string> Headers { get; init; }

    /// <summary>The request body, which may be empty.</summary>
    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>The client's IP address.</summary>
    public required IPAddress Remote { get; init; }

    /// <summary>The path as it was sent, without the query.</summary>
    public string Path => Target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var at ? Target[..at] : Target;

    /// <summary>The query as it was sent, without its question mark.</summary>
    public string Query => Target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var at ? Target[(at + 1)..] : "";

    /// <summary>Decodes the body, which is UTF-8 unless it has a byte order mark.</summary>
    /// <exception cref="HttpException">The body cannot be decoded (400).</exception>
    public string ReadText()
    {
        try
        {
            return TextInput.Decode(Body.Span);
        }
        catch (DecoderFallbackException error)
        {
            throw new HttpException(400, $"The body is {error.Message}. Send it as UTF-8.");
        }
    }

    /// <summary>Returns a header's value, or null if it is missing.</summary>
    public string? Header(string name) => Headers.GetValueOrDefault(name);
}
