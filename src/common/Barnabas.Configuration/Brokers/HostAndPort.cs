using System.Globalization;
using System.Net;

namespace Barnabas.Configuration.Brokers;

/// <summary>Parses host:port addresses. Avoids regular expressions, because loading that library would dominate startup time.</summary>
public static class HostAndPort
{
    /// <summary>Whether the text contains only characters that are valid in a host name or IP address.</summary>
    public static bool IsHost(ReadOnlySpan<char> text)
    {
        foreach (var c in text)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('-' or '%' or '.' or '_' or ':'))
                return false;
        }

        return true;
    }

    /// <summary>Splits <c>host:port</c> or <c>[host]:port</c> at the last colon.</summary>
    /// <returns>False when there is no colon, or no host name before it.</returns>
    public static bool TrySplit(ReadOnlySpan<char> text, out string host, out ReadOnlySpan<char> port)
    {
        host = "";
        port = default;
        var colon = text.LastIndexOf(':');
        if (colon < 0)
            return false;
        var name = text[..colon];
        if (name is ['[', ..])
            name = name[1..];
        if (name is [.., ']'])
            name = name[..^1];
        if (!IsHost(name))
            return false;
        host = name.ToString();
        port = text[(colon + 1)..];
        return true;
    }

    /// <summary>Formats an address, with an IPv6 address in brackets.</summary>
    public static string Join(string host, int port) =>
        string.Create(CultureInfo.InvariantCulture, $"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{port}");

    /// <summary>Whether a host always means the client's own machine. Names are not resolved: a machine's public name often maps to 127.0.1.1.</summary>
    public static bool IsLoopback(string host) =>
        IPAddress.TryParse(host, out var address)
            ? IPAddress.IsLoopback(address)
            : host.TrimEnd('.').ToUpperInvariant() is var name
                && (name is "LOCALHOST" or "LOCALHOST.LOCALDOMAIN" || name.EndsWith(".LOCALHOST", StringComparison.Ordinal));
}
