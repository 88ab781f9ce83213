using System.Net.Sockets;

namespace Barnabas.Server.Processes;

/// <summary>Implements sd_notify(3) for a systemd unit with <c>Type=notify</c>.</summary>
internal static class ServiceManager
{
    /// <summary>Completes <c>systemctl start</c>. Does nothing if systemd did not start this process, or was already notified.</summary>
    public static void NotifyReady()
    {
        if (Environment.GetEnvironmentVariable("NOTIFY_SOCKET") is not (['/' or '@', ..] and var path))
            return;
        Environment.SetEnvironmentVariable("NOTIFY_SOCKET", null);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        try
        {
            socket.SendTo("READY=1"u8, new UnixDomainSocketEndPoint(path[0] == '@' ? $"\0{path[1..]}" : path));
        }
        catch (SocketException error)
        {
            // The variable may be inherited from another service.
            Console.Error.WriteLine($"Failed to notify systemd through {path}: {error.Message}");
        }
    }
}
