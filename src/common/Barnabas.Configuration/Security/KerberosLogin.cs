namespace Barnabas.Configuration.Security;

/// <summary>The settings of a Krb5LoginModule entry. Immutable.</summary>
/// <param name="ServiceName">The brokers' Kerberos service name, such as <c>kafka</c>.</param>
/// <param name="Principal">The principal, or null to use the ticket cache's principal.</param>
/// <param name="UsesKeyTab">Whether to use a keytab.</param>
/// <param name="KeyTab">The keytab path, or null for the system default.</param>
/// <param name="UsesTicketCache">Whether to use a ticket cache populated by kinit.</param>
/// <param name="TicketCache">The ticket cache, or null for the user's default.</param>
public sealed record KerberosLogin(string ServiceName, string? Principal, bool UsesKeyTab, string? KeyTab, bool UsesTicketCache, string? TicketCache)
{
    private const string FilePrefix = "FILE:";

    /// <summary>Reads an entry.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="serviceName">sasl.kerberos.service.name, or null.</param>
    /// <exception cref="ConfigException">The service name is missing, or the two settings conflict.</exception>
    public static KerberosLogin Of(JaasEntry entry, string? serviceName)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var own = entry["serviceName"];
        if (own is not null && serviceName is not null && own != serviceName)
            throw new ConfigException(
                $"Conflicting serviceName values found in JAAS and Kafka configs value in JAAS file {own}, value in Kafka config {serviceName}"
            );
        return new(
            own ?? serviceName ?? throw new ConfigException("No serviceName defined in either JAAS or Kafka config"),
            entry["principal"],
            Is(entry, "useKeyTab"),
            PathOf(entry["keyTab"]),
            Is(entry, "useTicketCache"),
            PathOf(entry["ticketCache"])
        );
    }

    private static bool Is(JaasEntry entry, string option) => string.Equals(entry[option], "true", StringComparison.OrdinalIgnoreCase);

    private static string? PathOf(string? path) =>
        path is null ? null
        : path.StartsWith(FilePrefix, StringComparison.OrdinalIgnoreCase) ? path[FilePrefix.Length..]
        : path;
}
