using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Barnabas.Protocol.Acls;

namespace Barnabas.Metadata.Authorizer;

/// <summary>The text form of client addresses in ACLs.</summary>
public static class AclHosts
{
    /// <summary>Formats an address like Java's <c>InetAddress.getHostAddress</c>, which does not compress IPv6: <c>0:0:0:0:0:0:0:1</c>.</summary>
    public static string Format(IPAddress address)
    {
        ArgumentNullException.ThrowIfNull(address);
        if (address.IsIPv4MappedToIPv6)
            return address.MapToIPv4().ToString();
        if (address.AddressFamily != AddressFamily.InterNetworkV6)
            return address.ToString();
        var groups = string.Join(
            ':',
            address.GetAddressBytes().Chunk(2).Select(group => ((group[0] << 8) | group[1]).ToString("x", CultureInfo.InvariantCulture))
        );
        return address.ScopeId == 0 ? groups : string.Create(CultureInfo.InvariantCulture, $"{groups}%{address.ScopeId}");
    }

    /// <summary>
    /// Returns the given ACL. If its host is a compressed IPv6 address, also returns a copy with the address in Java's uncompressed form. This supports ACLs
    /// written for Barnabas 0.1.0, which matched the compressed form.
    /// </summary>
    internal static IEnumerable<AclBinding> WithJavaHost(AclBinding acl) =>
        IPAddress.TryParse(acl.Host, out var address) && !address.IsIPv4MappedToIPv6 && address.ToString() == acl.Host && Format(address) != acl.Host
            ? [acl, acl with { Host = Format(address) }]
            : [acl];
}
