namespace Confluent.Kafka;

/// <summary><c>security.protocol</c>: the protocol used to communicate with brokers.</summary>
public enum SecurityProtocol
{
    /// <summary>No encryption or authentication.</summary>
    Plaintext = 0,

    /// <summary>TLS, with optional client certificate authentication.</summary>
    Ssl = 1,

    /// <summary>SASL authentication without encryption.</summary>
    SaslPlaintext = 2,

    /// <summary>SASL authentication over TLS.</summary>
    SaslSsl = 3,
}

/// <summary><c>sasl.mechanism</c>: how the client logs in.</summary>
public enum SaslMechanism
{
    /// <summary>Kerberos.</summary>
    Gssapi = 0,

    /// <summary>PLAIN: a username and a cleartext password.</summary>
    Plain = 1,

    /// <summary>SCRAM-SHA-256: challenge-response authentication that does not transmit the password.</summary>
    ScramSha256 = 2,

    /// <summary>SCRAM-SHA-512: challenge-response authentication that does not transmit the password.</summary>
    ScramSha512 = 3,

    /// <summary>An OAuth bearer token.</summary>
    OAuthBearer = 4,
}

/// <summary><c>sasl.oauthbearer.method</c>: where tokens come from.</summary>
public enum SaslOauthbearerMethod
{
    /// <summary>From the refresh handler.</summary>
    Default = 0,

    /// <summary>From a token endpoint.</summary>
    Oidc = 1,
}

/// <summary><c>sasl.oauthbearer.grant.type</c>: the OAuth grant type.</summary>
public enum SaslOauthbearerGrantType
{
    /// <summary>The client credentials grant.</summary>
    ClientCredentials = 0,

    /// <summary>The JWT bearer grant. Not supported.</summary>
    JwtBearer = 1,
}

/// <summary><c>sasl.oauthbearer.assertion.algorithm</c>: how the client signs its token.</summary>
public enum SaslOauthbearerAssertionAlgorithm
{
    /// <summary>RSA with SHA-256.</summary>
    RS256 = 0,

    /// <summary>ECDSA with SHA-256.</summary>
    ES256 = 1,
}

/// <summary><c>sasl.oauthbearer.metadata.authentication.type</c>: the cloud metadata service that issues tokens.</summary>
public enum SaslOauthbearerMetadataAuthenticationType
{
    /// <summary>None.</summary>
    None = 0,

    /// <summary>Azure; not supported here.</summary>
    AzureIMDS = 1,

    /// <summary>AWS; not supported here.</summary>
    AwsIam = 2,
}

/// <summary><c>ssl.endpoint.identification.algorithm</c>: whether a broker's certificate must match its host name.</summary>
public enum SslEndpointIdentificationAlgorithm
{
    /// <summary>Disables host name verification.</summary>
    None = 0,

    /// <summary>Enables host name verification.</summary>
    Https = 1,
}

/// <summary><c>broker.address.family</c>: the allowed IP address families.</summary>
public enum BrokerAddressFamily
{
    /// <summary>IPv4 and IPv6.</summary>
    Any = 0,

    /// <summary>IPv4.</summary>
    V4 = 1,

    /// <summary>IPv6.</summary>
    V6 = 2,
}

/// <summary><c>client.dns.lookup</c>: how names of brokers are resolved.</summary>
public enum ClientDnsLookup
{
    /// <summary>All addresses of a name are tried.</summary>
    UseAllDnsIps = 0,

    /// <summary>Bootstrap servers are first resolved to their canonical names.</summary>
    ResolveCanonicalBootstrapServersOnly = 1,
}

/// <summary><c>metadata.recovery.strategy</c>: what to do when no known broker is reachable.</summary>
public enum MetadataRecoveryStrategy
{
    /// <summary>Keep retrying the known brokers.</summary>
    None = 0,

    /// <summary>Reconnect to the bootstrap servers.</summary>
    Rebootstrap = 1,
}
