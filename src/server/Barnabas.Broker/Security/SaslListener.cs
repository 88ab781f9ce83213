using Barnabas.Broker.Security.OAuth;
using Barnabas.Transport.Sasl;

namespace Barnabas.Broker.Security;

/// <summary>The settings of a SASL listener. Immutable.</summary>
internal sealed record SaslListener
{
    /// <summary>The server factories for sasl.enabled.mechanisms, in configured order.</summary>
    public required IReadOnlyList<SaslServerFactory> Mechanisms { get; init; }

    /// <summary>sasl.server.max.receive.size: the largest frame of a client that has not authenticated, in bytes.</summary>
    public required int MaxReceiveBytes { get; init; }

    /// <summary>socket.request.max.bytes: the largest frame of an authenticated client, in bytes.</summary>
    public required int MaxRequestBytes { get; init; }

    /// <summary>connection.failed.authentication.delay.ms: the delay before responding to a failed authentication.</summary>
    public required TimeSpan FailureDelay { get; init; }

    public JwksValidator? Jwks => Find(SaslMechanisms.OAuthBearer)?.Jwks;

    // Called for every request, so it allocates nothing.
    public SaslServerFactory? Find(string mechanism)
    {
        for (var i = 0; i < Mechanisms.Count; i++)
        {
            if (Mechanisms[i].Mechanism == mechanism)
                return Mechanisms[i];
        }
        return null;
    }
}

/// <summary>One mechanism of a listener.</summary>
/// <param name="Mechanism">Its name.</param>
/// <param name="MaxReauth">connections.max.reauth.ms: the maximum session lifetime, or null for no limit.</param>
/// <param name="Create">Creates the server side of an exchange.</param>
/// <param name="NameOf">Maps the authenticated identity to a user name.</param>
internal sealed record SaslServerFactory(string Mechanism, TimeSpan? MaxReauth, Func<ISaslServer> Create, Func<string, string> NameOf)
{
    /// <summary>The validator whose keys the listener keeps fresh while it uses this mechanism; null if there is none.</summary>
    public JwksValidator? Jwks { get; init; }

    /// <summary>Returns whether a user, or a delegation token if the flag is set, still exists. Null if another system keeps the users.</summary>
    public Func<string, bool, bool>? HasLogin { get; init; }
}
