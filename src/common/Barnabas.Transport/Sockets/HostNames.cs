using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Barnabas.Transport.Sockets;

/// <summary>Decides what a listener binds, which name a host advertises, and which address a client tries first. Thread-safe.</summary>
internal sealed class HostNames(INameService names)
{
    private const int MaxUnresponsive = 1024;

    // The addresses that have sent nothing since their last attempt or failed handshake, in the order in which they are tried.
    private readonly ConcurrentDictionary<IPEndPoint, (bool HasFailed, long Attempt)> _unresponsive = new();
    private long _attempts;

    public static HostNames OfSystem { get; } = new(SystemNameService.Instance);

    /// <summary>Returns the addresses to bind. The IPv6 wildcard stands for both families.</summary>
    /// <param name="host">The listener's host; empty for all interfaces.</param>
    /// <param name="isWildcardDualStack">Whether <c>0.0.0.0</c> includes IPv6, as in Java.</param>
    /// <exception cref="TransportException">The name cannot be resolved.</exception>
    public async ValueTask<IPAddress[]> BindAddressesAsync(string host, bool isWildcardDualStack)
    {
        var addresses = host is "" or "*" ? [IPAddress.IPv6Any] : await ResolveAsync(host, CancellationToken.None);
        if (IsLocalhost(host))
            return addresses;
        var address = PreferIPv4(addresses);
        if (address.Equals(IPAddress.IPv6Any) || (isWildcardDualStack && address.Equals(IPAddress.Any)))
            return [names.Supports(AddressFamily.InterNetworkV6) ? IPAddress.IPv6Any : IPAddress.Any];
        return [address];
    }

    /// <summary>
    /// Returns the result of Java's <c>getCanonicalHostName</c>: the name of the host's address, or else that address. A name without an address is kept.
    /// </summary>
    public async Task<string> CanonicalNameAsync(string host, CancellationToken cancellationToken)
    {
        IPAddress? address = null;
        try
        {
            address = PreferIPv4(await ResolveAsync(host, cancellationToken));
            var entry = await names.ReverseAsync(address).WaitAsync(cancellationToken);
            return entry.AddressList.Contains(address) ? entry.HostName : address.ToString();
        }
        catch (Exception error) when (error is TransportException or SocketException)
        {
            return address?.ToString() ?? host;
        }
    }

    /// <summary>Returns the addresses to connect to. Those that have not responded come last, and take turns.</summary>
    /// <exception cref="TransportException">The name cannot be resolved, or has no address of the given family.</exception>
    public async ValueTask<IPEndPoint[]> ConnectAddressesAsync(string host, int port, AddressFamily? family, CancellationToken cancellationToken)
    {
        var addresses = Array.FindAll(await ResolveAsync(host, cancellationToken), address => family is null || address.AddressFamily == family);
        if (addresses.Length == 0)
        {
            var name = family == AddressFamily.InterNetwork ? "IPv4" : "IPv6";
            throw new TransportException($"Cannot resolve {host}: it has no {name} address, which broker.address.family requires") { UnresolvedHost = host };
        }

        var endpoints = Array.ConvertAll(addresses, address => new IPEndPoint(address, port));
        return endpoints.Length == 1 || _unresponsive.IsEmpty ? endpoints : [.. endpoints.OrderBy(endpoint => _unresponsive.GetValueOrDefault(endpoint))];
    }

    /// <summary>Ranks an address last until <see cref="OnResponse"/> is called. A frozen process still accepts connections, so that is no proof.</summary>
    public void OnAttempt(IPEndPoint endpoint) => Demote(endpoint, _unresponsive.GetValueOrDefault(endpoint).HasFailed);

    /// <summary>Ranks an address last although it may have responded: a load balancer can complete the TLS handshake without reaching a broker.</summary>
    public void OnFailure(IPEndPoint endpoint) => Demote(endpoint, hasFailed: true);

    public void OnResponse(IPEndPoint endpoint) => _unresponsive.TryRemove(endpoint, out _);

    /// <summary>Returns at least one address.</summary>
    /// <exception cref="TransportException">The name cannot be resolved.</exception>
    public async ValueTask<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(host, out var literal))
            return [literal];
        try
        {
            // localhost needs no lookup (RFC 6761). The system's resolver cannot be cancelled, so only the wait is.
            var all = IsLocalhost(host) ? [IPAddress.Loopback, IPAddress.IPv6Loopback] : await names.ResolveAsync(host).WaitAsync(cancellationToken);
            return Array.FindAll(all, address => names.Supports(address.AddressFamily)) is { Length: > 0 } usable
                ? usable
                : throw new TransportException($"Cannot resolve {host}: the name has no usable address") { UnresolvedHost = host };
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            throw new TransportException($"Cannot resolve {host}: {e.Message}", e) { UnresolvedHost = host };
        }
    }

    public static bool IsLocalhost(string host) => host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    private void Demote(IPEndPoint endpoint, bool hasFailed)
    {
        if (_unresponsive.Count >= MaxUnresponsive)
            _unresponsive.Clear();
        _unresponsive[endpoint] = (hasFailed, Interlocked.Increment(ref _attempts));
    }

    // As in Java.
    private static IPAddress PreferIPv4(IPAddress[] addresses) => Array.Find(addresses, a => a.AddressFamily == AddressFamily.InterNetwork) ?? addresses[0];
}
