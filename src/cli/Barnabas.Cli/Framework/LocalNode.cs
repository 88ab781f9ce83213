using System.Globalization;
using Barnabas.Server;
using Barnabas.Transport;
using Barnabas.Transport.Sockets;

namespace Barnabas.Cli.Framework;

/// <summary>
/// The transport that <c>barnabas</c> commands use for a node on localhost. If the connection is refused, it fails fast with one actionable error instead of
/// letting the client retry and log repeatedly.
/// </summary>
internal sealed class LocalNode : ITransport
{
    public const string DefaultAddress = "localhost:9092";

    // A node that has just started may not be listening yet.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(100);

    // A running node refuses connections while it recovers its logs or waits for its quorum.
    private static readonly TimeSpan StartupTimeout = TimeSpan.FromSeconds(9);

    private readonly VerbContext _context;
    private readonly string _address;
    private readonly ITransport _sockets;
    private readonly TaskCompletionSource<int> _missing;
    private volatile bool _hasConnected;

    public LocalNode(VerbContext context, string address)
        : this(context, address, new SocketTransport(), new(TaskCreationOptions.RunContinuationsAsynchronously)) { }

    private LocalNode(VerbContext context, string address, ITransport sockets, TaskCompletionSource<int> missing) =>
        (_context, _address, _sockets, _missing) = (context, address, sockets, missing);

    /// <summary>A task that faults when the node is found to be unreachable.</summary>
    public Task<int> Missing => _missing.Task;

    /// <summary>Whether the address is a single localhost endpoint.</summary>
    public static bool IsLocalAddress(string address) =>
        address.Split(':') is ["localhost" or "127.0.0.1", var port] && int.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out _);

    public ValueTask<ITransportListener> ListenAsync(string host, int port) => _sockets.ListenAsync(host, port);

    public ITransport WithBuffers(int? receiveBytes, int? sendBytes) =>
        new LocalNode(_context, _address, _sockets.WithBuffers(receiveBytes, sendBytes), _missing);

    ITransport ITransport.WithAddressFamily(System.Net.Sockets.AddressFamily family) =>
        new LocalNode(_context, _address, _sockets.WithAddressFamily(family), _missing);

    public async ValueTask<ITransportConnection> ConnectAsync(string host, int port, CancellationToken cancellationToken)
    {
        var startedAt = _context.Time.GetTimestamp();
        var isStarting = new Lazy<bool>(() => _address == DefaultAddress && RunningNodes.Find(_context).Exists(node => !node.IsZooKeeper));
        while (true)
        {
            try
            {
                var connection = await _sockets.ConnectAsync(host, port, cancellationToken);
                _hasConnected = true;
                return connection;
            }
            catch (TransportException) when (!_hasConnected)
            {
                if (_context.Time.GetElapsedTime(startedAt) is var elapsed && elapsed > ConnectTimeout && (elapsed > StartupTimeout || !isStarting.Value))
                    _missing.TrySetException(
                        new VerbException(
                            $"Cannot connect to {_address}: start a node with {_context.Program} start, or specify another with --bootstrap-server HOST:PORT"
                        )
                    );
            }
            await Task.Delay(RetryBackoff, _context.Time, cancellationToken);
        }
    }
}
