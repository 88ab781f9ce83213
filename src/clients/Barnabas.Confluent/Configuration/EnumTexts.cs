using System.Globalization;

namespace Confluent.Kafka;

/// <summary>Converts between enum values and librdkafka's strings.</summary>
internal static class EnumTexts
{
    // Values that are not listed use the lowercase member name.
    private static readonly Dictionary<Enum, string> Texts = new()
    {
        [SaslMechanism.Gssapi] = "GSSAPI",
        [SaslMechanism.Plain] = "PLAIN",
        [SaslMechanism.ScramSha256] = "SCRAM-SHA-256",
        [SaslMechanism.ScramSha512] = "SCRAM-SHA-512",
        [SaslMechanism.OAuthBearer] = "OAUTHBEARER",
        [SecurityProtocol.SaslPlaintext] = "sasl_plaintext",
        [SecurityProtocol.SaslSsl] = "sasl_ssl",
        [Partitioner.ConsistentRandom] = "consistent_random",
        [Partitioner.Murmur2Random] = "murmur2_random",
        [PartitionAssignmentStrategy.CooperativeSticky] = "cooperative-sticky",
        [IsolationLevel.ReadUncommitted] = "read_uncommitted",
        [IsolationLevel.ReadCommitted] = "read_committed",
        [ClientDnsLookup.UseAllDnsIps] = "use_all_dns_ips",
        [ClientDnsLookup.ResolveCanonicalBootstrapServersOnly] = "resolve_canonical_bootstrap_servers_only",
        [SaslOauthbearerMetadataAuthenticationType.AzureIMDS] = "azure_imds",
        [SaslOauthbearerMetadataAuthenticationType.AwsIam] = "aws_iam",
    };

    public static string ToText(Enum member)
    {
        if (member is Acks acks)
            return ((int)acks).ToString(CultureInfo.InvariantCulture);
        return Texts.TryGetValue(member, out var text) ? text : member.ToString().ToLowerInvariant();
    }

    public static object Parse(Type type, string text)
    {
        // The enum can hold only one assignor, so use the last one in a list.
        var plain = text[(text.LastIndexOf(',') + 1)..].Replace("_", "", StringComparison.Ordinal).Trim();
        if (!int.TryParse(plain, NumberStyles.Integer, CultureInfo.InvariantCulture, out _))
            plain = plain.Replace("-", "", StringComparison.Ordinal);
        return Enum.Parse(type, plain, ignoreCase: true);
    }
}
