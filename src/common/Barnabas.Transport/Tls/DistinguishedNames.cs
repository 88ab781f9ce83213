using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Unicode;

namespace Barnabas.Transport.Tls;

/// <summary>Writes the subject of a certificate as Java does (RFC 2253): <c>CN=alice,OU=users,O=Example</c>, the most specific part first.</summary>
public static class DistinguishedNames
{
    private static readonly Dictionary<string, string> Keywords = new(StringComparer.Ordinal)
    {
        ["2.5.4.3"] = "CN",
        ["2.5.4.6"] = "C",
        ["2.5.4.7"] = "L",
        ["2.5.4.8"] = "ST",
        ["2.5.4.9"] = "STREET",
        ["2.5.4.10"] = "O",
        ["2.5.4.11"] = "OU",
        ["0.9.2342.19200300.100.1.25"] = "DC",
        ["0.9.2342.19200300.100.1.1"] = "UID",
    };

    /// <summary>The subject of a certificate.</summary>
    public static string SubjectOf(X509Certificate2 certificate)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        return Format(certificate.SubjectName.RawData);
    }

    /// <summary>The equivalent of <c>new X500Principal(encoded).getName()</c>.</summary>
    internal static string Format(byte[] encoded)
    {
        var parts = new List<string>();
        var names = new AsnReader(encoded, AsnEncodingRules.BER).ReadSequence();
        while (names.HasData)
        {
            var set = names.ReadSetOf();
            var values = new List<string>();
            while (set.HasData)
                values.Add(Attribute(set.ReadSequence()));
            parts.Add(string.Join('+', values));
        }
        parts.Reverse();
        return string.Join(',', parts);
    }

    private static string Attribute(AsnReader attribute)
    {
        var oid = attribute.ReadObjectIdentifier();
        var encoded = attribute.PeekEncodedValue();
        if (Keywords.TryGetValue(oid, out var keyword) && TextOf(attribute) is { } text)
            return $"{keyword}={Escape(text)}";
        return $"{keyword ?? oid}=#{Convert.ToHexStringLower(encoded.Span)}";
    }

    // Like Java, this does not enforce the alphabet of a string type: real certificates have '*', '_' and '@' in a PrintableString.
    // Malformed Unicode stays hexadecimal, because replacement characters would give different subjects the same name.
    private static string? TextOf(AsnReader attribute)
    {
        if (attribute.PeekTag() is not { TagClass: TagClass.Universal, IsConstructed: false } tag)
            return null;
        var bytes = attribute.PeekContentBytes().Span;
        switch ((UniversalTagNumber)tag.TagValue)
        {
            case UniversalTagNumber.UTF8String:
                return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null;
            case UniversalTagNumber.BMPString:
                var text = Encoding.BigEndianUnicode.GetString(bytes);
                return bytes.SequenceEqual(Encoding.BigEndianUnicode.GetBytes(text)) ? text : null;
            case UniversalTagNumber.T61String when Utf8.IsValid(bytes):
                return Encoding.UTF8.GetString(bytes);
            case UniversalTagNumber.PrintableString or UniversalTagNumber.IA5String or UniversalTagNumber.T61String or UniversalTagNumber.GeneralString:
                return Encoding.Latin1.GetString(bytes);
            default:
                return null;
        }
    }

    private static string Escape(string text)
    {
        var start = text.Length - text.AsSpan().TrimStart(" \r").Length;
        var end = text.AsSpan().TrimEnd(" \r").Length;
        var escaped = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (i < start || i >= end || ",=+<>#;\"\\".Contains(text[i], StringComparison.Ordinal))
                escaped.Append('\\');
            if (text[i] == '\0')
                escaped.Append(@"\00");
            else
                escaped.Append(text[i]);
        }
        return escaped.ToString();
    }
}
