namespace Barnabas.Client.Networking;

/// <summary>The defaults of <c>connections.max.idle.ms</c>.</summary>
internal static class IdleLimits
{
    public static readonly TimeSpan Default = TimeSpan.FromMinutes(9);
    public static readonly TimeSpan AdminDefault = TimeSpan.FromMinutes(5);

    /// <summary>librdkafka's default for Azure, whose load balancers silently drop a connection after 240 idle seconds.</summary>
    public static readonly TimeSpan Azure = TimeSpan.FromSeconds(230);

    public static bool IsAzure(IEnumerable<string> bootstrapServers) =>
        bootstrapServers.Any(static address =>
            address.Contains("azure", StringComparison.OrdinalIgnoreCase) || address.Contains(".servicebus.", StringComparison.OrdinalIgnoreCase)
        );

    /// <summary>Returns a client's idle limit, or null if it has none.</summary>
    public static TimeSpan? Of(ClientOptions options) =>
        options.ConnectionsMaxIdle switch
        {
            { Ticks: <= 0 } => null,
            var limit when (limit == Default || limit == AdminDefault) && IsAzure(options.BootstrapServers ?? []) => Azure,
            var limit => limit,
        };
}
