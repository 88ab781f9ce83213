#nullable enable
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Client.Networking;
using Barnabas.Configuration.Security;

namespace Confluent.Kafka;

// Maps librdkafka's TLS and SASL properties to Kafka's.
internal sealed partial class ClientSettings
{
    private static readonly Dictionary<string, string> NoProperties = [];

    private Barnabas.Client.SecurityProtocol SecurityProtocol =>
        this["security.protocol"]!.ToLowerInvariant() switch
        {
            "ssl" => Barnabas.Client.SecurityProtocol.Ssl,
            "sasl_plaintext" => Barnabas.Client.SecurityProtocol.SaslPlaintext,
            "sasl_ssl" => Barnabas.Client.SecurityProtocol.SaslSsl,
            _ => Barnabas.Client.SecurityProtocol.Plaintext,
        };

    private bool HasLogin => SecurityProtocol is Barnabas.Client.SecurityProtocol.SaslPlaintext or Barnabas.Client.SecurityProtocol.SaslSsl;

    private string Mechanism => this["sasl.mechanisms"]!.ToUpperInvariant();

    /// <summary>
    /// Creates the authenticator for credentials that can change at run time: a username and password, or tokens from the application. Returns null if the
    /// underlying client handles authentication.
    /// </summary>
    /// <exception cref="ArgumentException">A user or password is missing.</exception>
    public Login? Login()
    {
        var isByToken = Mechanism == "OAUTHBEARER" && !this["sasl.oauthbearer.method"]!.Equals("oidc", StringComparison.OrdinalIgnoreCase);
        var isByPassword = Mechanism is "PLAIN" or "SCRAM-SHA-256" or "SCRAM-SHA-512";
        if (!HasLogin || !(isByToken || isByPassword))
            return null;
        if (isByPassword && (this["sasl.username"] is null || this["sasl.password"] is null))
            throw new InvalidOperationException("`sasl.username` and `sasl.password` must be set");
        return new Login(
            Mechanism,
            this["sasl.username"] ?? "",
            this["sasl.password"] ?? "",
            Is("enable.sasl.oauthbearer.unsecure.jwt") ? UnsignedClaims() : null
        );
    }

    private IReadOnlyDictionary<string, string> TlsProperties()
    {
        if (SecurityProtocol is not (Barnabas.Client.SecurityProtocol.Ssl or Barnabas.Client.SecurityProtocol.SaslSsl))
            return NoProperties;
        var properties = new Dictionary<string, string>
        {
            ["ssl.endpoint.identification.algorithm"] = this["ssl.endpoint.identification.algorithm"]!.Equals("none", StringComparison.OrdinalIgnoreCase)
                ? ""
                : "https",
        };
        if (this["ssl.cipher.suites"] is { } ciphers)
            properties["ssl.cipher.suites"] = ciphers.Replace(':', ',');
        if (Trusted() is { } trusted)
        {
            properties["ssl.truststore.type"] = "PEM";
            properties["ssl.truststore.certificates"] = trusted;
        }
        if (this["ssl.key.password"] is { } password)
            properties["ssl.key.password"] = password;
        if (this["ssl.keystore.location"] is { } store)
        {
            properties["ssl.keystore.type"] = "PKCS12";
            properties["ssl.keystore.location"] = store;
            properties["ssl.keystore.password"] = this["ssl.keystore.password"] ?? "";
        }
        else if (PemIdentity() is var (certificate, key))
        {
            properties["ssl.keystore.type"] = "PEM";
            properties["ssl.keystore.certificate.chain"] = certificate;
            properties["ssl.keystore.key"] = key;
        }
        return properties;
    }

