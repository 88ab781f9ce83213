using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Resolves host addresses. Startup uses DNS only if the configuration has a host name, because loading the resolver takes as long as starting a listener.
/// </summary>
internal static class HostAddresses
{
    /// <summary>Returns the addresses of a host. An IP literal is parsed without a DNS lookup.</summary>
    /// <exception cref="SocketException">The name cannot be resolved.</exception>
    public static IPAddress[] Of(string host) => IPAddress.TryParse(host, out var literal) ? [literal] : Resolve(host);

    // A separate method, because compiling code that references Dns loads the resolver assembly.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static IPAddress[] Resolve(string host) => Dns.GetHostAddresses(host);

    /// <summary>Whether a host name refers to this machine. False if it cannot be resolved.</summary>
    public static bool IsThisMachine(string host)
    {
        IPAddress[] addresses;
        try
        {
            addresses = Of(host);
        }
        catch (SocketException)
        {
            return false;
        }
        if (addresses.Any(IPAddress.IsLoopback))
            return true;
        var own = NetworkInterface
            .GetAllNetworkInterfaces()
            .SelectMany(network => network.GetIPProperties().UnicastAddresses)
            .Select(unicast => unicast.Address)
            .ToHashSet();
        return addresses.Any(own.Contains);
    }
}
