using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;

namespace Barnabas.Transport.Tls;

/// <summary>
/// Finds the certificates of a PKCS#12 file (RFC 7292) that keytool marked as trusted. The framework's loader, which must have verified the
/// file before, does not expose bag attributes.
/// </summary>
internal static class Pkcs12TrustedEntries
{
    private const string Data = "1.2.840.113549.1.7.1";
    private const string CertificateBag = "1.2.840.113549.1.12.10.1.3";
    private const string TrustedKeyUsage = "2.16.840.1.113894.746875.1.1";
    private static readonly Asn1Tag Content = new(TagClass.ContextSpecific, 0);

    /// <summary>Returns the DER certificates of the trusted entries.</summary>
    /// <exception cref="CryptographicException">The certificates are encrypted with an unsupported algorithm.</exception>
    /// <exception cref="AsnContentException">The file is malformed.</exception>
    public static List<byte[]> Read(byte[] file, string password)
    {
        var pfx = Sequence(file);
        pfx.ReadInteger();
        List<byte[]> trusted = [];
        for (var safes = Sequence(ReadContent(pfx.ReadSequence(), password)); safes.HasData; )
        {
            for (var bags = Sequence(ReadContent(safes.ReadSequence(), password)); bags.HasData; )
            {
                var bag = bags.ReadSequence();
                if (bag.ReadObjectIdentifier() != CertificateBag)
                    continue;
                var certificate = bag.ReadSequence(Content).ReadSequence();
                certificate.ReadObjectIdentifier();
                if (bag.HasData && HasTrustedKeyUsage(bag.ReadSetOf()))
                    trusted.Add(certificate.ReadSequence(Content).ReadOctetString());
            }
        }
        return trusted;
    }

    private static bool HasTrustedKeyUsage(AsnReader attributes)
    {
        while (attributes.HasData)
        {
            if (attributes.ReadSequence().ReadObjectIdentifier() == TrustedKeyUsage)
                return true;
        }
        return false;
    }

    private static byte[] ReadContent(AsnReader contentInfo, string password)
    {
        if (contentInfo.ReadObjectIdentifier() == Data)
            return contentInfo.ReadSequence(Content).ReadOctetString();
        var encryptedData = contentInfo.ReadSequence(Content).ReadSequence();
        encryptedData.ReadInteger();
        var encrypted = encryptedData.ReadSequence();
        encrypted.ReadObjectIdentifier();
        var algorithm = encrypted.ReadSequence();
        var (oid, parameters, bytes) = (algorithm.ReadObjectIdentifier(), algorithm.ReadSequence(), encrypted.ReadOctetString(Content));
        return oid switch
        {
            "1.2.840.113549.1.5.13" => DecryptPbes2(parameters, password, bytes),
            "1.2.840.113549.1.12.1.3" => DecryptLegacy(TripleDES.Create(), 24, parameters, password, bytes),
            "1.2.840.113549.1.12.1.5" => DecryptLegacy(RC2.Create(), 16, parameters, password, bytes),
            "1.2.840.113549.1.12.1.6" => DecryptLegacy(RC2.Create(), 5, parameters, password, bytes),
            _ => throw Unsupported(oid),
        };
    }

    private static byte[] DecryptPbes2(AsnReader parameters, string password, byte[] bytes)
    {
        var derivation = parameters.ReadSequence();
        derivation.ReadObjectIdentifier();
        var pbkdf2 = derivation.ReadSequence();
        var (salt, iterations) = (pbkdf2.ReadOctetString(), (int)pbkdf2.ReadInteger());
        if (pbkdf2.HasData && pbkdf2.PeekTag().HasSameClassAndValue(Asn1Tag.Integer))
            pbkdf2.ReadInteger();
        var hash = (pbkdf2.HasData ? pbkdf2.ReadSequence().ReadObjectIdentifier() : null) switch
        {
            null or "1.2.840.113549.2.7" => HashAlgorithmName.SHA1,
            "1.2.840.113549.2.9" => HashAlgorithmName.SHA256,
            "1.2.840.113549.2.10" => HashAlgorithmName.SHA384,
            "1.2.840.113549.2.11" => HashAlgorithmName.SHA512,
            var other => throw Unsupported(other),
        };
        var scheme = parameters.ReadSequence();
        var keyBytes = scheme.ReadObjectIdentifier() switch
        {
            "2.16.840.1.101.3.4.1.2" => 16,
            "2.16.840.1.101.3.4.1.22" => 24,
            "2.16.840.1.101.3.4.1.42" => 32,
            var other => throw Unsupported(other),
        };
        using var aes = Aes.Create();
        aes.Key = Rfc2898DeriveBytes.Pbkdf2(password, salt, iterations, hash, keyBytes);
        return aes.DecryptCbc(bytes, scheme.ReadOctetString());
    }

    private static byte[] DecryptLegacy(SymmetricAlgorithm cipher, int keyBytes, AsnReader parameters, string password, byte[] bytes)
    {
        using (cipher)
        {
            var (salt, iterations) = (parameters.ReadOctetString(), (int)parameters.ReadInteger());
            cipher.Key = Derive(password, salt, iterations, purpose: 1, keyBytes);
            return cipher.DecryptCbc(bytes, Derive(password, salt, iterations, purpose: 2, cipher.BlockSize / 8));
        }
    }

    // RFC 7292, appendix B.2, with SHA-1.
    private static byte[] Derive(string password, byte[] salt, int iterations, byte purpose, int length)
    {
        const int BlockBytes = 64;
        byte[] input = [.. Fill([purpose]), .. Fill(salt), .. Fill(Encoding.BigEndianUnicode.GetBytes(password + '\0'))];
        List<byte> output = [];
        while (output.Count < length)
        {
            var digest = input;
            for (var i = 0; i < iterations; i++)
                digest = SHA1.HashData(digest);
            output.AddRange(digest);
            var addend = new BigInteger(Fill(digest), isUnsigned: true, isBigEndian: true) + 1;
            for (var at = BlockBytes; at < input.Length; at += BlockBytes)
            {
                var block = input.AsSpan(at, BlockBytes);
                var sum = new BigInteger(block, isUnsigned: true, isBigEndian: true) + addend + (BigInteger.One << (8 * BlockBytes));
                sum.ToByteArray(isUnsigned: true, isBigEndian: true).AsSpan(^BlockBytes).CopyTo(block);
            }
        }
        return [.. output.Take(length)];

        static byte[] Fill(byte[] bytes) =>
            [.. Enumerable.Range(0, (bytes.Length + BlockBytes - 1) / BlockBytes * BlockBytes).Select(i => bytes[i % bytes.Length])];
    }

    private static AsnReader Sequence(byte[] bytes) => new AsnReader(bytes, AsnEncodingRules.BER).ReadSequence();

    private static CryptographicException Unsupported(string oid) => new($"The certificates are encrypted with the unsupported algorithm {oid}");
}
