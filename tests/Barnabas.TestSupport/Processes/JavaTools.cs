namespace Barnabas.Tests.Support.Processes;

/// <summary>JVM options for short-lived programs, which do not benefit from the optimizing compiler or a concurrent GC.</summary>
public static class JavaTools
{
    public const string Options = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData";

    /// <summary>The environment for Kafka's tool scripts. Not suitable for servers.</summary>
    public static IReadOnlyDictionary<string, string> Environment { get; } =
        new Dictionary<string, string> { ["KAFKA_HEAP_OPTS"] = $"-Xmx256M {Options}", ["KAFKA_JVM_PERFORMANCE_OPTS"] = Options };

    /// <summary>Returns the environment for a Kafka tool, or an empty one for any other program.</summary>
    public static IReadOnlyDictionary<string, string> EnvironmentOf(string file) =>
        System.Environment.GetEnvironmentVariable("BARNABAS_PEERS") is { Length: > 0 } peers
        && file.StartsWith(Path.Combine(peers, "kafka", "bin"), StringComparison.Ordinal)
            ? Environment
            : new Dictionary<string, string>();
}
