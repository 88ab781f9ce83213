namespace Confluent.Kafka;

// TLS and SASL properties.
public partial class ClientConfig
{
    /// <summary><c>sasl.mechanism</c>: SASL mechanism: GSSAPI, PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER. Default: GSSAPI.</summary>
    public SaslMechanism? SaslMechanism
    {
        get => (SaslMechanism?)GetEnum(typeof(SaslMechanism), "sasl.mechanism");
        set => SetObject("sasl.mechanism", value);
    }

    /// <summary><c>security.protocol</c>: Protocol used to communicate with brokers. Default: plaintext.</summary>
    public SecurityProtocol? SecurityProtocol
    {
        get => (SecurityProtocol?)GetEnum(typeof(SecurityProtocol), "security.protocol");
        set => SetObject("security.protocol", value);
    }

    /// <summary><c>ssl.cipher.suites</c>: Cipher suites that may be used, by their TLS names.</summary>
    public string SslCipherSuites
    {
        get => Get("ssl.cipher.suites");
        set => SetObject("ssl.cipher.suites", value);
    }

    /// <summary><c>ssl.curves.list</c>: Elliptic curves for the TLS handshake. The platform selects them. Non-default values are rejected.</summary>
    public string SslCurvesList
    {
        get => Get("ssl.curves.list");
        set => SetObject("ssl.curves.list", value);
    }

    /// <summary><c>ssl.sigalgs.list</c>: Signature algorithms for the TLS handshake. The platform selects them. Non-default values are rejected.</summary>
    public string SslSigalgsList
    {
        get => Get("ssl.sigalgs.list");
        set => SetObject("ssl.sigalgs.list", value);
    }

    /// <summary><c>ssl.key.location</c>: File with the client's private key (PEM).</summary>
    public string SslKeyLocation
    {
        get => Get("ssl.key.location");
        set => SetObject("ssl.key.location", value);
    }

    /// <summary><c>ssl.key.password</c>: Password of the private key.</summary>
    public string SslKeyPassword
    {
        get => Get("ssl.key.password");
        set => SetObject("ssl.key.password", value);
    }

    /// <summary><c>ssl.key.pem</c>: The client's private key as a PEM string.</summary>
    public string SslKeyPem
    {
        get => Get("ssl.key.pem");
        set => SetObject("ssl.key.pem", value);
    }

    /// <summary><c>ssl.certificate.location</c>: File with the client's certificate chain (PEM).</summary>
    public string SslCertificateLocation
    {
        get => Get("ssl.certificate.location");
        set => SetObject("ssl.certificate.location", value);
    }

    /// <summary><c>ssl.certificate.pem</c>: The client's certificate as a PEM string.</summary>
    public string SslCertificatePem
    {
        get => Get("ssl.certificate.pem");
        set => SetObject("ssl.certificate.pem", value);
    }

    /// <summary><c>ssl.ca.location</c>: File or directory with trusted CA certificates (PEM). If unset or "probe", the system trust store is used.</summary>
    public string SslCaLocation
    {
        get => Get("ssl.ca.location");
        set => SetObject("ssl.ca.location", value);
    }

    /// <summary>
    /// <c>https.ca.location</c>: CA certificates for token endpoints. The system trust store is always used. Non-default values are rejected.
    /// </summary>
    public string HttpsCaLocation
    {
        get => Get("https.ca.location");
        set => SetObject("https.ca.location", value);
    }

    /// <summary><c>https.ca.pem</c>: CA certificates for token endpoints. The system trust store is always used. Non-default values are rejected.</summary>
    public string HttpsCaPem
    {
        get => Get("https.ca.pem");
        set => SetObject("https.ca.pem", value);
    }

    /// <summary><c>ssl.ca.pem</c>: Trusted CA certificates as a PEM string.</summary>
    public string SslCaPem
    {
        get => Get("ssl.ca.pem");
        set => SetObject("ssl.ca.pem", value);
    }

    /// <summary>
    /// <c>ssl.ca.certificate.stores</c>: Windows certificate stores to load CA certificates from. The system root store is used. This property is ignored.
    /// </summary>
    public string SslCaCertificateStores
    {
        get => Get("ssl.ca.certificate.stores");
        set => SetObject("ssl.ca.certificate.stores", value);
    }

    /// <summary><c>ssl.crl.location</c>: Certificate revocation list file. Revocation is not checked. Non-default values are rejected.</summary>
    public string SslCrlLocation
    {
        get => Get("ssl.crl.location");
        set => SetObject("ssl.crl.location", value);
    }

