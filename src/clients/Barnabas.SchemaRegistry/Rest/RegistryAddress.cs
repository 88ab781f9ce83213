namespace Barnabas.SchemaRegistry.Rest;

/// <summary>A registry URL and its credentials.</summary>
internal sealed class RegistryAddress
{
    /// <exception cref="ArgumentException">The URL is invalid.</exception>
    public RegistryAddress(string url, RegistryCredentials? credentials)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri) || (uri.Scheme != Uri.UriSchemeHttp && uri.Scheme != Uri.UriSchemeHttps))
        {
            var shown = url[(url.LastIndexOf('@') + 1)..];
            var hint = shown == url ? "" : ", with percent-encoded credentials";
            throw new ArgumentException($"Invalid schema registry URL (expected a URL such as http://localhost:8081{hint}): {shown}", nameof(url));
        }
        Root = uri.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');
        Credentials = credentials;
        if (credentials is null && uri.UserInfo.Length > 0)
        {
            var parts = uri.UserInfo.Split(':', 2);
            Credentials = RegistryCredentials.Basic(Uri.UnescapeDataString(parts[0]), parts.Length == 2 ? Uri.UnescapeDataString(parts[1]) : "");
        }
    }

    /// <summary>The base URL without user info, which is safe to log.</summary>
    public string Root { get; }

    public RegistryCredentials? Credentials { get; }

    public override string ToString() => Root;
}
