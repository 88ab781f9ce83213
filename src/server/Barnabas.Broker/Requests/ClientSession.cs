using Barnabas.Protocol.Acls;

namespace Barnabas.Broker.Requests;

/// <summary>The authenticated identity of a connection. The listener's authentication handler attaches it to the connection.</summary>
internal class ClientSession(KafkaPrincipal principal)
{
    private volatile KafkaPrincipal _principal = principal;

    /// <summary>The client's principal.</summary>
    public KafkaPrincipal Principal
    {
        get => _principal;
        protected set => _principal = value;
    }

    /// <summary>Whether the client authenticated with a delegation token.</summary>
    public bool IsTokenAuthenticated { get; protected set; }
}
