using System.Net.Http.Headers;
using System.Text;
using Barnabas.Client.Serialization;

namespace Barnabas.SchemaRegistry;

/// <summary>Credentials for a schema registry. Contains secrets, so it has no string representation.</summary>
public sealed class RegistryCredentials
{
    private readonly Func<CancellationToken, ValueTask<AuthenticationHeaderValue>> _header;

    private RegistryCredentials(Func<CancellationToken, ValueTask<AuthenticationHeaderValue>> header) => _header = header;

    /// <summary>A user with a password, or an API key with its secret (<c>basic.auth.user.info</c>).</summary>
    public static RegistryCredentials Basic(string user, string password)
    {
        ArgumentNullException.ThrowIfNull(user);
        ArgumentNullException.ThrowIfNull(password);
        var header = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));
        return new(_ => ValueTask.FromResult(header));
    }

    /// <summary>A static bearer token (<c>bearer.auth.token</c>).</summary>
    public static RegistryCredentials Bearer(string token)
    {
        var header = new AuthenticationHeaderValue("Bearer", token);
        return new(_ => ValueTask.FromResult(header));
    }

    /// <summary>Calls <paramref name="token"/> for a bearer token before each request. The callback should cache the token while it is valid.</summary>
    public static RegistryCredentials Bearer(Func<CancellationToken, ValueTask<string>> token) =>
        new(async cancellationToken => new AuthenticationHeaderValue("Bearer", await token(cancellationToken)));

    /// <summary>Reports a token that the registry rejected, so that the next request uses another. Null if tokens cannot be replaced.</summary>
    internal Action<string>? RejectToken { get; private init; }

    internal static RegistryCredentials Renewable(Func<CancellationToken, ValueTask<string>> token, Action<string>? reject) =>
        new(Bearer(token)._header) { RejectToken = reject };

    internal async ValueTask<AuthenticationHeaderValue> HeaderAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _header(cancellationToken);
        }
        catch (Exception error)
        {
            SerializerOutages.Mark(error);
            throw;
        }
    }
}
