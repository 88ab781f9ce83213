using System.Net.Sockets;

namespace Barnabas.Server.Processes;

/// <summary>Implements sd_notify(3) for a systemd unit with <c>Type=notify</c>.</summary>
internal sealed class ServiceManager(TimeProvider time) : IDisposable
{
    private static readonly TimeSpan MaxPeerWait = TimeSpan.FromSeconds(10);

    private string? _socket = Environment.GetEnvironmentVariable("NOTIFY_SOCKET");
    private ITimer? _timer;

    /// <summary>Notifies systemd unless the start fails soon. A quorum or a log recovery can take longer than systemd waits.</summary>
    public void NotifySoon() => _timer ??= _socket is null ? null : time.CreateTimer(_ => NotifyReady(), null, MaxPeerWait, Timeout.InfiniteTimeSpan);

    public void Dispose() => _timer?.Dispose();

    /// <summary>Completes <c>systemctl start</c>. Does nothing if systemd did not start this process, or was already notified. Thread-safe.</summary>
    public void NotifyReady()
    {
        if (Interlocked.Exchange(ref _socket, null) is not (['/' or '@', ..] and var path))
            return;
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
