using Barnabas.Client.Options;
using Barnabas.Configuration.Security;

namespace Barnabas.Client.Security;

/// <summary>The <c>ssl.</c> and <c>sasl.</c> keys that apply only to the Java client. Setting one logs a warning that it has no effect.</summary>
internal static class JavaOnlyNames
{
    public static IReadOnlyCollection<string> Ssl { get; } = ["ssl.provider", "ssl.secure.random.implementation"];

    private static IReadOnlyCollection<string> Sasl { get; } =
    [
        "sasl.client.callback.handler.class",
        "sasl.login.callback.handler.class",
        "sasl.login.class",
        "sasl.kerberos.kinit.cmd",
        "sasl.kerberos.min.time.before.relogin",
        "sasl.kerberos.ticket.renew.jitter",
        "sasl.kerberos.ticket.renew.window.factor",
        "sasl.login.connect.timeout.ms",
        "sasl.login.refresh.buffer.seconds",
        "sasl.login.refresh.min.period.seconds",
        "sasl.login.refresh.window.jitter",
        "sasl.oauthbearer.assertion.algorithm",
        "sasl.oauthbearer.assertion.claim.aud",
        "sasl.oauthbearer.assertion.claim.exp.seconds",
        "sasl.oauthbearer.assertion.claim.iss",
        "sasl.oauthbearer.assertion.claim.jti.include",
        "sasl.oauthbearer.assertion.claim.nbf.seconds",
        "sasl.oauthbearer.assertion.claim.sub",
        "sasl.oauthbearer.assertion.file",
        "sasl.oauthbearer.assertion.private.key.file",
        "sasl.oauthbearer.assertion.private.key.passphrase",
        "sasl.oauthbearer.assertion.template.file",
        "sasl.oauthbearer.clock.skew.seconds",
        "sasl.oauthbearer.expected.audience",
        "sasl.oauthbearer.expected.issuer",
        "sasl.oauthbearer.jwks.endpoint.refresh.ms",
        "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
        "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms",
        "sasl.oauthbearer.jwks.endpoint.url",
        "sasl.oauthbearer.jwt.retriever.class",
        "sasl.oauthbearer.jwt.validator.class",
        "sasl.oauthbearer.scope.claim.name",
        "sasl.oauthbearer.sub.claim.name",
    ];

    /// <summary>
    /// Returns the <c>sasl.</c> keys that have no effect. A key whose value names one of Kafka's own classes is omitted, because this client has that class
    /// built in.
    /// </summary>
    public static IReadOnlyCollection<string> SaslOf(ConfigValues values) => [.. Sasl.Where(name => !SaslClasses.IsBuiltInLogin(name, values.Peek(name)))];
}
