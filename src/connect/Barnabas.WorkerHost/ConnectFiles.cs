using System.Text.Json;
using Barnabas.Configuration;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Tasks;
using Barnabas.Server;

namespace Barnabas.WorkerHost;

/// <summary>A connector definition read from a file.</summary>
/// <param name="Path">The file.</param>
/// <param name="Configs">The connector's configuration.</param>
/// <param name="Target">The connector's initial target state.</param>
internal sealed record ConnectorFile(string Path, IReadOnlyDictionary<string, string> Configs, TargetState Target);

/// <summary>Reads connector files: properties, a JSON map, or the REST API's <c>{"name":…,"config":{…},"initial_state":…}</c> format.</summary>
internal static class ConnectFiles
{
    private static readonly JsonDocumentOptions Json = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    public static ConnectorFile Connector(string file)
    {
        if (!File.Exists(file))
            return Running(file, ConfigFile.Load(file));
        if (!file.EndsWith(".json", StringComparison.OrdinalIgnoreCase) && !PropertiesFile.ReadText(file).AsSpan().TrimStart().StartsWith("{"))
            return Running(file, PropertiesFile.Load(file));
        try
        {
            using var document = JsonDocument.Parse(TextFile.Read(file), Json);
            var root = document.RootElement;
            if (root.ValueKind != JsonValueKind.Object)
                throw new HostException($"{file} must contain one JSON object");
            if (!root.TryGetProperty("config", out var config) || config.ValueKind != JsonValueKind.Object)
                return Running(file, Map(file, root));
            var configs = Map(file, config);
            if (
                root.TryGetProperty("name", out var name)
                && TextOf(file, "name", name) is { } given
                && !configs.TryAdd("name", given)
                && configs["name"] != given
            )
                throw new HostException($"{file}: the name {given} does not match the name {configs["name"]} in config");
            var state = root.TryGetProperty("initial_state", out var initial) ? TextOf(file, "initial_state", initial) : null;
            return new ConnectorFile(
                file,
                configs,
                InitialState.Parse(state) ?? throw new HostException($"{file}: the initial_state {state} is not one of RUNNING, PAUSED, STOPPED")
            );
        }
        catch (JsonException error)
        {
            throw new HostException($"{file} is not valid JSON: {error.Message}", error);
        }
    }

    private static ConnectorFile Running(string file, IReadOnlyDictionary<string, string> configs) => new(file, configs, TargetState.Started);

    // As in the REST API, the last duplicate key wins and null means unset.
    private static Dictionary<string, string> Map(string file, JsonElement json)
    {
        var configs = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var property in json.EnumerateObject())
        {
            if (TextOf(file, property.Name, property.Value) is { } value)
                configs[property.Name] = value;
            else
                configs.Remove(property.Name);
        }

        return configs;
    }

    // Keep the original text of numbers and booleans: true, 1.50.
    private static string? TextOf(string file, string name, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => value.GetString(),
            JsonValueKind.Null => null,
            JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
            _ => throw new HostException($"{file}: the value of {name} must be a string, number or boolean"),
        };
}
