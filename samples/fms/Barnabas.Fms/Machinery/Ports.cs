using System.Net;
using System.Net.Sockets;

namespace Barnabas.Fms.Machinery;

/// <summary>Chooses ports for child processes. They are below the ephemeral range, so an outgoing connection cannot take one before it is bound.</summary>
internal static class Ports
{
    private const int First = 20_000;
    private const int End = 32_000;
    private const int MaxAttempts = 1_000;

    /// <summary>Returns the given port, or a free port if it is 0.</summary>
    /// <exception cref="FmsException">The port is in use, or no port is free.</exception>
    public static int Choose(int port, string whatFor, Random random)
    {
        if (port != 0)
            return IsFree(port) ? port : throw new FmsException($"port {port} for {whatFor} is in use");
        for (var tries = 0; tries < MaxAttempts; tries++)
            if (random.Next(First, End) is var candidate && IsFree(candidate))
                return candidate;
        throw new FmsException($"no port from {First} to {End} is free for {whatFor}");
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
