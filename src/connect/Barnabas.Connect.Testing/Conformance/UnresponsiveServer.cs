using System.Net;
using System.Net.Sockets;

namespace Barnabas.Connect.Testing.Conformance;

/// <summary>A loopback port whose connections stay in the accept queue, so a client connects but never gets a response.</summary>
internal sealed class UnresponsiveServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public UnresponsiveServer() => _listener.Start();

    public bool HasClient => _listener.Pending();

    /// <summary>Returns a copy of a configuration that points at this server.</summary>
    public Dictionary<string, string> Redirect(IReadOnlyDictionary<string, string> config, Func<IPEndPoint, IReadOnlyDictionary<string, string>> settings)
    {
        var redirected = new Dictionary<string, string>(config);
        foreach (var (key, value) in settings((IPEndPoint)_listener.LocalEndpoint))
            redirected[key] = value;
        return redirected;
    }

    public void Dispose() => _listener.Dispose();
}
