using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.Security;
using Barnabas.Connect.Tasks;
using Barnabas.Server;
using Barnabas.WebConsole.Connecting;
using Barnabas.WorkerHost;

namespace Barnabas.Cli.Verbs.Admin.Apply.Files;

/// <summary>Reads a connector from YAML, or from a file that connect-standalone accepts.</summary>
internal static partial class ConnectorFileReader
{
    // The last two are in the response to GET /connectors/NAME.
    private static readonly string[] RequestKeys = ["name", "config", "initial_state", "tasks", "type"];

    /// <summary>Whether a JSON or properties file is meant to be a connector, even if its class is missing or misspelled.</summary>
    public static bool IsConnector(string file, string text) => Path.GetFileName(Path.GetDirectoryName(file)) == "connectors" || TypicalKey().IsMatch(text);

    public static void Read(string name, YamlValue connector, Definitions found)
    {
        if (connector[ConnectorDefinition.ClassKey] is { } misplaced)
            throw misplaced.Place.Error("A connector's settings belong under the key config.");
        connector.Allowing("state", "config");
        var state = connector["state"]?.OneOf(ConnectorDefinition.Running, ConnectorDefinition.Paused, ConnectorDefinition.Stopped);
        var config = connector.Required("config").Members.ToDictionary(pair => pair.Key, pair => new Located<string>(pair.Value.Text, pair.Value.Place));
        Add(name, new(connector.Place, config, state, state ?? ConnectorDefinition.Running), found);
    }

    public static void Read(string file, string text, Definitions found)
    {
        var parsed = Parse(file);
        var lines = FindKeys(file, text).ToLookup(entry => entry.Key, entry => entry.Line);
        if (lines.Contains("config") && !parsed.Configs.ContainsKey("config"))
        {
            foreach (var key in lines.Where(key => !parsed.Configs.ContainsKey(key.Key) && !RequestKeys.Contains(key.Key)))
            {
                if (UnknownKeys.Nearest(key.Key, RequestKeys) is { } meant)
                    throw PlaceOf(key.Key).Error($"Unknown key. Did you mean {meant}?");
            }
        }
        foreach (var key in parsed.Configs.Keys.Where(key => key != "name" && lines[key].Count() > 1))
            found.Warnings.Add(new(PlaceOf(key), $"The key repeats that of line {lines[key].First()}. As in Kafka Connect, the last value applies."));
        var state = parsed.Target switch
        {
            TargetState.Paused => ConnectorDefinition.Paused,
            TargetState.Stopped => ConnectorDefinition.Stopped,
            _ => ConnectorDefinition.Running,
        };
        // The body of PUT /connectors/NAME/config needs no name.
        var name = parsed.Configs.GetValueOrDefault("name", Path.GetFileNameWithoutExtension(file)).Trim();
        var config = parsed.Configs.ToDictionary(pair => pair.Key, pair => new Located<string>(pair.Key == "name" ? name : pair.Value, PlaceOf(pair.Key)));
        Add(name, new(new(file, lines["name"].FirstOrDefault(1)), config, null, state), found);

        Place PlaceOf(string key) => new(file, lines[key].LastOrDefault(1), key);
    }

    private static void Add(string name, ConnectorDefinition connector, Definitions found)
    {
        if (name.Length == 0 || name != name.Trim() || name.Any(char.IsControl) || !ConnectWorker.IsSafeSegment(name))
            throw connector.Place.Error("A connector's name must not be empty, . or .., contain control characters, or start or end with a space.");
        if (!connector.Config.TryAdd("name", new(name, connector.Place)) && connector.Config["name"].Value != name)
            throw connector.Config["name"].Place.Error($"It differs from the connector's name, {name}.");
        if (!connector.Config.ContainsKey(ConnectorDefinition.ClassKey))
        {
            throw UnknownKeys.Nearest(ConnectorDefinition.ClassKey, connector.Config.Keys) is { } typed
                ? connector.Config[typed].Place.Error($"Unknown key. Did you mean {ConnectorDefinition.ClassKey}?")
                : connector.Place.Error($"The key {ConnectorDefinition.ClassKey} is missing.");
        }
        if (connector.Config.FirstOrDefault(pair => SecretText.IsMasked(pair.Key + pair.Value.Value)).Value is { } masked)
            throw masked.Place.Error($"The value contains {SecretText.Mask} instead of a secret. Write a config provider variable, such as ${{env:NAME}}.");
        Definitions.Add(found.Connectors, name, connector);
    }

    private static ConnectorFile Parse(string file)
    {
        try
        {
            return ConnectFiles.Connector(file);
        }
        catch (HostException error) when (error.InnerException is JsonException json)
        {
            // The parser's message can quote the rest of the file.
            throw new Place(file, (int)(json.LineNumber ?? 0) + 1).Error($"Invalid JSON at column {json.BytePositionInLine + 1}. Check quotes and commas.");
        }
        catch (Exception error) when (error is HostException or ConfigException or InvalidOperationException)
        {
            throw new Place(file).Error(error.Message.Replace($"{file}: ", "", StringComparison.Ordinal));
        }
    }

    private static List<(string Key, int Line)> FindKeys(string file, string text)
    {
        if (!text.AsSpan().TrimStart().StartsWith('{'))
            return [.. PropertiesFile.ReadLeniently(file).Select(entry => (entry.Key, entry.Line))];
        var (bytes, keys, line, counted) = (Encoding.UTF8.GetBytes(text), new List<(string, int)>(), 1, 0);
        var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true });
        while (reader.Read())
        {
            if (reader is not { TokenType: JsonTokenType.PropertyName, CurrentDepth: <= 2 })
                continue;
            line += bytes.AsSpan(counted..(int)reader.TokenStartIndex).Count((byte)'\n');
            counted = (int)reader.TokenStartIndex;
            keys.Add((reader.GetString()!, line));
        }
        return keys;
    }

    [GeneratedRegex(@"con+ec[a-z]{0,4}[._-]?cla|tasks\.max", RegexOptions.IgnoreCase | RegexOptions.NonBacktracking)]
    private static partial Regex TypicalKey();
}
