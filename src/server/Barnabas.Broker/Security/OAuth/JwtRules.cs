using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.OAuth;

namespace Barnabas.Broker.Security.OAuth;

/// <summary>The JWT claim validation rules, from Kafka's <c>sasl.oauthbearer.</c> settings.</summary>
public sealed record JwtRules
{
    // The characters that Java's String.trim removes, so that the principal is the same as on Kafka.
    private static readonly char[] JavaWhiteSpace = [.. Enumerable.Range(0, ' ' + 1).Select(code => (char)code)];

    /// <summary>sasl.oauthbearer.expected.issuer, or null for any.</summary>
    public string? Issuer { get; init; }

    /// <summary>sasl.oauthbearer.expected.audience: a token must name one of these. If empty, a signed token must have no <c>aud</c> claim.</summary>
    public IReadOnlyList<string> Audiences { get; init; } = [];

    /// <summary>sasl.oauthbearer.sub.claim.name.</summary>
    public string SubjectClaim { get; init; } = "sub";

    /// <summary>sasl.oauthbearer.scope.claim.name.</summary>
    public string ScopeClaim { get; init; } = "scope";

    /// <summary>Scopes that a token must have.</summary>
    public IReadOnlyList<string> RequiredScopes { get; init; } = [];

    /// <summary>sasl.oauthbearer.clock.skew.seconds.</summary>
    public TimeSpan ClockSkew { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether the <c>iat</c> claim is required.</summary>
    public bool RequiresIssuedAt { get; init; } = true;

    /// <summary>Whether the rules of Kafka's unsecured validator apply: it ignores the audience and rejects a time of issue in the future.</summary>
    internal bool IsUnsecured { get; init; }

    /// <exception cref="SaslException">A claim is missing or wrong.</exception>
    internal OAuthToken Check(BearerToken jwt, DateTimeOffset now)
    {
        var expires = jwt.Time("exp") ?? throw new SaslException("The JWT has no expiration time (exp)");
        var (issued, notBefore) = (OptionalTime(jwt, "iat"), OptionalTime(jwt, "nbf"));
        if (issued is null && RequiresIssuedAt)
            throw new SaslException("The JWT has no time of issue (iat)");
        if (expires + ClockSkew <= now)
            throw new SaslException("The JWT has expired");
        if (issued is { } begin && begin > expires)
            throw new SaslException("The JWT expires before it was issued");
        if (notBefore > expires)
            throw new SaslException("The JWT expires before it becomes valid (nbf)");
        if (notBefore - ClockSkew > now || (IsUnsecured && issued - ClockSkew > now))
            throw new SaslException("The JWT is not valid yet");
        if (Issuer is not null && jwt.Text("iss") != Issuer)
            throw new SaslException("The issuer (iss) of the JWT does not match sasl.oauthbearer.expected.issuer");
        if (Audiences.Count > 0 && !jwt.Texts("aud").Intersect(Audiences, StringComparer.Ordinal).Any())
            throw SaslException.Told("The audience (aud) of the JWT does not match sasl.oauthbearer.expected.audience");
        // RFC 7519, section 4.1.3: the token may have been issued for another application.
        if (Audiences.Count == 0 && !IsUnsecured && jwt.Has("aud"))
            throw SaslException.Told("The JWT has an audience (aud), but sasl.oauthbearer.expected.audience is not set on the broker");
        var scopes = jwt.Texts(ScopeClaim).SelectMany(scope => scope.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Distinct().ToList();
        if (RequiredScopes.Except(scopes, StringComparer.Ordinal).Any())
            throw new SaslException("The JWT lacks a required scope");
        return jwt.Text(SubjectClaim)?.Trim(JavaWhiteSpace) is { Length: > 0 } principal
            ? new OAuthToken(principal, expires, scopes)
            : throw new SaslException($"The JWT has no subject claim ({SubjectClaim})");
    }

    private static DateTimeOffset? OptionalTime(BearerToken jwt, string claim) =>
        jwt.Has(claim) ? jwt.Time(claim) ?? throw new SaslException($"The {claim} claim of the JWT is not a valid time") : null;
}
