using System.Net;

namespace Barnabas.Transport.Quotas;

/// <summary>
/// The key under which connections count toward per-IP limits. Connections to a protected (inter-node) listener are counted separately, so that clients
/// that share a host with another node cannot lock that node out.
/// </summary>
/// <param name="Address">The peer's address.</param>
/// <param name="ProtectedListener">The listener's name if it is protected; otherwise null.</param>
internal readonly record struct ConnectionSource(IPAddress Address, string? ProtectedListener);
