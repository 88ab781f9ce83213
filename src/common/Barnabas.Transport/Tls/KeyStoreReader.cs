using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Transport.Tls;

/// <summary>
/// Reads key and trust stores in PEM, PKCS#12 and JKS format; the last two are detected by content. JCEKS is rejected with a conversion command.
/// </summary>
internal static class KeyStoreReader
{
    // The default limits are meant for untrusted files; a store of public CAs alone exceeds them.
    private static readonly Pkcs12LoaderLimits Limits = new()
    {
        MaxCertificates = null,
        MaxKeys = null,
        MacIterationLimit = null,
        IndividualKdfIterationLimit = null,
        TotalKdfIterationLimit = null,
    };

    /// <summary>Returns the leaf certificate with its key and the rest of its chain, or null if no key store is configured.</summary>
    /// <exception cref="TlsException">The store cannot be read, or has no key.</exception>
    public static (X509Certificate2 Leaf, X509Certificate2Collection Chain)? ReadKey(StoreSettings store)
    {
        if (store.IsEmpty)
            return null;
        var where = store.Location ?? "ssl.keystore.certificate.chain";
        return Reading(where, () =>
        {
            if (IsPem(store))
                return ReadPemKey(store, where);
            var bytes = Content(store);
            if (JavaKeyStore.Is(bytes))
                return JavaKeyStore.Read(bytes, store.Password).Key(store.KeyPassword ?? store.Password, Flags)
                    ?? throw new TlsException($"{where} holds no private key");
            var all = ReadPkcs12(store, bytes);
            var leaf = all.FirstOrDefault(certificate => certificate.HasPrivateKey) ?? throw new TlsException($"{where} holds no private key");
            return ((X509Certificate2, X509Certificate2Collection)?)(leaf, [.. all.Where(certificate => certificate != leaf)]);
        });
    }

    /// <summary>Returns the trusted certificates, or null if none are configured and the system's apply.</summary>
    /// <exception cref="TlsException">The store cannot be read, or is empty.</exception>
    public static X509Certificate2Collection? ReadTrust(StoreSettings store, List<string> warnings)
    {
        if (store.IsEmpty)
            return null;
        var where = store.Location ?? "ssl.truststore.certificates";
        var trusted = Reading(where, () =>
        {
            if (!IsPem(store))
            {
                var bytes = Content(store);
                return JavaKeyStore.Is(bytes) ? JavaKeyStore.Read(bytes, store.Password).Trusted : ReadPkcs12Trust(store, bytes, warnings);
            }
            var certificates = new X509Certificate2Collection();
            certificates.ImportFromPem(store.Certificates ?? File.ReadAllText(store.Location!));
            return certificates;
        });
        return trusted.Count > 0 ? trusted : throw new TlsException($"{where} holds no certificates");
    }

    /// <summary>
    /// Reads the trusted certificates of a PKCS#12 store. As in Java, a key entry's own certificate is trusted, but the CAs in its chain are not.
    /// </summary>
    private static X509Certificate2Collection ReadPkcs12Trust(StoreSettings store, byte[] bytes, List<string> warnings)
    {
        var all = ReadPkcs12(store, bytes);
        if (!all.Any(certificate => certificate.HasPrivateKey))
            return all;
        var entries = Pkcs12TrustedEntries.Read(bytes, store.Password ?? "");
        entries.AddRange(all.Where(certificate => certificate.HasPrivateKey).Select(certificate => certificate.RawData));
        foreach (var skipped in all.Where(certificate => !entries.Exists(entry => certificate.RawDataMemory.Span.SequenceEqual(entry))))
        {
            warnings.Add(
                $"'{skipped.Subject}' in the truststore {store.Location} is only part of a key's chain and is not trusted. "
                    + "To trust it, add it with keytool -importcert, or set ssl.truststore.location to a file of CA certificates"
            );
        }
        return [.. entries.Select(entry => X509CertificateLoader.LoadCertificate(entry))];
    }

    private static (X509Certificate2 Leaf, X509Certificate2Collection Chain)? ReadPemKey(StoreSettings store, string where)
    {
        var text = store.Location is { } path ? File.ReadAllText(path) : store.Certificates + "\n" + store.Key;
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(text);
        if (chain.Count == 0)
            throw new TlsException($"{where} holds no certificates");
        var isEncrypted = text.Contains("ENCRYPTED PRIVATE KEY", StringComparison.Ordinal);
        if (isEncrypted && store.KeyPassword is null)
            throw new TlsException($"The private key in {where} is encrypted, but ssl.key.password is not set");
        var certificate = chain[0].ExportCertificatePem();
        using var read = isEncrypted
            ? X509Certificate2.CreateFromEncryptedPem(certificate, text, store.KeyPassword)
            : X509Certificate2.CreateFromPem(certificate, text);
        chain.RemoveAt(0);
        // A key read from PEM is ephemeral, but Windows requires a persisted key.
        return (X509CertificateLoader.LoadPkcs12(read.Export(X509ContentType.Pkcs12), null, Flags), chain);
    }

    private static byte[] Content(StoreSettings store) =>
        store.Location is { } path
            ? File.ReadAllBytes(path)
            : throw new TlsException("Inline certificates require ssl.keystore.type=PEM and ssl.truststore.type=PEM");

    private static X509Certificate2Collection ReadPkcs12(StoreSettings store, byte[] bytes)
    {
        if (bytes.AsSpan().StartsWith<byte>([0xCE, 0xCE, 0xCE, 0xCE]))
        {
            throw new TlsException(
                $"{store.Location} is a JCEKS key store, which is not supported; convert it once with: "
                    + $"keytool -importkeystore -srckeystore {store.Location} -destkeystore {Path.ChangeExtension(store.Location!, ".p12")} "
                    + $"-deststoretype PKCS12"
            );
        }
        try
        {
            return X509CertificateLoader.LoadPkcs12Collection(bytes, store.Password, Flags, Limits);
        }
        catch (CryptographicException) when (store.KeyPassword is not null && store.KeyPassword != store.Password)
        {
            return X509CertificateLoader.LoadPkcs12Collection(bytes, store.KeyPassword, Flags, Limits);
        }
    }

    private static X509KeyStorageFlags Flags => OperatingSystem.IsLinux() ? X509KeyStorageFlags.EphemeralKeySet : X509KeyStorageFlags.DefaultKeySet;

    private static bool IsPem(StoreSettings store) => store.Type.Equals("PEM", StringComparison.OrdinalIgnoreCase);

    private static T Reading<T>(string where, Func<T> read)
    {
        // The error messages below would repeat the key.
        if (where.Contains("-----BEGIN", StringComparison.Ordinal))
            throw new TlsException(
                "A store location holds PEM text instead of a path; use ssl.keystore.key, ssl.keystore.certificate.chain or ssl.truststore.certificates"
            );
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException or AsnContentException)
        {
            throw new TlsException($"Failed to load SSL keystore {where}: {e.Message}", e);
        }
    }
}
