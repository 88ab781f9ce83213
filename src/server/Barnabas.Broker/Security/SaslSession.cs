using Barnabas.Broker.Requests;
using Barnabas.Protocol.Acls;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.Scram;

namespace Barnabas.Broker.Security;

/// <summary>The SASL state of a connection. Needs no locking, because the connection processes one request at a time.</summary>
internal sealed class SaslSession() : ClientSession(KafkaPrincipal.Anonymous)
{
    /// <summary>Whether authentication is complete and requests are allowed.</summary>
    public bool IsAuthenticated { get; private set; }

    /// <summary>Whether the current exchange is a re-authentication (KIP-368).</summary>
    public bool IsReauthenticating { get; private set; }

    /// <summary>Whether authentication failed. All further requests are ignored.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Whether tokens come without request headers: the handshake was version 0.</summary>
    public bool HasRawTokens { get; private set; }

    /// <summary>The negotiated mechanism.</summary>
    public string? Mechanism { get; private set; }

    /// <summary>The user or the delegation token that the client logged in with.</summary>
    public string LoginName { get; private set; } = "";

    /// <summary>The exchange in progress, or null before the handshake.</summary>
    public ISaslServer? Server { get; private set; }

    /// <summary>The clock timestamp at which the session expires, or null if it does not expire.</summary>
    public long? ExpiresTimestamp { get; private set; }

    /// <summary>The clock timestamp of the last successful authentication.</summary>
    public long AuthenticatedTimestamp { get; private set; }

    public void BeginReauthentication()
    {
        IsAuthenticated = false;
        IsReauthenticating = true;
    }

    public void Begin(string mechanism, ISaslServer server, bool rawTokens)
    {
        Mechanism = mechanism;
        Server?.Dispose();
        Server = server;
        HasRawTokens = rawTokens;
    }

    public void Complete(KafkaPrincipal principal, long timestamp, long? expiresTimestamp)
    {
        Principal = principal;
        IsTokenAuthenticated = Server!.IsTokenAuthenticated;
        LoginName = Server is ScramServer scram ? scram.LoginName : Server.AuthorizationId;
        AuthenticatedTimestamp = timestamp;
        ExpiresTimestamp = expiresTimestamp;
        IsReauthenticating = false;
        Release();
        IsAuthenticated = true;
    }

    public void Release()
    {
        Server?.Dispose();
        Server = null;
    }
}
