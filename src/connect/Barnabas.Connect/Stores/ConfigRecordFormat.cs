using System.Globalization;
using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tasks;
using Fields = System.Collections.Generic.IReadOnlyDictionary<object, object?>;

namespace Barnabas.Connect.Stores;

/// <summary>The keys and JSON values of the config topic, as Kafka Connect writes them.</summary>
internal static class ConfigRecordFormat
{
    private const string ConnectorPrefix = "connector-";
    private const string TaskPrefix = "task-";
    private const string CommitPrefix = "commit-";
    private const string TargetPrefix = "target-state-";
    private const string RestartPrefix = "restart-connector-";
    private const string TaskCountPrefix = "tasks-fencing-";
    private const string LoggerPrefix = "logger-cluster-";
    private const string SessionKeyKey = "session-key";
    private const string LinkField = "task-configs";

    public static KeyValuePair<byte[], byte[]?> Write(string topic, ConfigRecord record)
    {
        var (key, value) = FieldsOf(record);
        var bytes = value is null ? null : JsonConverter.WithoutSchemas().FromConnectData(topic, ConnectHeaders.Empty, null, value);
        return KeyValuePair.Create(Encoding.UTF8.GetBytes(key), bytes);
    }

    /// <returns>Null for an unknown key, and for a tombstone that has no meaning.</returns>
    /// <exception cref="DataException">The value is invalid.</exception>
    public static ConfigRecord? Read(string topic, string key, byte[]? bytes)
    {
        var parsed = JsonConverter.WithoutSchemas().ToConnectData(topic, ConnectHeaders.Empty, bytes).Value;
        var value = parsed is null ? null : parsed as Fields ?? throw new DataException("the value is not a JSON object");
        if (After(ConnectorPrefix) is { } connector)
            return new ConfigRecord.Connector(connector, PropertiesOf(value), LinkOf(value));
        if (After(TargetPrefix) is { } target)
            return new ConfigRecord.Target(target, TargetOf(value));
        if (After(TaskPrefix) is { } task)
            return new ConfigRecord.TaskConfig(TaskIdOf(task), PropertiesOf(value));
        if (value is null)
            return null;
        if (After(CommitPrefix) is { } commit)
            return new ConfigRecord.Commit(commit, CountOf(value, "tasks"));
        if (After(TaskCountPrefix) is { } fenced)
            return new ConfigRecord.TaskCount(fenced, CountOf(value, "task-count"));
        if (After(LoggerPrefix) is { } logger && value.GetValueOrDefault("level") is string level)
            return new ConfigRecord.LoggerLevel(logger, level);
        if (After(RestartPrefix) is { } restart)
        {
            return new ConfigRecord.Restart(
                new RestartRequest(restart, value.GetValueOrDefault("only-failed") is true, value.GetValueOrDefault("include-tasks") is true)
            );
        }

        return key == SessionKeyKey ? new ConfigRecord.Session(SessionKeyOf(value)) : null;

        string? After(string prefix) => key.StartsWith(prefix, StringComparison.Ordinal) ? key[prefix.Length..] : null;
    }

    /// <summary>Parses <c>CONNECTOR-TASK</c>.</summary>
    /// <exception cref="DataException">The text has no task number.</exception>
    public static ConnectorTaskId TaskIdOf(string text) =>
        text.LastIndexOf('-') is > 0 and var dash && int.TryParse(text.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var task)
            ? new ConnectorTaskId(text[..dash], task)
            : throw new DataException("the key has no task number");

    private static (string Key, Dictionary<object, object?>? Value) FieldsOf(ConfigRecord record) =>
        record switch
        {
            ConfigRecord.Connector connector => (ConnectorPrefix + connector.Name, Properties(connector.Configs, connector.Link)),
            ConfigRecord.TaskConfig task => ($"{TaskPrefix}{task.Id.Connector}-{task.Id.Task}", Properties(task.Configs, TaskLink.Unknown)),
            ConfigRecord.Commit commit => (CommitPrefix + commit.Name, new() { ["tasks"] = commit.Count }),
            ConfigRecord.TaskCount count => (TaskCountPrefix + count.Name, new() { ["task-count"] = count.Count }),
            ConfigRecord.LoggerLevel level => (LoggerPrefix + level.Logger, new() { ["level"] = level.Level }),
            ConfigRecord.Restart { Request: var request } => (
                RestartPrefix + request.Connector,
                new() { ["include-tasks"] = request.IncludeTasks, ["only-failed"] = request.OnlyFailed }
            ),
            ConfigRecord.Session { Key: var key } => (
                SessionKeyKey,
                new()
                {
                    ["key"] = Convert.ToBase64String(key.Key),
                    ["algorithm"] = key.Algorithm,
                    ["creation-timestamp"] = key.CreatedMs,
                }
            ),

            // Workers older than KIP-875 read only "state", which has no STOPPED.
            ConfigRecord.Target target => (
                TargetPrefix + target.Name,
                target.State is not { } state
                    ? null
                    : new() { ["state"] = state == TargetState.Started ? "STARTED" : "PAUSED", ["state.v2"] = state.ToString().ToUpperInvariant() }
            ),
        };

    private static Dictionary<object, object?>? Properties(IReadOnlyDictionary<string, string>? configs, TaskLink link)
    {
        if (configs is null)
            return null;
        var value = new Dictionary<object, object?> { ["properties"] = configs.ToDictionary(pair => (object)pair.Key, pair => (object?)pair.Value) };
        if (link != TaskLink.Unknown)
            value[LinkField] = link.ToString().ToUpperInvariant();
        return value;
    }

    private static Dictionary<string, string>? PropertiesOf(Fields? value)
    {
        if (value is null)
            return null;
        if (value.GetValueOrDefault("properties") is not Fields properties)
            throw new DataException("it has no properties");
        return properties.Where(pair => pair.Value is not null).ToDictionary(pair => (string)pair.Key, pair => ValueText.Of(pair.Value!));
    }

    private static TaskLink LinkOf(Fields? value) => NameOf<TaskLink>(value?.GetValueOrDefault(LinkField)) ?? TaskLink.Unknown;

    private static TargetState? TargetOf(Fields? value) =>
        value is null
            ? null
            : NameOf<TargetState>(value.GetValueOrDefault("state.v2") ?? value.GetValueOrDefault("state")) ?? throw new DataException("it has no target state");

    private static T? NameOf<T>(object? field)
        where T : struct, Enum => Enum.TryParse<T>(field as string, ignoreCase: true, out var parsed) && Enum.IsDefined(parsed) ? parsed : null;

    private static int CountOf(Fields value, string field) =>
        value.GetValueOrDefault(field) is long count and >= 0 and <= int.MaxValue ? (int)count : throw new DataException("it has no valid number of tasks");

    private static SessionKey SessionKeyOf(Fields value)
    {
        if (
            value.GetValueOrDefault("key") is not string key
            || value.GetValueOrDefault("algorithm") is not string algorithm
            || value.GetValueOrDefault("creation-timestamp") is not long created
        )
        {
            throw new DataException("it is not a session key");
        }

        var bytes = new byte[key.Length];
        if (!Convert.TryFromBase64String(key, bytes, out var length))
            throw new DataException("its key is not in Base64");
        return new SessionKey(bytes[..length], algorithm, created);
    }
}
