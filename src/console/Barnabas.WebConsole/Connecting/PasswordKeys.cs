using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Barnabas.WebConsole.Connecting;

/// <summary>Finds the keys that a connector's plugins define with the type PASSWORD, and caches the definitions. Thread-safe.</summary>
internal sealed partial class PasswordKeys(ConnectWorker worker, TimeProvider time)
{
    private const int MaxPlugins = 1_000;
    private const int MaxPluginsPerConnector = 100;
    private const int MaxClassLength = 500;

    private static readonly TimeSpan CacheTime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (string[] Keys, long At)> _plugins = new(StringComparer.Ordinal);

    /// <returns>The keys, or null if the worker does not describe the connector's class.</returns>
    /// <exception cref="HttpRequestException">The worker is unreachable.</exception>
    public async Task<IReadOnlySet<string>?> FindAsync(IReadOnlyDictionary<string, string> config, CancellationToken stop)
    {
        var nested = config.Select(pair => (Match: NestedPlugin().Match(pair.Key), Class: pair.Value)).Where(plugin => plugin.Match.Success).ToList();
        if (nested.Count > MaxPluginsPerConnector || !config.TryGetValue("connector.class", out var connector))
            return null;
        if (await OfPluginAsync(connector.Trim(), isConnector: true, stop) is not { } own)
            return null;
        var keys = own.ToHashSet(StringComparer.Ordinal);
        foreach (var (match, plugin) in nested)
        {
            if (await OfPluginAsync(plugin.Trim(), isConnector: false, stop) is not { } names)
                return null;
            keys.UnionWith(names.Select(name => $"{match.Groups["prefix"].Value}.{name}"));
        }
        return keys;
    }

    private async Task<string[]?> OfPluginAsync(string plugin, bool isConnector, CancellationToken stop)
    {
        if (plugin.Length > MaxClassLength || !ConnectWorker.IsSafeSegment(plugin))
            return isConnector ? null : [];
        var entry = (isConnector ? "connector:" : "other:") + plugin;
        lock (_gate)
        {
            if (_plugins.TryGetValue(entry, out var cached) && time.GetElapsedTime(cached.At) < CacheTime)
                return cached.Keys;
        }
        if (await DefinitionsAsync(plugin, isConnector, stop) is not { } definitions)
            return null;
        string[] keys = [.. definitions.Where(key => key?["type"]?.ToString() == "PASSWORD").Select(key => key!["name"]?.ToString() ?? "")];
        lock (_gate)
        {
            if (_plugins.Count >= MaxPlugins)
                _plugins.Clear();
            _plugins[entry] = (keys, time.GetTimestamp());
        }
        return keys;
    }

    private async Task<IEnumerable<JsonNode?>?> DefinitionsAsync(string plugin, bool isConnector, CancellationToken stop)
    {
        var response = await worker.GetAsync(["connector-plugins", plugin, "config"], stop);
        if (response is { IsSuccess: true, Body: JsonArray definitions })
            return definitions;
        // Many converters and transformations have no definition. Their secrets are recognized by name only.
        if (!isConnector)
            return response.Status is 400 or 404 ? [] : null;
        // Before Kafka 3.2, only validation returns the definitions. It requires topics for a sink connector.
        var minimal = new JsonObject { ["connector.class"] = plugin, ["topics"] = "none" };
        response = await worker.SendAsync("PUT", ["connector-plugins", plugin, "config", "validate"], "", minimal, stop);
        return response is { IsSuccess: true, Body: JsonObject result } && result["configs"] is JsonArray fields
            ? fields.Select(field => field?["definition"])
            : null;
    }

    [GeneratedRegex(@"^(?:(?<prefix>(?:transforms|predicates)\..+)\.type|(?<prefix>(?:key|value|header)\.converter))$")]
    private static partial Regex NestedPlugin();
}
