using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Connect.Errors;
using Barnabas.Transport.Tls;
using Npgsql;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The URL's unresolved TLS parameters.</summary>
internal sealed record PostgreSqlTlsSettings
{
    public bool IsRequested { get; init; }

    public SslMode? Mode { get; init; }

    public string? Factory { get; init; }

    public string? RootCertificate { get; init; }

    public string? Certificate { get; init; }

    public string? Key { get; init; }

    public string? Password { get; init; }

    public bool ChecksRevocation { get; init; } = CertificateValidator.ChecksRevocation();
}

/// <summary>Handles certificates like PostgreSQL's JDBC driver. Accepts its key formats, and uses the system's trust store in place of Java's.</summary>
internal sealed class PostgreSqlTls
{
    private const string Classes = "org.postgresql.ssl.";

    private readonly PostgreSqlTlsSettings _settings;
    private readonly SslPolicyErrors? _tolerated;

    private PostgreSqlTls(PostgreSqlTlsSettings settings, SslPolicyErrors? tolerated)
    {
        _settings = settings;
        _tolerated = tolerated;
    }

    private static string Folder => Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".postgresql");

    /// <summary>Applies the settings that Npgsql has keywords for, and returns the rest.</summary>
    /// <exception cref="FormatException">A file is missing, or the factory class is unsupported.</exception>
    public static PostgreSqlTls? Apply(PostgreSqlTlsSettings settings, NpgsqlConnectionStringBuilder builder)
    {
        var mode = settings.Mode ?? (settings.IsRequested ? SslMode.VerifyFull : SslMode.Prefer);
        SslPolicyErrors? tolerated = null;
        switch (settings.Factory)
        {
            case null or Classes + "LibPQFactory" or Classes + "jdbc4.LibPQFactory":
                if (mode >= SslMode.VerifyCA)
                    builder.RootCertificate = Existing(
                        settings.RootCertificate ?? Path.Combine(Folder, "root.crt"),
                        "sslrootcert",
                        "the CA that signed the server's certificate"
                    );
                break;
            case Classes + "NonValidatingFactory":
                mode = mode >= SslMode.VerifyCA ? SslMode.Require : mode;
                break;
            case Classes + "DefaultJavaSSLFactory":
                tolerated = mode == SslMode.VerifyFull ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateNameMismatch;
                // Npgsql allows a custom validator only in modes in which it does not validate certificates itself.
                mode = mode >= SslMode.VerifyCA ? SslMode.Require : mode;
                break;
            default:
                throw new FormatException(
                    $"the parameter sslfactory is not supported: {settings.Factory} is a Java class; "
                        + $"the supported factories are LibPQFactory, DefaultJavaSSLFactory and NonValidatingFactory of org.postgresql.ssl"
                );
        }

        if (settings.ChecksRevocation && (mode >= SslMode.VerifyCA || tolerated is not null))
        {
            throw new FormatException(
                "the JDBC connector cannot check the revocation status of the server's certificate; "
                    + "run it on a worker without -Dcom.sun.net.ssl.checkRevocation=true"
            );
        }

        builder.SslMode = mode;
        if (settings.Certificate is { Length: > 0 } && !IsArchive(settings.Key))
            Existing(settings.Certificate, "sslcert", "the client's certificate");
        if (settings.Key is { Length: > 0 })
            Existing(settings.Key, "sslkey", "the client's key");
        var hasCertificate = settings.Certificate is { Length: > 0 } || IsArchive(settings.Key);
        return tolerated is null && !hasCertificate ? null : new PostgreSqlTls(hasCertificate ? settings : settings with { Certificate = null }, tolerated);
    }

    /// <summary>Called for each connection, so that renewed files take effect.</summary>
    /// <exception cref="ConnectException">The client's certificate or key cannot be read.</exception>
    public void Configure(SslClientAuthenticationOptions options)
    {
        if (_tolerated is { } tolerated)
            new CertificateValidator(null, TimeProvider.System).Configure(options, checksHostName: tolerated == SslPolicyErrors.None);
        try
        {
            if (IsArchive(_settings.Key))
                Offer(options, X509CertificateLoader.LoadPkcs12CollectionFromFile(_settings.Key!, _settings.Password));
            else if (_settings.Certificate is not null)
                Offer(options, WithKey(_settings.Certificate, _settings.Key ?? Path.Combine(Folder, "postgresql.pk8")));
        }
        catch (Exception error) when (error is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new ConnectException($"The certificate {_settings.Certificate} with the key {_settings.Key} cannot be used: {error.Message}", error);
        }
    }

    private static void Offer(SslClientAuthenticationOptions options, X509Certificate2Collection chain)
    {
        var own = chain.FirstOrDefault(certificate => certificate.HasPrivateKey) ?? throw new CryptographicException("The file contains no private key.");
        chain.Remove(own);
        options.ClientCertificateContext = SslStreamCertificateContext.Create(own, chain, offline: true);
    }

    private X509Certificate2Collection WithKey(string certificates, string key)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile(certificates);
        if (chain.Count == 0)
            chain.Add(X509CertificateLoader.LoadCertificateFromFile(certificates));
        var bytes = File.ReadAllBytes(key);
        var isPem = bytes.AsSpan().IndexOf("-----BEGIN "u8) >= 0;
        chain[0] = chain[0].GetRSAPublicKey() is not null
            ? chain[0].CopyWithPrivateKey(Read(RSA.Create(), bytes, isPem))
            : chain[0].CopyWithPrivateKey(Read(ECDsa.Create(), bytes, isPem));
        return chain;
    }

    private T Read<T>(T algorithm, byte[] key, bool isPem)
        where T : AsymmetricAlgorithm
    {
        var isOpen = string.IsNullOrEmpty(_settings.Password);
        if (isPem && isOpen)
            algorithm.ImportFromPem(System.Text.Encoding.ASCII.GetString(key));
        else if (isPem)
            algorithm.ImportFromEncryptedPem(System.Text.Encoding.ASCII.GetString(key), _settings.Password);
        else if (isOpen)
            algorithm.ImportPkcs8PrivateKey(key, out _);
        else
            algorithm.ImportEncryptedPkcs8PrivateKey(_settings.Password, key, out _);
        return algorithm;
    }

    private static bool IsArchive(string? key) =>
        key is not null && (key.EndsWith(".p12", StringComparison.OrdinalIgnoreCase) || key.EndsWith(".pfx", StringComparison.OrdinalIgnoreCase));

    private static string Existing(string file, string parameter, string what) =>
        File.Exists(file) ? file : throw new FormatException($"the file {file} does not exist; specify {what} with {parameter}");
}