    private (string Certificate, string Key)? PemIdentity()
    {
        var certificate = this["ssl.certificate.pem"] ?? Read("ssl.certificate.location");
        var key = this["ssl.key.pem"] ?? Read("ssl.key.location");
        if (key?.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal) == true)
            throw new InvalidOperationException(
                "The private key (`ssl.key.location` or `ssl.key.pem`) uses OpenSSL's traditional encryption, which is "
                    + "not supported. Convert it to encrypted PKCS#8: openssl pkcs8 -topk8 -in OLD.key -out NEW.key"
            );
        if (certificate is not null && key is not null)
            return (certificate, key);
        if (certificate is not null)
            RequireCertificate(certificate);
        if ((certificate ?? key) is not null)
            Warnings.Add("No client certificate is sent: it needs both `ssl.certificate.location` (or `.pem`) and `ssl.key.location` (or `.pem`)");
        return null;
    }

    private static void RequireCertificate(string pem)
    {
        try
        {
            X509Certificate2.CreateFromPem(pem).Dispose();
        }
        catch (CryptographicException error)
        {
            throw new InvalidOperationException($"`ssl.certificate.location` or `ssl.certificate.pem` is not a PEM certificate: {error.Message}", error);
        }
    }

    private string? Trusted()
    {
        if (this["ssl.ca.pem"] is { } pem)
            return pem;
        if (this["ssl.ca.location"] is not { } location || location == "probe")
            return null;
        return Directory.Exists(location)
            ? string.Join('\n', Directory.EnumerateFiles(location).Select(File.ReadAllText).Where(text => text.Contains("BEGIN CERTIFICATE")))
            : Read("ssl.ca.location");
    }

    private string? Read(string name)
    {
        if (this[name] is not { } path)
            return null;
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new InvalidOperationException($"{name}: {error.Message}", error);
        }
    }

    // Options for the mechanisms that the underlying client handles.
    private Barnabas.Client.Security.SaslOptions SaslOptions()
    {
        if (!HasLogin || Mechanism is not ("GSSAPI" or "OAUTHBEARER"))
            return Barnabas.Client.Security.SaslOptions.None;
        var properties = new Dictionary<string, string> { ["sasl.mechanism"] = Mechanism };
        var login = new Dictionary<string, string>();
        string module;
        if (Mechanism == "GSSAPI")
        {
            module = "com.sun.security.auth.module.Krb5LoginModule";
            properties["sasl.kerberos.service.name"] = this["sasl.kerberos.service.name"]!;
            if (this["sasl.kerberos.keytab"] is { } keys)
                (login["useKeyTab"], login["storeKey"], login["keyTab"], login["principal"]) = ("true", "true", keys, this["sasl.kerberos.principal"]!);
            else
                login["useTicketCache"] = "true";
        }
        else
        {
            module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
            foreach (var (name, value) in Pairs(this["sasl.oauthbearer.extensions"], ','))
                login["extension_" + name] = value;
            Copy("sasl.oauthbearer.token.endpoint.url", "sasl.oauthbearer.token.endpoint.url");
            Copy("sasl.oauthbearer.client.id", "sasl.oauthbearer.client.credentials.client.id");
            Copy("sasl.oauthbearer.client.secret", "sasl.oauthbearer.client.credentials.client.secret");
            Copy("sasl.oauthbearer.scope", "sasl.oauthbearer.scope");
        }
        properties["sasl.jaas.config"] = LoginModules.ToText(new JaasEntry(module, login));
        return new Barnabas.Client.Security.SaslOptions(properties);

        void Copy(string from, string to)
        {
            if (this[from] is { } value)
                properties[to] = value;
        }
    }

    // Converts "principal=admin scope=a,b lifeSeconds=60" to the options of the unsigned token generator.
    private Dictionary<string, string> UnsignedClaims()
    {
        var claims = new Dictionary<string, string>();
        var given = Pairs(this["sasl.oauthbearer.config"], ' ').ToDictionary(pair => pair.Name, pair => pair.Value);
        claims["unsecuredLoginStringClaim_" + given.GetValueOrDefault("principalClaimName", "sub")] = given.GetValueOrDefault("principal", "");
        if (given.TryGetValue("scope", out var scope))
            claims["unsecuredLoginListClaim_" + given.GetValueOrDefault("scopeClaimName", "scope")] = "," + scope;
        if (given.TryGetValue("lifeSeconds", out var seconds))
            claims["unsecuredLoginLifetimeSeconds"] = seconds;
        return claims;
    }

    private static IEnumerable<(string Name, string Value)> Pairs(string? text, char between) =>
        from pair in (text ?? "").Split(between, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        let at = pair.IndexOf('=', StringComparison.Ordinal)
        where at > 0
        select (pair[..at], pair[(at + 1)..]);
}
