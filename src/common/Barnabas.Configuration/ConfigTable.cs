using System.Reflection;
using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration;

/// <summary>
/// Reads a table of keys. Each line defines one key: <c>name | type | default | valid values | importance | update mode | documentation</c>;
/// <c>null</c>, <c>""</c> and <c>(required)</c> denote a null, empty or missing default. Lines that begin with # are comments.
/// The broker, topic and group tables have a <see cref="ConfigKeyStatus"/> before the documentation: <c>implemented</c>,
/// <c>implemented statically</c>, <c>not applicable: REASON</c>, <c>unsupported</c> or <c>unsupported: REASON</c>.
/// </summary>
internal static class ConfigTable
{
    public static ConfigDefinition Load(string table)
    {
        var hasStatus = table is "broker" or "broker-extras" or "topic" or "group";
        return new(table, Lines(table).Select(line => ReadKey(line, hasStatus)).ToList());
    }

    internal static IEnumerable<string> Lines(string table)
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream(table + ".txt")
            ?? throw new InvalidOperationException($"There is no embedded table {table}.txt");
        using var reader = new StreamReader(stream);
        while (reader.ReadLine() is { } line)
            if (line.Length > 0 && line[0] != '#')
                yield return line;
    }

    private static ConfigKey ReadKey(string line, bool hasStatus)
    {
        var count = hasStatus ? 8 : 7;
        var cells = line.Split('|', count, StringSplitOptions.TrimEntries);
        if (cells.Length != count)
            throw new InvalidOperationException($"Expected {count} cells in this row: {line}");
        var name = cells[0];
        var status = hasStatus ? cells[6].Split(':', 2, StringSplitOptions.TrimEntries) : ["implemented"];
        var type = Enum.Parse<ConfigType>(cells[1], ignoreCase: true);
        var update = cells[5].Split(' ');
        return new ConfigKey
        {
            Name = name,
            Type = type,
            HasDefault = cells[2] != "(required)",
            Default = cells[2] switch
            {
                "null" or "(required)" => null,
                "\"\"" => "",
                var text => text,
            },
            Validator = ValidatorNotation.Parse(cells[3], type),
            Importance = Enum.Parse<ConfigImportance>(cells[4], ignoreCase: true),
            UpdateMode = update[0] switch
            {
                "read-only" => ConfigUpdateMode.ReadOnly,
                "per-broker" => ConfigUpdateMode.PerBroker,
                "cluster-wide" => ConfigUpdateMode.ClusterWide,
                var other => throw new InvalidOperationException($"{name}: unknown update mode {other}"),
            },
            IsInternal = update.Length > 1 && update[1] == "internal",
            Status = status switch
            {
                ["implemented"] => ConfigKeyStatus.Implemented,
                ["implemented statically"] => ConfigKeyStatus.ImplementedStatically,
                ["not applicable", { Length: > 0 }] => ConfigKeyStatus.NotApplicable,
                ["unsupported", ..] => ConfigKeyStatus.Unsupported,
                _ => throw new InvalidOperationException($"{name}: invalid status '{cells[6]}'"),
            },
            StatusReason = status.Length > 1 ? status[1] : null,
            Documentation = cells[^1],
        };
    }
}
