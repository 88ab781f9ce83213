namespace Barnabas.Transport.Sasl.Gssapi;

/// <summary>A client's Kerberos credentials: a ticket cache, a keytab, or a cache with a keytab as fallback. Thread-safe.</summary>
public sealed class GssapiLogin
{
    private static long _count;
    private readonly string _cache = $"barnabas-{Interlocked.Increment(ref _count)}";
    private readonly string? _principal;
    private readonly string? _keyTab;
    private readonly string? _ticketCache;
    private readonly bool _usesKeyTab;
    private readonly bool _usesTicketCache;

    /// <summary>Creates a login; nothing is fetched yet.</summary>
    /// <param name="principal">The client principal, or null for the ticket cache's default principal.</param>
    /// <param name="usesKeyTab">Whether to use a keytab, which requires a principal.</param>
    /// <param name="keyTab">The keytab file, or null for the default keytab.</param>
    /// <param name="usesTicketCache">Whether to use a ticket cache. It takes precedence over the keytab.</param>
    /// <param name="ticketCache">The cache, or null for the user's own.</param>
    /// <exception cref="ArgumentException">No usable source of credentials is configured.</exception>
    public GssapiLogin(string? principal, bool usesKeyTab, string? keyTab, bool usesTicketCache, string? ticketCache)
    {
        if (!usesKeyTab && !usesTicketCache)
            throw new ArgumentException(
                "Could not login: the client is being asked for a password, but neither useKeyTab nor useTicketCache is set",
                nameof(usesKeyTab)
            );
        if (usesKeyTab && principal is null && !usesTicketCache)
            throw new ArgumentException("useKeyTab needs a principal", nameof(principal));
        (_principal, _usesKeyTab, _keyTab, _usesTicketCache, _ticketCache) = (
            principal,
            usesKeyTab && principal is not null,
            keyTab,
            usesTicketCache,
            ticketCache
        );
    }

    internal GssCredentials Acquire()
    {
        if (!_usesTicketCache)
            return GssCredentials.FromKeys(_principal!, _keyTab, _cache);
        try
        {
            return GssCredentials.FromTicketCache(_principal, _ticketCache);
        }
        catch (SaslException) when (_usesKeyTab)
        {
            return GssCredentials.FromKeys(_principal!, _keyTab, _cache);
        }
    }
}
