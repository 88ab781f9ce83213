using System.Net;

namespace Barnabas.Transport.Sasl.OAuth;

/// <summary>Classifies and describes failed requests to an OAuth provider.</summary>
internal static class ProviderErrors
{
    /// <summary>Whether the provider rejected a token request. RFC 6749, section 5.2, specifies 400 and 401; some providers return 403.</summary>
    public static bool IsDenial(Exception error) =>
        error is HttpRequestException { StatusCode: HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden };

    /// <summary>The message of an error. <see cref="HttpClient"/> keeps the cause of a TLS or I/O failure in an inner exception, so it is added.</summary>
    public static string Describe(Exception error)
    {
        var cause = error.GetBaseException().Message.TrimEnd('.');
        var message = error.Message.Replace(", see inner exception", "", StringComparison.Ordinal).TrimEnd('.');
        return error is HttpRequestException && !message.Contains(cause, StringComparison.Ordinal) ? $"{message}: {cause}" : message;
    }
}
