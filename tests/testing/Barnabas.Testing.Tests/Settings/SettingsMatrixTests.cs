using Barnabas.Configuration;
using Barnabas.Tests.Support;

namespace Barnabas.Testing.Tests.Settings;

/// <summary>
/// Runs the <see cref="MatrixWorkload"/> with each Boolean setting inverted and with each value of each enumerated setting. The cases come from the key tables,
/// so a new key joins automatically.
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

    public static TheoryData<string, string> Settings() =>
        [
            .. from table in (string[])["broker", "topic", "group"]
            from line in File.ReadLines(Path.Combine(Repository.Root, "src/common/Barnabas.Configuration/tables", $"{table}.txt"))
            let columns = line.Split(" | ")
            where columns is [_, _, _, _, _, _, "implemented", ..]
            from value in Values(type: columns[1], validValues: columns[3])
            where value != columns[2]
            select (table, $"{columns[0]}={value}"),
        ];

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

    private static string[] Values(string type, string validValues) =>
        type == "boolean" ? ["true", "false"]
        : validValues.StartsWith("one of ", StringComparison.Ordinal) ? validValues["one of ".Length..].Split(", ")
        : [];
}
