using Barnabas.Client.Admin;

namespace Barnabas.Operations.Health;

/// <summary>Reports the certificates of listeners that expire, and the replacements that a node has rejected. Performs no I/O.</summary>
internal static class CertificateChecks
{
    private const string Renew = "Replace the key store file, including its intermediate certificates. New connections use it within a second.";

    private static readonly TimeSpan NoticePeriod = TimeSpan.FromDays(30);
    private static readonly TimeSpan WarningPeriod = TimeSpan.FromDays(7);

    public static IEnumerable<Finding> Run(IReadOnlyList<(int Node, ListenerCertificate Certificate)> certificates, DateTimeOffset now) =>
        [
            .. from entry in certificates
            where entry.Certificate.ExpiresAt - now < NoticePeriod
            orderby entry.Certificate.ExpiresAt
            group entry.Node by (entry.Certificate.Listener, entry.Certificate.ExpiresAt) into nodes
            select DescribeExpiry(Printable(nodes.Key.Listener), nodes.Key.ExpiresAt, nodes, now),
            .. from entry in certificates
            where entry.Certificate.ReloadError.Length > 0
            group entry.Node by (entry.Certificate.Listener, entry.Certificate.ReloadError) into nodes
            select Finding.ForNodes(
                Severity.Warning,
                "certificate-not-replaced",
                $"Nodes whose listener {Printable(nodes.Key.Listener)} keeps its previous certificate",
                nodes,
                $"Correct the store before the node restarts: {Printable(nodes.Key.ReloadError).TrimEnd('.')}."
            )!,
        ];

    /// <summary>Names the brokers that do not report certificates. Neither do they report what Barnabas's other extensions contain.</summary>
    public static Finding? Unsupported(IEnumerable<int> nodes) =>
        Finding
            .ForNodes(
                Severity.Info,
                "checks-unsupported",
                "Brokers that do not report expiring certificates, damaged replicas or stalled dead letter queues",
                nodes,
                "Only Barnabas brokers report them. Check the logs and certificates of these brokers."
            )
            ?.AsUnknown();

    public static Finding Incomplete(string reason) =>
        Finding.Unknown(Severity.Warning, "certificates-unchecked", $"The certificates of the listeners were not checked: {reason}", "Run the command again.");

    private static Finding DescribeExpiry(string listener, DateTimeOffset expiry, IEnumerable<int> nodes, DateTimeOffset now) =>
        expiry < now
            ? Finding.ForNodes(Severity.Critical, "certificate-expired", $"Nodes whose certificate of listener {listener} expired at {expiry:u}", nodes, Renew)!
            : Finding.ForNodes(
                expiry - now < WarningPeriod ? Severity.Warning : Severity.Info,
                "certificate-expiring",
                $"Nodes whose certificate of listener {listener} expires at {expiry:u}",
                nodes,
                Renew
            )!;

    private static string Printable(string text) => string.Concat(text.Select(static letter => char.IsControl(letter) ? ' ' : letter));
}
