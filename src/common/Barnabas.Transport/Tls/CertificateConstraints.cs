using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Transport.Tls;

/// <summary>Java's default constraints on a certification path: <c>jdk.certpath.disabledAlgorithms</c> and the usages of the peer's certificate.</summary>
internal static class CertificateConstraints
{
    private const string AnyExtendedKeyUsage = "2.5.29.37.0";

    /// <summary>Whether the extended key usage of a peer's certificate allows a use.</summary>
    public static bool Allows(X509Certificate2 leaf, Oid use) =>
        leaf
            .Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .All(extension => extension.EnhancedKeyUsages.Cast<Oid>().Any(usage => usage.Value == use.Value || usage.Value == AnyExtendedKeyUsage));

    /// <summary>Describes the first weakness of a path from the peer's certificate to the trust anchor, or returns null if it has none.</summary>
    public static string? FindWeakness(IReadOnlyList<X509Certificate2> path)
    {
        for (var i = 0; i < path.Count; i++)
        {
            // The anchor's own signature is never relied on.
            var weakness = WeakKey(path[i].PublicKey) ?? (i < path.Count - 1 ? WeakSignature(path[i]) : null) ?? (i == 0 ? MissingKeyUsage(path[i]) : null);
            if (weakness is not null)
                return $"the certificate {TrustCheck.Describe(path[i])} {weakness}";
        }
        return null;
    }

    private static string? WeakSignature(X509Certificate2 certificate) =>
        certificate.SignatureAlgorithm.Value switch
        {
            "1.2.840.113549.1.1.2" => "is signed with MD2",
            "1.2.840.113549.1.1.3" => "is signed with MD4",
            "1.2.840.113549.1.1.4" or "1.3.14.3.2.3" => "is signed with MD5",
            _ => null,
        };

    private static string? MissingKeyUsage(X509Certificate2 leaf) =>
        leaf.Extensions.OfType<X509KeyUsageExtension>().All(usage => usage.KeyUsages.HasFlag(X509KeyUsageFlags.DigitalSignature))
            ? null
            : "has a key usage without digitalSignature";

    private static string? WeakKey(PublicKey key) =>
        key.Oid.Value switch
        {
            "1.2.840.113549.1.1.1" or "1.2.840.113549.1.1.10" when ModulusBits(key.EncodedKeyValue.RawData) < 1024 => "has an RSA key of fewer than 1024 bits",
            "1.2.840.10040.4.1" when key.EncodedParameters?.RawData is [0x30, ..] domain && ModulusBits(domain) < 1024 =>
                "has a DSA key of fewer than 1024 bits",
            "1.2.840.10045.2.1" when CoordinateBits(key.EncodedKeyValue.RawData) < 224 => "has an EC key of fewer than 224 bits",
            _ => null,
        };

    // RSA public keys and DSA parameters are sequences that begin with the modulus.
    private static long ModulusBits(byte[] sequence)
    {
        try
        {
            return new AsnReader(sequence, AsnEncodingRules.BER).ReadSequence().ReadInteger().GetBitLength();
        }
        catch (AsnContentException e)
        {
            throw new CryptographicException("The public key is malformed.", e);
        }
    }

    // A point is a format byte and two coordinates, or one if it is compressed (SEC 1, 2.3.3).
    private static int CoordinateBits(byte[] point) => (point.Length - 1) * (point is [2 or 3, ..] ? 8 : 4);
}
