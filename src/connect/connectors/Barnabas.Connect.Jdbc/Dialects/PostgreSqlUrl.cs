using System.Globalization;
using System.Net;
using Barnabas.Configuration;
using Npgsql;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Reads <c>connection.url</c>: <c>jdbc:postgresql://host:port/database?…</c> as PostgreSQL's JDBC driver reads it, or an
/// Npgsql connection string.
/// </summary>
internal static class PostgreSqlUrl
{
    private const string Prefix = "jdbc:postgresql:";
    private const string GssEncryption = "GSS Encryption Mode";
    private const string DefaultPort = "5432";

    // Keepalive probes detect a dead peer, because queries have no timeout.
    private const int SecondsBetweenProbes = 60;

    private static readonly string[] PasswordKeywords = ["password", "pwd", "psw"];

    /// <param name="url">The address.</param>
    /// <param name="user">The user; null to use the URL's.</param>
    /// <param name="password">The password; null to use the URL's, if any.</param>
    /// <param name="more">Additional parameters. As in the JDBC driver, those in the URL take precedence.</param>
    /// <exception cref="ConfigException">The URL is invalid or has an unsupported parameter.</exception>
    public static PostgreSqlAddress Parse(string url, string? user, string? password, IEnumerable<(string Name, string Value)> more)
    {
        var isUrl = url.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase);
        try
        {
            var parameters = new PostgreSqlParameters(
                isUrl ? new NpgsqlConnectionStringBuilder { Host = "localhost" } : new NpgsqlConnectionStringBuilder(url)
            );
            var builder = parameters.Builder;
            if (user is not null)
                builder.Username = user;
            if (password is not null)
                builder.Password = password;
            foreach (var (name, value) in more)
                parameters.Set(name, value);
            if (isUrl)
                ReadUrl(url[Prefix.Length..], parameters);
            var tls = parameters.Tls();
            return new PostgreSqlAddress(Complete(builder), tls, parameters.Remarks);
        }
        catch (Exception error) when (error is ArgumentException or FormatException or OverflowException or NotSupportedException or KeyNotFoundException)
        {
            // Npgsql quotes an unknown keyword, which can be part of a password or a whole postgresql://user:password@host URL.
            var mayQuotePassword =
                !isUrl
                && (url.Contains('@', StringComparison.Ordinal) || PasswordKeywords.Any(keyword => url.Contains(keyword, StringComparison.OrdinalIgnoreCase)));
            const string Neither = "it is neither jdbc:postgresql://host:port/database nor an Npgsql connection string";
            var reason =
                isUrl ? error.Message
                : mayQuotePassword && error is not FormatException ? Neither
                : $"{Neither}: {error.Message}";
            throw new ConfigException("connection.url", "[hidden]", reason);
        }
    }

    private static string Complete(NpgsqlConnectionStringBuilder builder)
    {
        SettleServerType(builder);
        builder.ApplicationName ??= "barnabas-connect";
        // Without pooling, idle connectors do not hold connections open.
        builder.Pooling = false;
        // ContainsKey reports whether a keyword exists, not whether it is set.
        // Requesting GSS encryption loads the Kerberos libraries, although few servers support it.
        if (!builder.ShouldSerialize(GssEncryption))
            builder.GssEncryptionMode = GssEncryptionMode.Disable;
        // Each row that spans two reads costs a system call.
        if (!builder.ShouldSerialize("Read Buffer Size"))
            builder.ReadBufferSize = 64 * 1024;
        if (!builder.ShouldSerialize("Command Timeout"))
            builder.CommandTimeout = 0;
        if (!builder.ShouldSerialize("TCP Keepalive") && !builder.ShouldSerialize("TCP Keepalive Time"))
            builder.TcpKeepAliveTime = SecondsBetweenProbes;
        return builder.ConnectionString;
    }

    // Npgsql checks the server type only if there are several hosts.
    private static void SettleServerType(NpgsqlConnectionStringBuilder builder)
    {
        if (builder.TargetSessionAttributes is not { } type || builder.Host?.Contains(',', StringComparison.Ordinal) != false)
            return;
        var host = builder.Host.Contains(':', StringComparison.Ordinal) ? $"[{builder.Host}]:{builder.Port}" : $"{builder.Host}:{builder.Port}";
        if (type.StartsWith("prefer", StringComparison.Ordinal) || type == "any")
            builder.TargetSessionAttributes = null;
        else
            builder.Host = $"{host},{host}";
    }

    private static void ReadUrl(string rest, PostgreSqlParameters parameters)
    {
        var queryStart = rest.IndexOf('?', StringComparison.Ordinal);
        var path = queryStart < 0 ? rest : rest[..queryStart];

        // Messages show the host and the database name.
        if (path.Contains("password=", StringComparison.OrdinalIgnoreCase))
            throw new FormatException("parameters must follow a question mark and be separated by ampersands");
        if (path.StartsWith("//", StringComparison.Ordinal))
        {
            var slash = path.IndexOf('/', 2);
            ReadHosts(slash < 0 ? path[2..] : path[2..slash], parameters.Builder);
            path = slash < 0 ? "" : path[(slash + 1)..];
        }

        path = WebUtility.UrlDecode(path).TrimStart('/');
        if (path.Length > 0)
            parameters.Builder.Database = path;
        if (queryStart < 0)
            return;
        foreach (var pair in rest[(queryStart + 1)..].Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var equals = pair.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0)
                parameters.Set(pair, "");
            else
                parameters.Set(pair[..equals], WebUtility.UrlDecode(pair[(equals + 1)..]));
        }
    }

    private static void ReadHosts(string text, NpgsqlConnectionStringBuilder builder)
    {
        if (text.Length == 0)
            return;
        if (text.Contains('@', StringComparison.Ordinal))
            throw new FormatException("credentials before the host are not supported: set connection.user and connection.password");
        var hosts = text.Split(',')
            .Select(host =>
            {
                var colon = host.LastIndexOf(':');
                if (colon < 0 || colon < host.LastIndexOf(']'))
                    return (Name: host, Port: DefaultPort);
                return (Name: colon == 0 ? "localhost" : host[..colon], Port: host[(colon + 1)..]);
            })
            .ToList();
        if (
            hosts.Find(host => !ushort.TryParse(host.Port, NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port == 0) is
            { Name: not null } wrong
        )
        {
            // Other text may be a password, as in host:5432;password=secret.
            var shown = wrong.Port.All(char.IsAsciiDigit) ? $"'{wrong.Port}'" : "the text after the colon";
            throw new FormatException($"{shown} is not a valid port; an IPv6 address must be in brackets");
        }

        if (hosts.Count > 1)
        {
            builder.Host = string.Join(',', hosts.Select(host => $"{host.Name}:{host.Port}"));
            return;
        }

        builder.Host = hosts[0].Name.Trim('[', ']');
        builder.Port = int.Parse(hosts[0].Port, CultureInfo.InvariantCulture);
    }
}
