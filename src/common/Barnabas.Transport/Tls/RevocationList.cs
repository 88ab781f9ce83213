using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Barnabas.Transport.Tls;

/// <summary>
/// A complete CRL (RFC 5280, 5) with a verified signature. Delta CRLs, indirect CRLs and CRLs that cover only some revocation reasons are rejected. Immutable.
/// </summary>
internal sealed class RevocationList
{
    private const string RsaPss = "1.2.840.113549.1.1.10";
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(15);
    private static readonly Asn1Tag UriName = new(TagClass.ContextSpecific, 6);

    private readonly HashSet<BigInteger> _serialNumbers = [];
    private readonly DateTimeOffset _thisUpdate;
    private readonly DateTimeOffset _nextUpdate;
    private List<string>? _scopeUrls;
    private bool _excludesCas;
    private bool _excludesEndEntities;

    private RevocationList(AsnReader content, X509Certificate2 issuer)
    {
        if (content.PeekTag().HasSameClassAndValue(Asn1Tag.Integer))
            content.ReadInteger();
        content.ReadSequence();
        if (new X500DistinguishedName(content.ReadEncodedValue().Span).Name != issuer.SubjectName.Name)
            throw new CryptographicException("the CRL belongs to another issuer");
        _thisUpdate = ReadTime(content);
        _nextUpdate = ReadTime(content);
        if (content.HasData && content.PeekTag().HasSameClassAndValue(Asn1Tag.Sequence))
        {
            for (var entries = content.ReadSequence(); entries.HasData; )
                _serialNumbers.Add(entries.ReadSequence().ReadInteger());
        }
        if (content.HasData)
        {
            for (var extensions = content.ReadSequence(Field(0)).ReadSequence(); extensions.HasData; )
                ReadExtension(extensions.ReadSequence());
        }
    }

    /// <summary>Reads a CRL in DER or PEM.</summary>
    /// <exception cref="CryptographicException">The issuer did not sign it, or it is of an unsupported kind.</exception>
    /// <exception cref="AsnContentException">It is malformed.</exception>
    public static RevocationList Read(byte[] bytes, X509Certificate2 issuer)
    {
        if (bytes is not [0x30, ..] && PemEncoding.TryFindUtf8(bytes, out var pem))
            bytes = Convert.FromBase64String(Encoding.ASCII.GetString(bytes.AsSpan(pem.Base64Data)));
        var list = new AsnReader(bytes, AsnEncodingRules.DER).ReadSequence();
        var signed = list.PeekEncodedValue();
        var content = list.ReadSequence();
        var algorithm = list.ReadSequence();
        var maySign = issuer.Extensions.OfType<X509KeyUsageExtension>().All(usage => usage.KeyUsages.HasFlag(X509KeyUsageFlags.CrlSign));
        return maySign && IsSignedBy(issuer, algorithm, signed.Span, list.ReadBitString(out _))
            ? new RevocationList(content, issuer)
            : throw new CryptographicException("the CRL is not signed by the certificate's issuer");
    }

    /// <summary>The URLs at which a certificate's issuer publishes complete CRLs.</summary>
    /// <exception cref="CertificateRejectedException">The extension is malformed.</exception>
    public static List<string> DistributionPointsOf(X509Certificate2 certificate)
    {
        List<string> urls = [];
        if (certificate.Extensions["2.5.29.31"] is not { } extension)
            return urls;
        try
        {
            for (var points = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence(); points.HasData; )
            {
                var point = points.ReadSequence();
                // Further fields limit the point to some reasons or name another CRL issuer.
                if (ReadUrls(point) is { } names && !point.HasData)
                    urls.AddRange(names);
            }
            return urls;
        }
        catch (AsnContentException)
        {
            throw new CertificateRejectedException($"the CRL distribution points of the certificate {TrustCheck.Describe(certificate)} are malformed");
        }
    }

