using System.Text;
using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli;

/// <summary>Builds <c>barnabas --help</c>: the basic commands with summaries, then the rest by category. Fits an 80x40 terminal.</summary>
internal static class VerbHelp
{
    /// <summary>All commands, by category.</summary>
    public static IReadOnlyList<(string Title, IReadOnlyList<string> Verbs)> Groups { get; } =
    [
        ("Begin", ["start", "topics", "console-producer", "console-consumer", "consumer-groups", "explain", "console", "demo", "stop"]),
        ("Records", ["query", "get-offsets", "delete-records", "dead-letters", "console-share-consumer", "transactions"]),
        (
            "Schemas",
            [
                "avro-console-producer",
                "avro-console-consumer",
                "protobuf-console-producer",
                "protobuf-console-consumer",
                "json-schema-console-producer",
                "json-schema-console-consumer",
            ]
        ),
        ("Groups", ["groups", "share-groups", "streams-groups", "streams-application-reset"]),
        ("Settings", ["apply", "export", "configs", "acls", "delegation-tokens", "features", "client-metrics"]),
        (
            "Nodes",
            [
                "server-start",
                "server-stop",
                "storage",
                "zookeeper-server-start",
                "zookeeper-server-stop",
                "zookeeper-shell",
                "schema-registry-start",
                "schema-registry-stop",
                "schema-registry-password",
                "rest-start",
                "rest-stop",
            ]
        ),
        ("Cluster", ["cluster", "metadata-quorum", "broker-api-versions", "reassign-partitions", "leader-election", "preferred-replica-election"]),
        ("Disks", ["log-dirs", "tiered-storage", "dump-log", "metadata-shell", "replica-verification"]),
        ("Connect", ["connect-distributed", "connect-standalone", "connect-plugin-path", "fms"]),
        ("Mirror", ["mirror", "connect-mirror-maker", "mirror-maker"]),
        ("Measure", ["producer-perf-test", "consumer-perf-test", "share-consumer-perf-test", "e2e-latency", "jmx"]),
        ("Test", ["verifiable-producer", "verifiable-consumer", "verifiable-share-consumer", "trogdor"]),
        ("Shell", ["completion", "run-class"]),
    ];

    public static string Text()
    {
        var text = new StringBuilder();
        text.AppendLine("usage: barnabas COMMAND [OPTION...]    COMMAND --help lists its options");
        text.AppendLine();
        var (_, begin) = Groups[0];
        var width = begin.Max(name => name.Length) + 4;
        foreach (var name in begin)
            Row(text, name, VerbCatalog.TryFind(name, out var entry) ? entry.Summary : "", width);
        text.AppendLine();
        width = Groups.Max(group => group.Title.Length) + 4;
        foreach (var (title, verbs) in Groups.Skip(1))
            Row(text, title, string.Join("  ", verbs), width);
        return text.ToString();
    }

    private static void Row(StringBuilder text, string left, string right, int width) => text.Append(ArgumentPage.Row("  " + left, right, 2 + width));
}