    /// <summary><c>ssl.keystore.location</c>: File with the client's key and certificate (PKCS#12).</summary>
    public string SslKeystoreLocation
    {
        get => Get("ssl.keystore.location");
        set => SetObject("ssl.keystore.location", value);
    }

    /// <summary><c>ssl.keystore.password</c>: Password of the PKCS#12 key store.</summary>
    public string SslKeystorePassword
    {
        get => Get("ssl.keystore.password");
        set => SetObject("ssl.keystore.password", value);
    }

    /// <summary><c>ssl.providers</c>: OpenSSL providers. The client uses the platform's TLS implementation. Non-default values are rejected.</summary>
    public string SslProviders
    {
        get => Get("ssl.providers");
        set => SetObject("ssl.providers", value);
    }

    /// <summary><c>ssl.engine.location</c>: OpenSSL engine path. The client uses the platform's TLS implementation. Non-default values are rejected.</summary>
    public string SslEngineLocation
    {
        get => Get("ssl.engine.location");
        set => SetObject("ssl.engine.location", value);
    }

    /// <summary><c>ssl.engine.id</c>: OpenSSL engine id. The client uses the platform's TLS implementation. This property is ignored.</summary>
    public string SslEngineId
    {
        get => Get("ssl.engine.id");
        set => SetObject("ssl.engine.id", value);
    }

    /// <summary>
    /// <c>enable.ssl.certificate.verification</c>: Broker certificate verification is always enabled. Use ssl.ca.location to trust a certificate. Non-default
    /// values are rejected.
    /// </summary>
    public bool? EnableSslCertificateVerification
    {
        get => GetBool("enable.ssl.certificate.verification");
        set => SetObject("enable.ssl.certificate.verification", value);
    }

    /// <summary><c>ssl.endpoint.identification.algorithm</c>: Whether to verify that the broker's certificate matches its host name. Default: https.</summary>
    public SslEndpointIdentificationAlgorithm? SslEndpointIdentificationAlgorithm
    {
        get => (SslEndpointIdentificationAlgorithm?)GetEnum(typeof(SslEndpointIdentificationAlgorithm), "ssl.endpoint.identification.algorithm");
        set => SetObject("ssl.endpoint.identification.algorithm", value);
    }

    /// <summary><c>sasl.kerberos.service.name</c>: Kerberos service name of the brokers. Default: kafka.</summary>
    public string SaslKerberosServiceName
    {
        get => Get("sasl.kerberos.service.name");
        set => SetObject("sasl.kerberos.service.name", value);
    }

    /// <summary><c>sasl.kerberos.principal</c>: The client's Kerberos principal. Default: kafkaclient.</summary>
    public string SaslKerberosPrincipal
    {
        get => Get("sasl.kerberos.principal");
        set => SetObject("sasl.kerberos.principal", value);
    }

    /// <summary>
    /// <c>sasl.kerberos.kinit.cmd</c>: Command that acquires a Kerberos ticket. The client uses the keytab or the ticket cache directly. This property is
    /// ignored.
    /// </summary>
    public string SaslKerberosKinitCmd
    {
        get => Get("sasl.kerberos.kinit.cmd");
        set => SetObject("sasl.kerberos.kinit.cmd", value);
    }

    /// <summary><c>sasl.kerberos.keytab</c>: Path to the Kerberos keytab.</summary>
    public string SaslKerberosKeytab
    {
        get => Get("sasl.kerberos.keytab");
        set => SetObject("sasl.kerberos.keytab", value);
    }

    /// <summary><c>sasl.kerberos.min.time.before.relogin</c>: Minimum time between runs of sasl.kerberos.kinit.cmd. This property is ignored.</summary>
    public int? SaslKerberosMinTimeBeforeRelogin
    {
        get => GetInt("sasl.kerberos.min.time.before.relogin");
        set => SetObject("sasl.kerberos.min.time.before.relogin", value);
    }

    /// <summary><c>sasl.username</c>: User for PLAIN and SCRAM.</summary>
    public string SaslUsername
    {
        get => Get("sasl.username");
        set => SetObject("sasl.username", value);
    }

    /// <summary><c>sasl.password</c>: Password for PLAIN and SCRAM.</summary>
    public string SaslPassword
    {
        get => Get("sasl.password");
        set => SetObject("sasl.password", value);
    }

    /// <summary>
    /// <c>sasl.oauthbearer.config</c>: Claims of an unsigned token, such as "principal=admin scope=a,b". Requires enable.sasl.oauthbearer.unsecure.jwt.
    /// </summary>
    public string SaslOauthbearerConfig
    {
        get => Get("sasl.oauthbearer.config");
        set => SetObject("sasl.oauthbearer.config", value);
    }

