using Barnabas.Configuration;
using Barnabas.Testing.Tests.Replication;
using Barnabas.Tests.Support;

namespace Barnabas.Testing.Tests.Settings;

/// <summary>
/// Runs the <see cref="MatrixWorkload"/> with each Boolean setting inverted and with each value of each enumerated setting. The cases come from the key tables,
/// so a new key joins automatically. A run without the long scenarios has a twelfth of them.
/// </summary>
public sealed class SettingsMatrixTests
{
    // The settings that contradict the rest of the test cluster's configuration, with the error that must say so.
    private static readonly Dictionary<string, string> s_rejected = new()
    {
        ["barnabas.controller.listener.enable=false"] = "barnabas.controller.listener.enable",
        ["security.inter.broker.protocol=SSL"] = "security.inter.broker.protocol",
        ["security.inter.broker.protocol=SASL_PLAINTEXT"] = "security.inter.broker.protocol",
        ["security.inter.broker.protocol=SASL_SSL"] = "security.inter.broker.protocol",
    };

    public static TheoryData<string, string> Settings() => [.. AllSettings().Where((_, index) => LongScenario.IsIncluded || index % 12 == 0)];

    [Theory]
    [MemberData(nameof(Settings))]
    public void The_workload_passes_with_each_setting(string table, string setting)
    {
        if (s_rejected.TryGetValue(setting, out var error))
            Assert.Contains(error, Assert.Throws<ConfigException>(Run).Message, StringComparison.Ordinal);
        else
            Run();

        void Run() => new MatrixWorkload(broker: In("broker"), topic: In("topic"), group: In("group")).Run();
        string[] In(string name) => table == name ? [setting] : [];
    }

    [Fact]
    public void A_cluster_works_with_every_long_duration_at_its_maximum()
    {
        var scenario = new ReplicationScenario(3, Maxima("broker"));
        scenario.Create("events", [1, 2, 3], partitions: 1, Maxima("topic"));
        scenario.Produce("events", 3);
        scenario.Stop(scenario.Cluster.Nodes[scenario.Cluster.Controller!.Value - 1]);
        scenario.Produce("events", 3);
        Assert.Equal(6, scenario.Replica(scenario.Registration("events").Leader, "events")!.Log.HighWatermark);
        scenario.Delete("events");

        static string[] Maxima(string table) =>
            [
                .. from columns in ImplementedKeys(table)
                where columns[1] == "long" && columns[0].Split('.')[^1] is "ms" or "seconds"
                select $"{columns[0]}={long.MaxValue}",
            ];
    }

    private static IEnumerable<(string Table, string Setting)> AllSettings() =>
        from table in (string[])["broker", "topic", "group"]
        from columns in ImplementedKeys(table)
        from value in Values(type: columns[1], validValues: columns[3])
        // The workload compacts a topic, which rules out tiered storage. That has its own scenarios.
        where value != columns[2] && columns[0] != "remote.storage.enable"
        select (table, $"{columns[0]}={value}");

    private static IEnumerable<string[]> ImplementedKeys(string table) =>
        File.ReadLines(Path.Combine(Repository.Root, "src/common/Barnabas.Configuration/tables", $"{table}.txt"))
            .Select(line => line.Split(" | "))
            .Where(columns => columns is [_, _, _, _, _, _, "implemented", ..]);

    private static string[] Values(string type, string validValues) =>
        type == "boolean" ? ["true", "false"]
        : validValues.StartsWith("one of ", StringComparison.Ordinal) ? validValues["one of ".Length..].Split(", ")
        : [];
}
