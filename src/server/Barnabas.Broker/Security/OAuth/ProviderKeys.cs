using System.Text.Json;
using Microsoft.IdentityModel.Tokens;

namespace Barnabas.Broker.Security.OAuth;

/// <summary>
/// A provider's public keys (RFC 7517). Immutable. Unsupported and malformed keys are skipped, so that they do not affect tokens signed with the other keys.
/// </summary>
internal sealed class ProviderKeys
{
    private const int MaxKeys = 256;
    private const int MinRsaBits = 2048;

    private readonly List<JsonWebKey> _keys = [];
    private readonly List<string> _faults = [];

    /// <summary>
    /// The accepted signature algorithms. Excludes <c>none</c> and symmetric algorithms, so that a public key cannot be used as a shared secret.
    /// </summary>
    public static IReadOnlyList<string> Algorithms { get; } = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    /// <summary>The errors of the signing keys that were skipped; empty if there are none.</summary>
    public string Faults => string.Join("; ", _faults);

    /// <exception cref="JsonException">The JSON is not a key set, or none of its keys is valid.</exception>
    public static ProviderKeys Parse(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json);
        var set = new ProviderKeys();
        if (
            document.RootElement.ValueKind != JsonValueKind.Object
            || !document.RootElement.TryGetProperty("keys", out var keys)
            || keys.ValueKind != JsonValueKind.Array
        )
            throw new JsonException("there is no array of keys");
        foreach (var key in keys.EnumerateArray().Take(MaxKeys))
            set.Add(key.GetRawText());
        return set._keys.Count > 0 || set._faults.Count == 0 ? set : throw new JsonException($"no key can be read: {set.Faults}");
    }

    /// <summary>Whether a key with the given id exists. An empty id matches any key.</summary>
    public bool Has(string keyId) => _keys.Exists(key => IsNamed(key, keyId));

    /// <summary>Returns the candidate keys for a token. The key type, the curve and the key's <c>alg</c>, if present, must match the algorithm.</summary>
    public IEnumerable<SecurityKey> Find(string keyId, string algorithm) =>
        _keys.Where(key =>
            IsNamed(key, keyId)
            && (string.IsNullOrEmpty(key.Alg) || key.Alg == algorithm)
            && algorithm[..Math.Min(2, algorithm.Length)] switch
            {
                "RS" or "PS" => key.Kty == JsonWebAlgorithmsKeyTypes.RSA,
                "ES" => (key.Crv, algorithm) is ("P-256", "ES256") or ("P-384", "ES384") or ("P-521", "ES512"),
                _ => false,
            }
        );

    private static bool IsNamed(JsonWebKey key, string keyId) => keyId.Length == 0 || key.Kid == keyId;

    private void Add(string json)
    {
        JsonWebKey key;
        try
        {
            key = new JsonWebKey(json);
        }
        catch (ArgumentException error)
        {
            _faults.Add($"a key cannot be read: {(error.InnerException ?? error).Message}");
            return;
        }

        if (key.Use is not (null or "" or "sig") || (key.KeyOps.Count > 0 && !key.KeyOps.Contains("verify")) || key.Kty is "oct" or "OKP")
            return;
        if (FaultOf(key) is { } fault)
            _faults.Add($"{(string.IsNullOrEmpty(key.Kid) ? "a key without kid" : $"key {key.Kid}")}: {fault}");
        else
            _keys.Add(key);
    }

    private static string? FaultOf(JsonWebKey key)
    {
        if (string.IsNullOrEmpty(key.Kty))
            return "the key type (kty) is missing";
        try
        {
            if (!JsonWebKeyConverter.TryConvertToSecurityKey(key, out var read) || read is not AsymmetricSecurityKey)
                return $"it is not a valid {key.Kty} key";
            return key.Kty == JsonWebAlgorithmsKeyTypes.RSA && read.KeySize < MinRsaBits
                ? $"the key has {read.KeySize} bits, but at least {MinRsaBits} are required"
                : null;
        }
        catch (Exception error) when (error is ArgumentException or FormatException or System.Security.Cryptography.CryptographicException)
        {
            return error.Message;
        }
    }
}
