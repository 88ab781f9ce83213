using System.Net.Security;
using System.Security.Authentication;
using Barnabas.Connect.Errors;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging.Abstractions;
using MySqlConnector;
using TlsContext = Barnabas.Transport.Tls.TlsContext;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The TLS parameters of a MySQL URL. Certificates are validated by <see cref="TlsContext"/>, which reads Java's key stores.</summary>
internal sealed class MySqlTls
{
    private readonly Dictionary<string, string?> _settings = [];
    private readonly string _versions;

    /// <exception cref="FormatException">A parameter is invalid or unsupported.</exception>
    public MySqlTls(MySqlOptions options, bool isMariaDb)
    {
        Mode = ReadMode(options, isMariaDb);
        _versions = options.Take("tlsVersions", "enabledTLSProtocols", "enabledSslProtocolSuites") is { } versions ? ReadVersions(versions) : "";
        ReadStore(options, "ssl.truststore", "trustCertificateKeyStore", "trustStore");
        ReadStore(options, "ssl.keystore", "clientCertificateKeyStore", "keyStore");
        _settings["ssl.key.password"] = options.Take("keyPassword");
        if (options.Take("serverSslCert") is { } certificate)
        {
            var isInline = certificate.StartsWith("-----BEGIN", StringComparison.Ordinal);
            (_settings["ssl.truststore.type"], _settings["ssl.truststore.password"]) = ("PEM", null);
            (_settings["ssl.truststore.certificates"], _settings["ssl.truststore.location"]) = isInline ? (certificate, null) : ((string?)null, certificate);
        }

        var hasTrustStore = (_settings["ssl.truststore.location"] ?? _settings.GetValueOrDefault("ssl.truststore.certificates")) is not null;
        if (hasTrustStore && !Verifies)
            options.Remarks.Add("The trust store has no effect, because sslMode is neither VERIFY_CA nor VERIFY_IDENTITY.");
        if (Mode != MySqlSslMode.VerifyFull)
            _settings["ssl.endpoint.identification.algorithm"] = "";
        if (Verifies && CertificateValidator.ChecksRevocation())
        {
            throw new FormatException(
                "the JDBC connector cannot check the revocation status of the server's certificate; "
                    + "run it on a worker without -Dcom.sun.net.ssl.checkRevocation=true"
            );
        }
    }

    public MySqlSslMode Mode { get; }

    private bool Verifies => Mode is MySqlSslMode.VerifyCA or MySqlSslMode.VerifyFull;

    /// <summary>Creates an unopened connection with these TLS settings. Reads the stores each time, so renewed certificates take effect.</summary>
    /// <exception cref="ConnectException">A store cannot be read.</exception>
    public MySqlConnection CreateConnection(MySqlConnectionStringBuilder builder)
    {
        // The driver calls a custom validator only in Required mode.
        builder.SslMode = Verifies ? MySqlSslMode.Required : Mode;
        builder.TlsVersion = _versions;
        if (Mode == MySqlSslMode.None || (!Verifies && _settings["ssl.keystore.location"] is null))
            return new MySqlConnection(builder.ConnectionString);
        var options = ReadStores().ClientOptions(builder.Server);
        var connection = new MySqlConnection(builder.ConnectionString);
        if (Verifies)
            connection.RemoteCertificateValidationCallback = options.RemoteCertificateValidationCallback;
        if (options.ClientCertificateContext is { } client)
        {
            connection.ProvideClientCertificatesCallback = certificates =>
            {
                certificates.Add(client.TargetCertificate);
                return ValueTask.CompletedTask;
            };
        }

        return connection;
    }

