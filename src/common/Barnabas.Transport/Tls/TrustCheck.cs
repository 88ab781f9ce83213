using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Transport.Tls;

/// <summary>
/// Validates a peer's certificate chain without network access, following Java's rules. Every certificate in the trust store is a trust anchor. The validity
/// period of a CA is not checked if the CA is a trust anchor. If a trust store is configured, the extended key usage of CAs is not checked.
/// </summary>
internal static class TrustCheck
{
    public static readonly Oid ServerUse = new("1.3.6.1.5.5.7.3.1");
    public static readonly Oid ClientUse = new("1.3.6.1.5.5.7.3.2");

    private const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;
    private const X509ChainStatusFlags SelfIssued = NoRoot | X509ChainStatusFlags.NotSignatureValid;

    /// <summary>A policy under which building a chain downloads nothing.</summary>
    public static X509ChainPolicy OfflinePolicy() => new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };

    /// <summary>Returns the certification path as DER certificates, starting with the peer's certificate and ending with the trust anchor.</summary>
    /// <param name="certificate">The peer's certificate.</param>
    /// <param name="sent">The other certificates that the peer sent.</param>
    /// <param name="trusted">The trust anchors; null for the system's.</param>
    /// <param name="use">The extended key usage that the certificate must allow.</param>
    /// <param name="now">The time of validation.</param>
    /// <exception cref="CertificateRejectedException">There is no valid path.</exception>
    public static byte[][] BuildPath(
        X509Certificate certificate,
        X509Certificate2Collection sent,
        X509Certificate2Collection? trusted,
        Oid use,
        DateTimeOffset now
    )
    {
        using var leaf = X509CertificateLoader.LoadCertificate(certificate.GetRawCertData());
        var (path, errors) = FindPath(leaf, sent, trusted, use, now);
        // Without key identifiers, the chain builder tries only the first of several CAs with the same subject.
        foreach (var anchor in path is null && trusted is not null ? AmbiguousIssuers([leaf, .. sent], trusted) : [])
            path ??= FindPath(leaf, sent, [anchor], use, now).Path;
        // The chain builder takes a certificate with its CA's subject for a self-signed one, and checks everything about it except its signature.
        if (path is null && trusted is not null && (errors & ~SelfIssued) == 0 && leaf.SubjectName.RawData.SequenceEqual(leaf.IssuerName.RawData))
            path = trusted.FirstOrDefault(anchor => IsIssuerWithSameSubject(anchor, leaf)) is { } issuer ? [leaf, issuer] : null;
        if (path is null)
        {
            var expiry = now.UtcDateTime > leaf.NotAfter.ToUniversalTime() ? $"; it expired at {leaf.NotAfter.ToUniversalTime():u}" : "";
            throw new CertificateRejectedException($"the certificate {Describe(leaf)} is not trusted ({errors}){expiry}");
        }

        // As in Java, a certificate that is itself in the trust store is accepted as it is.
        var isPinned = trusted is not null && path.Count == 1;
        if (!isPinned && !CertificateConstraints.Allows(leaf, use))
            throw new CertificateRejectedException($"the certificate {Describe(leaf)} is not trusted ({X509ChainStatusFlags.NotValidForUsage})");
        if (!isPinned && CertificateConstraints.FindWeakness(path) is { } weakness)
            throw new CertificateRejectedException($"{weakness}; replace it");
        return [.. path.Select(element => element.RawData)];
    }

    /// <summary>Subject and issuer for a log message. The peer chose them, so control characters are removed.</summary>
    public static string Describe(X509Certificate certificate) =>
        string.Concat($"'{certificate.Subject}' issued by '{certificate.Issuer}'".Where(character => !char.IsControl(character)).Take(512));

    private static (List<X509Certificate2>? Path, X509ChainStatusFlags Errors) FindPath(
        X509Certificate2 leaf,
        X509Certificate2Collection sent,
        X509Certificate2Collection? trusted,
        Oid use,
        DateTimeOffset now
    )
    {
        using var chain = new X509Chain { ChainPolicy = OfflinePolicy() };
        var policy = chain.ChainPolicy;
        policy.VerificationTimeIgnored = false;
        policy.VerificationTime = now.LocalDateTime;
        policy.ExtraStore.AddRange(sent);
        if (trusted is null)
        {
            // Public CAs rely on the extended key usage to restrict their subordinate CAs.
            policy.ApplicationPolicy.Add(use);
        }
        else
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(trusted);
        }
        var isValid = chain.Build(leaf);
        List<X509ChainElement> elements = [.. chain.ChainElements];
        var anchor = trusted is null ? -1 : elements.FindIndex(element => Contains(trusted, element.Certificate));
        var path = anchor < 0 ? elements : elements[..(anchor + 1)];
        if (isValid || (anchor >= 0 && Errors(path) == X509ChainStatusFlags.NoError))
            return (path.ConvertAll(element => element.Certificate), X509ChainStatusFlags.NoError);
        return (null, anchor >= 0 ? Errors(path) : chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, status) => all | status.Status));
    }

    private static IEnumerable<X509Certificate2> AmbiguousIssuers(X509Certificate2[] chain, X509Certificate2Collection trusted) =>
        trusted
            .GroupBy(anchor => anchor.Subject, StringComparer.Ordinal)
            .Where(group => group.Count() > 1 && chain.Any(certificate => certificate.Issuer == group.Key))
            .SelectMany(group => group);

    private static bool IsIssuerWithSameSubject(X509Certificate2 anchor, X509Certificate2 leaf) =>
        anchor.SubjectName.RawData.SequenceEqual(leaf.IssuerName.RawData)
        && anchor.Extensions.OfType<X509BasicConstraintsExtension>().All(constraints => constraints.CertificateAuthority)
        && CertificateSignature.IsSignedBy(leaf, anchor);

    private static bool Contains(X509Certificate2Collection trusted, X509Certificate2 certificate) =>
        trusted.Any(anchor => anchor.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));

    private static X509ChainStatusFlags Errors(List<X509ChainElement> path)
    {
        var errors = X509ChainStatusFlags.NoError;
        for (var i = 0; i < path.Count; i++)
        {
            var isAnchorCa = i > 0 && i == path.Count - 1;
            foreach (var status in path[i].ChainElementStatus)
                errors |= status.Status & ~(isAnchorCa ? NoRoot | X509ChainStatusFlags.NotTimeValid : NoRoot);
        }
        return errors;
    }
}
