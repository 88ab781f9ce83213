using System.Text.Json;
using Barnabas.Transport.Sasl;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Barnabas.Broker.Security.OAuth;

/// <summary>A parsed JWT. It is untrusted until its signature and claims are validated.</summary>
internal sealed class BearerToken
{
    private static readonly JsonWebTokenHandler Handler = new();

    private readonly JsonWebToken _jwt;
    private readonly JsonElement _claims;

    private BearerToken(JsonWebToken jwt, JsonElement claims) => (_jwt, _claims) = (jwt, claims);

    /// <summary>The id of the signing key; empty if not specified.</summary>
    public string KeyId => _jwt.Kid ?? "";

    /// <summary>Whether the token has <c>alg=none</c> and an empty signature.</summary>
    public bool IsUnsecured => _jwt.Alg == SecurityAlgorithms.None && _jwt.EncodedSignature.Length == 0;

    /// <exception cref="SaslException">The token is malformed or has unsupported critical extensions.</exception>
    public static BearerToken Parse(string token)
    {
        try
        {
            var jwt = new JsonWebToken(token);
            // RFC 7515, section 4.1.11.
            if (jwt.IsEncrypted || jwt.TryGetHeaderValue<object>("crit", out _))
                throw new SaslException("Malformed JWT: it is encrypted, or its header lists unsupported extensions (crit)");
            using var claims = JsonDocument.Parse(Base64UrlEncoder.DecodeBytes(jwt.EncodedPayload));
            return new BearerToken(jwt, claims.RootElement.Clone());
        }
        catch (Exception error) when (error is ArgumentException or SecurityTokenException or JsonException or InvalidOperationException or FormatException)
        {
            throw new SaslException($"Malformed JWT: {error.Message}");
        }
    }

    /// <summary>Whether the token is signed by one of the keys.</summary>
    public async Task<bool> IsSignedByAsync(ProviderKeys keys)
    {
        var candidates = keys.Find(KeyId, _jwt.Alg ?? "").ToList();
        if (candidates.Count == 0)
            return false;
        // Claims are validated separately, because Kafka's rules differ from the library's.
        var parameters = new TokenValidationParameters
        {
            IssuerSigningKeys = candidates,
            ValidAlgorithms = ProviderKeys.Algorithms,
            ValidateIssuer = false,
            ValidateAudience = false,
            ValidateLifetime = false,
            RequireExpirationTime = false,
        };
        return (await Handler.ValidateTokenAsync(_jwt, parameters)).IsValid;
    }

    /// <summary>Whether a claim is present and not null.</summary>
    public bool Has(string claim) => Claim(claim) is { ValueKind: not JsonValueKind.Null };

    /// <summary>Returns a string claim, or null if it is missing or not a string.</summary>
    public string? Text(string claim) => Claim(claim) is { ValueKind: JsonValueKind.String } value ? TextOf(value) : null;

    /// <summary>Returns a time claim, which is encoded as Unix epoch seconds.</summary>
    public DateTimeOffset? Time(string claim) =>
        Claim(claim) is { ValueKind: JsonValueKind.Number } value && value.TryGetDouble(out var seconds) && seconds is > -1e11 and < 1e11
            ? DateTimeOffset.UnixEpoch.AddSeconds(seconds)
            : null;

    /// <summary>Returns the values of a claim that is a string or an array of strings.</summary>
    public IReadOnlyList<string> Texts(string claim) =>
        Claim(claim) switch
        {
            { ValueKind: JsonValueKind.Array } all => [.. all.EnumerateArray().Select(TextOf).OfType<string>()],
            { } one when TextOf(one) is { } text => [text],
            _ => [],
        };

    private JsonElement? Claim(string name) => _claims.TryGetProperty(name, out var value) ? value : null;

    private static string? TextOf(JsonElement value)
    {
        try
        {
            return value.ValueKind == JsonValueKind.String ? value.GetString() : null;
        }
        catch (InvalidOperationException)
        {
            // JSON escapes can encode unpaired surrogates, which are not valid text.
            return null;
        }
    }
}
