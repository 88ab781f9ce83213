using Barnabas.Protocol;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Tls;

namespace Barnabas.Tests.Support;

/// <summary>How a gateway treats a request that it does not support.</summary>
public enum Rejection
{
    Close,
    Reset,
    Ignore,
}

/// <summary>The behavior of a <see cref="Gateway"/>. By default it forwards everything.</summary>
internal sealed record GatewayOptions
{
    /// <summary>The API versions that users of Azure Event Hubs have reported, about those of Kafka 1.0.</summary>
    public static IReadOnlyDictionary<ApiKey, short> EventHubsVersions { get; } =
        new Dictionary<ApiKey, short>
        {
            [ApiKey.Produce] = 5,
            [ApiKey.Fetch] = 6,
            [ApiKey.ListOffsets] = 2,
            [ApiKey.Metadata] = 5,
            [ApiKey.OffsetCommit] = 3,
            [ApiKey.OffsetFetch] = 3,
            [ApiKey.FindCoordinator] = 1,
            [ApiKey.JoinGroup] = 2,
            [ApiKey.Heartbeat] = 1,
            [ApiKey.LeaveGroup] = 1,
            [ApiKey.SyncGroup] = 1,
            [ApiKey.SaslHandshake] = 1,
            [ApiKey.ApiVersions] = 3,
            [ApiKey.CreateTopics] = 2,
            [ApiKey.InitProducerId] = 1,
            [ApiKey.SaslAuthenticate] = 1,
        };

    /// <summary>The advertised APIs and their highest versions; null for the broker's.</summary>
    public IReadOnlyDictionary<ApiKey, short>? Versions { get; init; }

    /// <summary>ApiVersions requests above this version are rejected without a response.</summary>
    public short HighestApiVersions { get; init; } = short.MaxValue;

    public Rejection Rejection { get; init; } = Rejection.Reset;

    public bool RespondsToAcksZero { get; init; }

    /// <summary>A connection that was idle for this long stays open, but its requests are dropped.</summary>
    public TimeSpan IdleLimit { get; init; } = TimeSpan.MaxValue;

    public TlsContext? Tls { get; init; }

    /// <summary>The only SASL mechanism, which every connection must use; null for anonymous connections.</summary>
    public (string Mechanism, Func<ISaslServer> NewServer)? Login { get; init; }
}
