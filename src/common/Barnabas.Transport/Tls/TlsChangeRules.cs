using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Transport.Tls;

/// <summary>The limits on replacing the stores of a running listener (KIP-226, KIP-978).</summary>
/// <param name="AllowsDnChanges">ssl.allow.dn.changes.</param>
/// <param name="AllowsSanChanges">ssl.allow.san.changes.</param>
/// <param name="IsUsedBetweenNodes">Whether nodes with the old stores must be able to connect to nodes with the new ones, and the reverse.</param>
internal sealed record TlsChangeRules(bool AllowsDnChanges, bool AllowsSanChanges, bool IsUsedBetweenNodes)
{
    /// <exception cref="TlsException">The change is not allowed.</exception>
    internal void Check(TlsMaterial current, TlsMaterial next)
    {
        if (current.Certificate is not { } oldKey)
            return;
        if (next.Certificate is not { } newKey)
            throw new TlsException("Cannot remove the SSL keystore from an existing listener for which a keystore was configured.");
        var (oldName, newName) = (DistinguishedNames.SubjectOf(oldKey.TargetCertificate), DistinguishedNames.SubjectOf(newKey.TargetCertificate));
        if (!AllowsDnChanges && !oldName.Equals(newName, StringComparison.OrdinalIgnoreCase))
            throw new TlsException(
                $"Keystore DistinguishedName does not match: existing={oldName}, new={newName}. Set ssl.allow.dn.changes=true to allow this"
            );
        if (!AllowsSanChanges && AlternativeNames(oldKey.TargetCertificate).Except(AlternativeNames(newKey.TargetCertificate)).ToList() is [_, ..] lost)
            throw new TlsException(
                $"Keystore SubjectAltNames do not match: the new certificate lacks {string.Join(", ", lost)}. Set ssl.allow.san.changes=true to allow this"
            );
        if (!IsUsedBetweenNodes || !current.Validator.Trusts(oldKey))
            return;
        if (!current.Validator.Trusts(newKey))
            throw new TlsException(
                "The current truststore does not trust the new certificate, so other nodes could not connect. Add its CA to the truststores first"
            );
        if (next.Settings.ClientAuth != ClientAuth.None && next.Validator.TrustsOnlyAsServer(newKey) && !current.Validator.TrustsOnlyAsServer(oldKey))
            throw new TlsException("The extended key usage of the new certificate lacks clientAuth, so this node could not connect to other nodes");
        if (!next.Validator.Trusts(oldKey))
            throw new TlsException("The new truststore does not trust the current certificate, so other nodes could not connect. Replace the keystores first");
    }

    private static IEnumerable<string> AlternativeNames(X509Certificate2 certificate) =>
        certificate
            .Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => address.ToString())));
}