    /// <summary>Returns the TLS options for a connection that does not use the driver.</summary>
    /// <exception cref="ConnectException">A store cannot be read.</exception>
    public SslClientAuthenticationOptions ClientOptions(string host)
    {
        var options = ReadStores().ClientOptions(host);
#pragma warning disable CA5359, CA5398 // The user has chosen the mode and the versions.
        if (!Verifies)
            options.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        if (_versions is "TLSv1.2" or "TLSv1.3")
            options.EnabledSslProtocols = _versions == "TLSv1.2" ? SslProtocols.Tls12 : SslProtocols.Tls13;
#pragma warning restore CA5359, CA5398
        return options;
    }

    /// <summary>Adds the cause to the driver's generic message for a failed handshake. Returns null for other errors.</summary>
    public static IOException? ExplainHandshakeFailure(Exception error) =>
        (error as AuthenticationException ?? error.InnerException as AuthenticationException) is { } cause
            ? new IOException($"The TLS handshake failed: {cause.GetBaseException().Message}", error)
            : null;

    private static MySqlSslMode ReadMode(MySqlOptions options, bool isMariaDb)
    {
        var (use, require, verify) = (options.TakeFlag("useSSL"), options.TakeFlag("requireSSL"), options.TakeFlag("verifyServerCertificate"));
        var (trustsAny, skipsHostName) = (options.TakeFlag("trustServerCertificate"), options.TakeFlag("disableSslHostnameVerification"));
        return options.Take("sslMode")?.Replace('-', '_').ToUpperInvariant() switch
        {
            "DISABLED" or "DISABLE" or "FALSE" => MySqlSslMode.None,
            "PREFERRED" => MySqlSslMode.Preferred,
            "REQUIRED" or "TRUST" => MySqlSslMode.Required,
            "VERIFY_CA" => MySqlSslMode.VerifyCA,
            "VERIFY_IDENTITY" or "VERIFY_FULL" or "TRUE" => MySqlSslMode.VerifyFull,
            not null => throw new FormatException("sslMode must be DISABLED, PREFERRED, REQUIRED, VERIFY_CA, VERIFY_IDENTITY, disable, trust or verify-full"),
            _ when use == false && require == true => throw new FormatException("useSSL=false contradicts requireSSL=true; set sslMode instead"),
            _ when use == false => MySqlSslMode.None,
            _ when isMariaDb && use == true && trustsAny != true => skipsHostName == true ? MySqlSslMode.VerifyCA : MySqlSslMode.VerifyFull,
            _ when verify == true => MySqlSslMode.VerifyCA,
            _ => use == true || require == true ? MySqlSslMode.Required : MySqlSslMode.Preferred,
        };
    }

    private static string ReadVersions(string text)
    {
        var versions = text.Split(',', StringSplitOptions.TrimEntries).Where(version => version is "TLSv1.2" or "TLSv1.3").ToList();
        return versions.Count > 0 ? string.Join(',', versions) : throw new FormatException("the TLS versions must include TLSv1.2 or TLSv1.3");
    }

    private void ReadStore(MySqlOptions options, string prefix, string mySqlName, string mariaDbName)
    {
        var location = options.Take(mySqlName + "Url", mariaDbName);
        if (location is not null && location.StartsWith("file:", StringComparison.OrdinalIgnoreCase))
            location = location[(location.AsSpan("file:".Length).StartsWith("//") ? "file://" : "file:").Length..];
        else if (location is not null && location.Contains("://", StringComparison.Ordinal))
            throw new FormatException($"{mySqlName}Url must be a local file");
        _settings[prefix + ".location"] = location;
        _settings[prefix + ".password"] = options.Take(mySqlName + "Password", mariaDbName + "Password");
        _settings[prefix + ".type"] = options.Take(mySqlName + "Type", mariaDbName + "Type");
    }

    private TlsContext ReadStores()
    {
        try
        {
            return new TlsContext(new TlsSettings(_settings.GetValueOrDefault), TimeProvider.System, NullLogger.Instance);
        }
        catch (TlsException error)
        {
            throw new ConnectException($"Failed to read a TLS store of connection.url: {error.Message}", error);
        }
    }
}
