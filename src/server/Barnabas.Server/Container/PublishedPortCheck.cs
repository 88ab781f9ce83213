using System.Net.Sockets;
using Barnabas.Transport;

namespace Barnabas.Server.Container;

/// <summary>Detects a randomly published port, which wurstmeister/kafka looks up through Docker's socket. The image's user cannot open that socket.</summary>
internal static class PublishedPortCheck
{
    /// <summary>How long Docker may take to forward the port.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(500);

    /// <summary>Connects to the advertised address of a broker that is already listening.</summary>
    /// <exception cref="HostException">The address refused connections for the whole grace period.</exception>
    public static async Task RunAsync(string host, int port, TimeSpan gracePeriod, ITransport transport, TimeProvider time, CancellationToken cancellation)
    {
        var startedAt = time.GetTimestamp();
        while (await IsRefusedAsync(host, port, transport, time, cancellation))
        {
            if (time.GetElapsedTime(startedAt) >= gracePeriod)
            {
                throw new HostException(
                    $"The advertised address {host}:{port} refuses connections, and Docker is not queried for a randomly published port. "
                        + $"Publish a fixed port, such as \"{port}:{port}\", and set KAFKA_ADVERTISED_PORT to the host's port"
                );
            }
            await Task.Delay(Backoff, time, cancellation);
        }
    }

    // Other failures prove nothing: a firewall or a DNS server may treat the container differently from its clients.
    private static async Task<bool> IsRefusedAsync(string host, int port, ITransport transport, TimeProvider time, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(ConnectTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await using var connection = await transport.ConnectAsync(host, port, linked.Token);
            return false;
        }
        catch (TransportException error)
        {
            return error.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
