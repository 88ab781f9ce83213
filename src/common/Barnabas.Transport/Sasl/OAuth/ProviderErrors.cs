namespace Barnabas.Transport.Sasl.OAuth;

/// <summary>Describes failed requests to an OAuth provider.</summary>
internal static class ProviderErrors
{
    /// <summary>The message of an error. <see cref="HttpClient"/> keeps the cause of a TLS or I/O failure in an inner exception, so it is added.</summary>
    public static string Describe(Exception error)
    {
        var cause = error.GetBaseException().Message.TrimEnd('.');
        var message = error.Message.Replace(", see inner exception", "", StringComparison.Ordinal).TrimEnd('.');
        return error is HttpRequestException && !message.Contains(cause, StringComparison.Ordinal) ? $"{message}: {cause}" : message;
    }
}
