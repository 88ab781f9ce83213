using System.Net;

namespace Barnabas.Transport.Quotas;

/// <summary>The key of per-IP limits. A protected listener counts separately, so that clients on a node's host cannot lock that node out.</summary>
/// <param name="Address">The peer's address.</param>
/// <param name="ProtectedListener">The listener's name if it is protected; otherwise null.</param>
internal readonly record struct ConnectionSource(IPAddress Address, string? ProtectedListener);
