using System.Net;

namespace Barnabas.Connect.Http.Requests;

/// <summary>The rules for following redirects (RFC 9110, 15.4) and forwarding credentials.</summary>
internal static class Redirects
{
    /// <summary>The maximum number of redirects. A longer chain is treated as a loop.</summary>
    public const int MaxRedirects = 10;

    /// <summary>Returns the redirected request, or null if the response is not a redirect.</summary>
    /// <exception cref="HttpFailureException">The redirect is not allowed.</exception>
    public static HttpCall? Next(HttpCall call, HttpResponseMessage response)
    {
        if (
            response.StatusCode
                is not (
                    HttpStatusCode.MovedPermanently
                    or HttpStatusCode.Found
                    or HttpStatusCode.SeeOther
                    or HttpStatusCode.TemporaryRedirect
                    or HttpStatusCode.PermanentRedirect
                )
            || response.Headers.Location is not { } location
        )
            return null;
        var target = new Uri(call.Url, location);
        var how = $"the response was {(int)response.StatusCode} {response.ReasonPhrase}, which redirects to {DisplayUrl(target)}";
        if (target.Scheme != Uri.UriSchemeHttps && target.Scheme != call.Url.Scheme)
            throw new HttpFailureException($"{how}: a redirect from https must also use https", isRetriable: false);
        var next = call with { Url = target, IsCrossOrigin = call.IsCrossOrigin || !IsSameServer(call.Url, target) };
        if (call.Method == HttpMethod.Get || response.StatusCode is HttpStatusCode.TemporaryRedirect or HttpStatusCode.PermanentRedirect)
            return next;
        // The other redirects switch to GET, which can still read a response but does not deliver the body.
        return call.ReadsResponseBody
            ? next with
            {
                Method = HttpMethod.Get,
                Body = null,
                ContentType = null,
            }
            : throw new HttpFailureException($"{how} without the request body. If that is the correct address, update the configured URL", isRetriable: false);
    }

    /// <summary>Whether credentials may be forwarded between two URLs. An upgrade from http to https on the default ports counts as the same server.</summary>
    public static bool IsSameServer(Uri from, Uri to) =>
        string.Equals(from.IdnHost, to.IdnHost, StringComparison.OrdinalIgnoreCase) && (from.Port == to.Port || (from.IsDefaultPort && to.IsDefaultPort));

    /// <summary>Formats a URL for logs and statuses without its query, which may contain secrets.</summary>
    public static string DisplayUrl(Uri url) => url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
}