    /// <summary><c>enable.sasl.oauthbearer.unsecure.jwt</c>: Whether to authenticate with an unsigned token. For testing only. Default: false.</summary>
    public bool? EnableSaslOauthbearerUnsecureJwt
    {
        get => GetBool("enable.sasl.oauthbearer.unsecure.jwt");
        set => SetObject("enable.sasl.oauthbearer.unsecure.jwt", value);
    }

    /// <summary><c>sasl.oauthbearer.method</c>: Where tokens come from: the refresh handler, or an endpoint (oidc). Default: default.</summary>
    public SaslOauthbearerMethod? SaslOauthbearerMethod
    {
        get => (SaslOauthbearerMethod?)GetEnum(typeof(SaslOauthbearerMethod), "sasl.oauthbearer.method");
        set => SetObject("sasl.oauthbearer.method", value);
    }

    /// <summary><c>sasl.oauthbearer.client.id</c>: The client's id at the token endpoint.</summary>
    public string SaslOauthbearerClientId
    {
        get => Get("sasl.oauthbearer.client.id");
        set => SetObject("sasl.oauthbearer.client.id", value);
    }

    /// <summary><c>sasl.oauthbearer.client.secret</c>: The client's secret at the token endpoint.</summary>
    public string SaslOauthbearerClientSecret
    {
        get => Get("sasl.oauthbearer.client.secret");
        set => SetObject("sasl.oauthbearer.client.secret", value);
    }

    /// <summary><c>sasl.oauthbearer.scope</c>: Scope to request from the token endpoint.</summary>
    public string SaslOauthbearerScope
    {
        get => Get("sasl.oauthbearer.scope");
        set => SetObject("sasl.oauthbearer.scope", value);
    }

    /// <summary><c>sasl.oauthbearer.extensions</c>: SASL extensions to send with the token, such as "a=b,c=d".</summary>
    public string SaslOauthbearerExtensions
    {
        get => Get("sasl.oauthbearer.extensions");
        set => SetObject("sasl.oauthbearer.extensions", value);
    }

    /// <summary><c>sasl.oauthbearer.token.endpoint.url</c>: Address of the token endpoint.</summary>
    public string SaslOauthbearerTokenEndpointUrl
    {
        get => Get("sasl.oauthbearer.token.endpoint.url");
        set => SetObject("sasl.oauthbearer.token.endpoint.url", value);
    }

    /// <summary><c>sasl.oauthbearer.sub.claim.name</c>: Name of the subject claim. Only the broker parses the token. This property is ignored.</summary>
    public string SaslOauthbearerSubClaimName
    {
        get => Get("sasl.oauthbearer.sub.claim.name");
        set => SetObject("sasl.oauthbearer.sub.claim.name", value);
    }

    /// <summary><c>sasl.oauthbearer.grant.type</c>: OAuth grant type. Only client credentials are supported. Non-default values are rejected.</summary>
    public SaslOauthbearerGrantType? SaslOauthbearerGrantType
    {
        get => (SaslOauthbearerGrantType?)GetEnum(typeof(SaslOauthbearerGrantType), "sasl.oauthbearer.grant.type");
        set => SetObject("sasl.oauthbearer.grant.type", value);
    }

    /// <summary><c>sasl.oauthbearer.assertion.algorithm</c>: For the grant type jwt-bearer, which is not supported. This property is ignored.</summary>
    public SaslOauthbearerAssertionAlgorithm? SaslOauthbearerAssertionAlgorithm
    {
        get => (SaslOauthbearerAssertionAlgorithm?)GetEnum(typeof(SaslOauthbearerAssertionAlgorithm), "sasl.oauthbearer.assertion.algorithm");
        set => SetObject("sasl.oauthbearer.assertion.algorithm", value);
    }

    /// <summary>
    /// <c>sasl.oauthbearer.assertion.private.key.file</c>: For the grant type jwt-bearer, which is not supported. Non-default values are rejected.
    /// </summary>
    public string SaslOauthbearerAssertionPrivateKeyFile
    {
        get => Get("sasl.oauthbearer.assertion.private.key.file");
        set => SetObject("sasl.oauthbearer.assertion.private.key.file", value);
    }

    /// <summary>
    /// <c>sasl.oauthbearer.assertion.private.key.passphrase</c>: For the grant type jwt-bearer, which is not supported. Non-default values are rejected.
    /// </summary>
    public string SaslOauthbearerAssertionPrivateKeyPassphrase
    {
        get => Get("sasl.oauthbearer.assertion.private.key.passphrase");
        set => SetObject("sasl.oauthbearer.assertion.private.key.passphrase", value);
    }

