namespace Barnabas.Client;

/// <summary>The IP address families that a client connects to.</summary>
public enum IPFamily
{
    /// <summary>IPv4 and IPv6.</summary>
    Any,

    /// <summary>Only IPv4.</summary>
    V4,

    /// <summary>Only IPv6.</summary>
    V6,
}
