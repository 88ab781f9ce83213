using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.OAuth;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Security.OAuth;

/// <summary>
/// Validates tokens with the keys that a provider publishes at an address or in a file. The keys are refreshed in the background. Addresses and keys
/// in a token's header (<c>jku</c>, <c>x5u</c>, <c>jwk</c>) are ignored. Thread-safe.
/// </summary>
public sealed class JwksValidator : IJwtValidator, IDisposable
{
    private readonly JwksCache _keys;
    private readonly JwtRules _rules;
    private readonly TimeProvider _time;

    /// <summary>Creates a validator; keys are fetched when its listener starts, or with the first token.</summary>
    /// <param name="address">sasl.oauthbearer.jwks.endpoint.url: http, https or file.</param>
    /// <param name="rules">The rules for claims.</param>
    /// <param name="refresh">sasl.oauthbearer.jwks.endpoint.refresh.ms.</param>
    /// <param name="minBackoff">sasl.oauthbearer.jwks.endpoint.retry.backoff.ms: the backoff after a failure; it doubles with each further one.</param>
    /// <param name="maxBackoff">sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The log.</param>
    public JwksValidator(Uri address, JwtRules rules, TimeSpan refresh, TimeSpan minBackoff, TimeSpan maxBackoff, TimeProvider time, ILogger logger)
        : this(new JwksOptions(address, refresh, minBackoff, maxBackoff), rules, time, logger) { }

    internal JwksValidator(JwksOptions options, JwtRules rules, TimeProvider time, ILogger logger) =>
        (_keys, _rules, _time) = (new JwksCache(options, time, logger), rules, time);

    /// <inheritdoc/>
    public async ValueTask<OAuthToken> ValidateAsync(string token, CancellationToken cancellationToken)
    {
        var jwt = BearerToken.Parse(token);
        if (!await jwt.IsSignedByAsync(await _keys.GetAsync(jwt.KeyId, cancellationToken)))
            throw new SaslException("The JWT is not signed by a key of the provider");
        return _rules.Check(jwt, _time.GetUtcNow());
    }

    /// <summary>Stops refreshing the keys.</summary>
    public void Dispose() => _keys.Dispose();

    /// <summary>Starts fetching the keys, unless that has already started.</summary>
    internal void Start() => _keys.Start();

    /// <summary>Whether a validator with these settings would behave like this one.</summary>
    internal bool HasSettings(JwksOptions options, JwtRules rules) =>
        _keys.Options == options && _rules.Audiences.SequenceEqual(rules.Audiences) && _rules == rules with { Audiences = _rules.Audiences };
}