    /// <summary>
    /// <c>sasl.oauthbearer.assertion.private.key.pem</c>: For the grant type jwt-bearer, which is not supported. Non-default values are rejected.
    /// </summary>
    public string SaslOauthbearerAssertionPrivateKeyPem
    {
        get => Get("sasl.oauthbearer.assertion.private.key.pem");
        set => SetObject("sasl.oauthbearer.assertion.private.key.pem", value);
    }

    /// <summary><c>sasl.oauthbearer.assertion.file</c>: For the grant type jwt-bearer, which is not supported. Non-default values are rejected.</summary>
    public string SaslOauthbearerAssertionFile
    {
        get => Get("sasl.oauthbearer.assertion.file");
        set => SetObject("sasl.oauthbearer.assertion.file", value);
    }

    /// <summary><c>sasl.oauthbearer.assertion.claim.aud</c>: For the grant type jwt-bearer, which is not supported. Non-default values are rejected.</summary>
    public string SaslOauthbearerAssertionClaimAud
    {
        get => Get("sasl.oauthbearer.assertion.claim.aud");
        set => SetObject("sasl.oauthbearer.assertion.claim.aud", value);
    }

    /// <summary><c>sasl.oauthbearer.assertion.claim.exp.seconds</c>: For the grant type jwt-bearer, which is not supported. This property is ignored.</summary>
    public int? SaslOauthbearerAssertionClaimExpSeconds
    {
        get => GetInt("sasl.oauthbearer.assertion.claim.exp.seconds");
        set => SetObject("sasl.oauthbearer.assertion.claim.exp.seconds", value);
    }

    /// <summary><c>sasl.oauthbearer.assertion.claim.iss</c>: For the grant type jwt-bearer, which is not supported. Non-default values are rejected.</summary>
    public string SaslOauthbearerAssertionClaimIss
    {
        get => Get("sasl.oauthbearer.assertion.claim.iss");
        set => SetObject("sasl.oauthbearer.assertion.claim.iss", value);
    }

    /// <summary><c>sasl.oauthbearer.assertion.claim.jti.include</c>: For the grant type jwt-bearer, which is not supported. This property is ignored.</summary>
    public bool? SaslOauthbearerAssertionClaimJtiInclude
    {
        get => GetBool("sasl.oauthbearer.assertion.claim.jti.include");
        set => SetObject("sasl.oauthbearer.assertion.claim.jti.include", value);
    }

    /// <summary><c>sasl.oauthbearer.assertion.claim.nbf.seconds</c>: For the grant type jwt-bearer, which is not supported. This property is ignored.</summary>
    public int? SaslOauthbearerAssertionClaimNbfSeconds
    {
        get => GetInt("sasl.oauthbearer.assertion.claim.nbf.seconds");
        set => SetObject("sasl.oauthbearer.assertion.claim.nbf.seconds", value);
    }

    /// <summary><c>sasl.oauthbearer.assertion.claim.sub</c>: For the grant type jwt-bearer, which is not supported. Non-default values are rejected.</summary>
    public string SaslOauthbearerAssertionClaimSub
    {
        get => Get("sasl.oauthbearer.assertion.claim.sub");
        set => SetObject("sasl.oauthbearer.assertion.claim.sub", value);
    }

    /// <summary>
    /// <c>sasl.oauthbearer.assertion.jwt.template.file</c>: For the grant type jwt-bearer, which is not supported. Non-default values are rejected.
    /// </summary>
    public string SaslOauthbearerAssertionJwtTemplateFile
    {
        get => Get("sasl.oauthbearer.assertion.jwt.template.file");
        set => SetObject("sasl.oauthbearer.assertion.jwt.template.file", value);
    }

    /// <summary>
    /// <c>sasl.oauthbearer.metadata.authentication.type</c>: Cloud metadata service that issues tokens. Fetch such tokens in the refresh handler instead.
    /// Non-default values are rejected.
    /// </summary>
    public SaslOauthbearerMetadataAuthenticationType? SaslOauthbearerMetadataAuthenticationType
    {
        get =>
            (SaslOauthbearerMetadataAuthenticationType?)GetEnum(
                typeof(SaslOauthbearerMetadataAuthenticationType),
                "sasl.oauthbearer.metadata.authentication.type"
            );
        set => SetObject("sasl.oauthbearer.metadata.authentication.type", value);
    }
}
