using Barnabas.Broker.Cache;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Authorizer;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Security;

/// <summary>Loads the authorizer's settings and each listener's key stores and JAAS entries as a starting node does, without opening a port.</summary>
internal static class SecurityConfigCheck
{
    /// <exception cref="ConfigException">A node would not start with this configuration.</exception>
    public static void Verify(BrokerConfig config, TimeProvider time)
    {
        AuthorizerOptions.Read(config);
        foreach (var endpoint in config.Listeners)
            new ListenerSecurity(endpoint, config, new MetadataCache(), time, NullLogger.Instance).Stop();
    }
}
