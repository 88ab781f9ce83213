using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Transport.Sasl;

namespace Barnabas.Client.Options;

/// <summary>Converts values from their .NET spelling, such as a <see cref="TimeSpan"/> or the name of an enum member, to Kafka's.</summary>
internal static class SettingValues
{
    public const string AssignmentStrategy = "partition.assignment.strategy";

    // Kafka's values, which match in any case and without separators.
    private static readonly Dictionary<string, string[]> AllowedValues = new(StringComparer.Ordinal)
    {
        ["client.dns.lookup"] = ["use_all_dns_ips", "resolve_canonical_bootstrap_servers_only"],
        ["isolation.level"] = ["read_committed", "read_uncommitted"],
        [AssignmentStrategy] = ["range", "roundrobin", "sticky", "cooperative-sticky"],
        ["processing.guarantee"] = ["at_least_once", "exactly_once_v2"],
        [SecuritySettings.Mechanism] =
        [
            SaslMechanisms.Plain,
            SaslMechanisms.ScramSha256,
            SaslMechanisms.ScramSha512,
            SaslMechanisms.OAuthBearer,
            SaslMechanisms.Gssapi,
        ],
        ["security.protocol"] = ["SASL_PLAINTEXT", "SASL_SSL"],
        ["share.acquire.mode"] = ["batch_optimized", "record_limit"],
        ["topology.optimization"] = ["all", "none", "reuse.ktable.source.topics", "merge.repartition.topics", "single.store.self.join"],
    };

    /// <summary>Converts a value to the string form that Kafka uses.</summary>
    /// <exception cref="ConfigException">The value is invalid in every spelling.</exception>
    public static string Convert(ConfigKey key, string text, string path)
    {
        if (
            key.Name.EndsWith(".ms", StringComparison.Ordinal)
            && text.Contains(':', StringComparison.Ordinal)
            && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var duration)
        )
        {
            text = duration.TotalMilliseconds.ToString("0", CultureInfo.InvariantCulture);
        }

        ConfigException? firstError = null;
        foreach (var candidate in (string[])[Respell(key.Name, text), text.ToLowerInvariant(), text.ToUpperInvariant()])
        {
            try
            {
                key.Parse(candidate);
                return candidate;
            }
            catch (ConfigException error)
            {
                firstError ??= error;
            }
        }

        throw new ConfigException($"{path}: {firstError!.Message}");
    }

    /// <summary>Replaces the names of enum members in a value or comma-separated list with Kafka's. Other text is returned unchanged.</summary>
    public static string Respell(string key, string text) =>
        (key, SettingNames.Normalize(text)) switch
        {
            ("acks", "none") => "0",
            ("acks", "leader") => "1",
            ("auto.offset.reset", "error") => "none",
            ("partitioner.class", "roundrobin") => Producer.Partitioners.RoundRobinClass,
            ("partitioner.class", "consistentrandom") => Producer.Partitioners.ConsistentRandom,
            // librdkafka's name for Java's default partitioner.
            ("partitioner.class", "murmur2random") => "",
            ("ssl.endpoint.identification.algorithm", "none") => "",
            ("ssl.endpoint.identification.algorithm", "https") => "https",
            _ when AllowedValues.TryGetValue(key, out var allowed) => string.Join(',', text.Split(',').Select(item => Match(allowed, item))),
            _ => text,
        };

    private static string Match(string[] allowed, string item) =>
        Array.Find(allowed, word => SettingNames.Normalize(word) == SettingNames.Normalize(item.Trim())) ?? item;
}
