namespace Barnabas.WebConsole.Contracts;

/// <summary>
/// Escapes the slashes in names a second time. Reverse proxies decode <c>%2F</c> and merge slashes, which would turn a request for the group <c>/billing</c>
/// into one for <c>billing</c>.
/// </summary>
internal static class SlashEscaping
{
    /// <summary>The header that marks a request whose slashes and percent signs are escaped twice.</summary>
    public const string Header = "X-Barnabas-Escaped-Slashes";

    /// <summary>Creates a request for a relative path and query whose names are escaped with <see cref="Uri.EscapeDataString(string)"/>.</summary>
    public static HttpRequestMessage CreateRequest(string method, string target, HttpContent? content = null)
    {
        var path = target.Split('?')[0];
        var request = new HttpRequestMessage { Method = new(method), Content = content };
        if (path.Contains("%2F", StringComparison.Ordinal))
        {
            target = path.Replace("%25", "%2525", StringComparison.Ordinal).Replace("%2F", "%252F", StringComparison.Ordinal) + target[path.Length..];
            request.Headers.Add(Header, "true");
        }
        request.RequestUri = new(target, UriKind.Relative);
        return request;
    }

    /// <summary>Restores a name from a path segment that has been decoded once.</summary>
    public static string Unescape(string segment) => segment.Replace("%2F", "/", StringComparison.Ordinal).Replace("%25", "%", StringComparison.Ordinal);
}