    /// <summary>Whether this CRL is current and would list the certificate if it were revoked.</summary>
    public bool Covers(X509Certificate2 certificate, List<string> distributionPoints, DateTimeOffset now)
    {
        var isCa = certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority);
        return now + ClockSkew >= _thisUpdate
            && now - ClockSkew <= _nextUpdate
            && !(isCa ? _excludesCas : _excludesEndEntities)
            && (_scopeUrls is null || _scopeUrls.Exists(distributionPoints.Contains));
    }

    public bool Contains(X509Certificate2 certificate) => _serialNumbers.Contains(new BigInteger(certificate.SerialNumberBytes.Span, isBigEndian: true));

    private void ReadExtension(AsnReader extension)
    {
        var oid = extension.ReadObjectIdentifier();
        var isCritical = extension.PeekTag().HasSameClassAndValue(Asn1Tag.Boolean) && extension.ReadBoolean();
        if (oid == "2.5.29.28")
            ReadIssuingDistributionPoint(new AsnReader(extension.ReadOctetString(), AsnEncodingRules.DER).ReadSequence());
        else if (isCritical || oid == "2.5.29.27")
            throw new CryptographicException($"the CRL has the unsupported extension {oid}");
    }

    private void ReadIssuingDistributionPoint(AsnReader scope)
    {
        _scopeUrls = ReadUrls(scope);
        _excludesCas = HasField(scope, 1) && scope.ReadBoolean(Field(1));
        _excludesEndEntities = HasField(scope, 2) && scope.ReadBoolean(Field(2));
        if (scope.HasData)
            throw new CryptographicException("the CRL is indirect or lists only some revocations");
    }

    private static List<string>? ReadUrls(AsnReader point)
    {
        if (!HasField(point, 0))
            return null;
        List<string> urls = [];
        var name = point.ReadSequence(Field(0));
        if (!HasField(name, 0))
            return urls;
        for (var names = name.ReadSequence(Field(0)); names.HasData; )
        {
            if (names.PeekTag().HasSameClassAndValue(UriName))
                urls.Add(names.ReadCharacterString(UniversalTagNumber.IA5String, UriName));
            else
                names.ReadEncodedValue();
        }
        return urls;
    }

    private static bool IsSignedBy(X509Certificate2 issuer, AsnReader algorithm, ReadOnlySpan<byte> signed, byte[] signature)
    {
        var oid = algorithm.ReadObjectIdentifier();
        var hash = (oid == RsaPss ? algorithm.ReadSequence().ReadSequence(Field(0)).ReadSequence().ReadObjectIdentifier() : oid) switch
        {
            "1.2.840.113549.1.1.11" or "1.2.840.10045.4.3.2" or "2.16.840.1.101.3.4.2.1" => HashAlgorithmName.SHA256,
            "1.2.840.113549.1.1.12" or "1.2.840.10045.4.3.3" or "2.16.840.1.101.3.4.2.2" => HashAlgorithmName.SHA384,
            "1.2.840.113549.1.1.13" or "1.2.840.10045.4.3.4" or "2.16.840.1.101.3.4.2.3" => HashAlgorithmName.SHA512,
            _ => throw new CryptographicException($"the CRL has the unsupported signature algorithm {oid}"),
        };
        using var rsa = issuer.GetRSAPublicKey();
        using var ecdsa = issuer.GetECDsaPublicKey();
        return rsa?.VerifyData(signed, signature, hash, oid == RsaPss ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1)
            ?? ecdsa?.VerifyData(signed, signature, hash, DSASignatureFormat.Rfc3279DerSequence)
            ?? false;
    }

    private static DateTimeOffset ReadTime(AsnReader reader) =>
        reader.PeekTag().HasSameClassAndValue(Asn1Tag.UtcTime) ? reader.ReadUtcTime() : reader.ReadGeneralizedTime();

    private static bool HasField(AsnReader reader, int number) => reader.HasData && reader.PeekTag().HasSameClassAndValue(Field(number));

    private static Asn1Tag Field(int number) => new(TagClass.ContextSpecific, number);
}
