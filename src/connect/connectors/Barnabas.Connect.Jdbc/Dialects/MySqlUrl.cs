using System.Globalization;
using Barnabas.Configuration;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>A parsed <c>jdbc:mysql:</c> or <c>jdbc:mariadb:</c> URL.</summary>
/// <param name="Hosts">The servers, in the order in which they are tried.</param>
/// <param name="Database">The default database, or an empty string.</param>
/// <param name="Options">The driver parameters.</param>
internal sealed record MySqlUrl(IReadOnlyList<(string Name, ushort Port)> Hosts, string Database, MySqlOptions Options)
{
    public const string MySqlPrefix = "jdbc:mysql:";
    public const string MariaDbPrefix = "jdbc:mariadb:";

    private const ushort DefaultPort = 3306;

    /// <exception cref="ConfigException">The URL is invalid or has an unsupported parameter. The message contains no password.</exception>
    public static MySqlUrl Parse(DialectSettings settings)
    {
        try
        {
            return Read(settings);
        }
        catch (FormatException error)
        {
            throw new ConfigException("connection.url", "[hidden]", error.Message);
        }
    }

    private static MySqlUrl Read(DialectSettings settings)
    {
        var url = settings.Url;
        var isMariaDb = url.StartsWith(MariaDbPrefix, StringComparison.OrdinalIgnoreCase);
        if (!isMariaDb && !url.StartsWith(MySqlPrefix, StringComparison.OrdinalIgnoreCase))
            throw Malformed();
        var parts = url[(isMariaDb ? MariaDbPrefix : MySqlPrefix).Length..].Split('?', 2);
        var address = isMariaDb && parts[0].StartsWith("sequential:", StringComparison.OrdinalIgnoreCase) ? parts[0]["sequential:".Length..] : parts[0];
        if (!address.StartsWith("//", StringComparison.Ordinal))
            throw Malformed();
        var path = address[2..].Split('/', 2);
        var database = path.Length > 1 ? path[1] : "";

        // Messages show the host and the database, so neither may contain a misplaced password.
        if (database.AsSpan().ContainsAny("=@;&"))
            throw Malformed();
        var parameters = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var at = path[0].LastIndexOf('@');
        if (at >= 0)
        {
            var credentials = path[0][..at].Split(':', 2);
            parameters["user"] = Uri.UnescapeDataString(credentials[0]);
            if (credentials.Length > 1)
                parameters["password"] = Uri.UnescapeDataString(credentials[1]);
        }

        foreach (var (name, value) in settings.DriverProperties)
            parameters[name] = value;
        foreach (var pair in parts.Length > 1 ? parts[1].Split('&', StringSplitOptions.RemoveEmptyEntries) : [])
        {
            if (pair.Split('=', 2) is not [var name, var value] || !name.Trim().All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-'))
                throw new FormatException("each parameter must have the form name=value; write an ampersand in a value as %26");
            var (key, text) = (name.Trim(), Uri.UnescapeDataString(value));

            // Neither may win silently: one of them could weaken TLS.
            if (settings.DriverProperties.Any(setting => setting.Key.Equals(key, StringComparison.OrdinalIgnoreCase) && setting.Value != text))
                throw new FormatException($"{key} has a different value in the setting connection.{key}; remove one of them");
            parameters[key] = text;
        }

        if (settings.User is not null)
            parameters["user"] = settings.User;
        if (settings.Password is not null)
            parameters["password"] = settings.Password;
        return new([.. path[0][(at + 1)..].Split(',').Select(ReadHost)], Uri.UnescapeDataString(database), new MySqlOptions(parameters, isMariaDb));
    }

    private static (string Name, ushort Port) ReadHost(string text)
    {
        var colon = text.LastIndexOf(':');
        var hasPort = colon > text.LastIndexOf(']');
        var name = hasPort ? text[..colon] : text;
        var port = DefaultPort;
        if (hasPort && (!ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port) || port == 0))
            throw Malformed();
        if (name is ['[', .. var literal, ']'] && Uri.CheckHostName(literal) == UriHostNameType.IPv6)
            return (literal, port);
        return name.All(c => char.IsLetterOrDigit(c) || c is '.' or '-' or '_') ? (name.Length == 0 ? "localhost" : name, port) : throw Malformed();
    }

    private static FormatException Malformed() =>
        new(
            "expected jdbc:mysql://host:port/database?name=value&name=value, or the same with jdbc:mariadb:. "
                + "The loadbalance, replication and aurora modes and the address=(...) syntax are not supported"
        );
}
