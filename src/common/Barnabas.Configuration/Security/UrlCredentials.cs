using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration.Security;

/// <summary>Makes URLs safe to display.</summary>
internal static class UrlCredentials
{
    /// <summary>Hides the user information and the query. Works on text, because error messages show URLs that cannot be parsed.</summary>
    public static string Hide(string url)
    {
        var start = url.IndexOf("://", StringComparison.Ordinal) is >= 0 and var scheme ? scheme + "://".Length : 0;
        var (at, query) = (url.LastIndexOf('@'), url.IndexOf('?', start));
        // Either a password contains '?' or the query contains '@'.
        if (query >= 0 && query < at)
            return url[..start] + ConfigValue.Hidden;
        var visible = query < 0 ? url : url[..(query + 1)] + ConfigValue.Hidden;
        return at < start ? visible : visible[..start] + ConfigValue.Hidden + visible[at..];
    }
}
