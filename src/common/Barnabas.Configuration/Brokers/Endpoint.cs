namespace Barnabas.Configuration.Brokers;

/// <summary>A listener or advertised endpoint.</summary>
/// <param name="ListenerName">Name of the listener in upper case.</param>
/// <param name="SecurityProtocol">The listener's security protocol.</param>
/// <param name="Host">Host name or address without brackets; empty means every interface of the machine.</param>
/// <param name="Port">The port, or 0 to pick a free port at startup.</param>
public sealed record Endpoint(string ListenerName, SecurityProtocol SecurityProtocol, string Host, int Port)
{
    /// <summary>Formats the endpoint in configuration file syntax.</summary>
    public override string ToString() => $"{ListenerName}://{HostAndPort.Join(Host, Port)}";
}
