using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.OAuth;

namespace Barnabas.Broker.Security.OAuth;

/// <summary>Accepts unsigned tokens. For testing only; it must be enabled explicitly by class name.</summary>
public sealed class UnsecuredJwtValidator(JwtRules rules, TimeProvider time) : IJwtValidator
{
    private readonly JwtRules _rules = rules with { IsUnsecured = true };

    /// <inheritdoc/>
    public ValueTask<OAuthToken> ValidateAsync(string token, CancellationToken cancellationToken)
    {
        var jwt = BearerToken.Parse(token);
        if (!jwt.IsUnsecured)
            throw new SaslException("The unsecured validator accepts only unsigned JWTs");
        return new(_rules.Check(jwt, time.GetUtcNow()));
    }
}
