using Barnabas.Protocol.Acls;
using Barnabas.SchemaRegistry;
using Barnabas.WebConsole.Connecting;

namespace Barnabas.Cli.Verbs.Admin.Apply.Files;

/// <summary>The resources that a directory describes.</summary>
internal sealed class Definitions
{
    /// <summary>The name in <see cref="Subjects"/> of the settings of the whole registry.</summary>
    public const string Registry = "";

    public OrderedDictionary<string, TopicDefinition> Topics { get; } = [];

    public OrderedDictionary<AclBinding, Place> Acls { get; } = [];

    public OrderedDictionary<QuotaEntity, QuotaDefinition> Quotas { get; } = [];

    public OrderedDictionary<string, SubjectDefinition> Subjects { get; } = [];

    public OrderedDictionary<string, ConnectorDefinition> Connectors { get; } = [];

    public List<Problem> Errors { get; } = [];

    public List<Problem> Warnings { get; } = [];

    /// <exception cref="DefinitionException">The resource is already defined.</exception>
    public static void Add<TKey, TValue>(OrderedDictionary<TKey, TValue> all, TKey key, TValue definition)
        where TKey : notnull
        where TValue : Definition
    {
        if (!all.TryAdd(key, definition))
            throw definition.Place.Error($"It is already defined at {all[key].Place.File}:{all[key].Place.Line}.");
    }

    /// <summary>Reads one part of a directory and records its error, so that a run reports the errors of all parts.</summary>
    public void Collect(Action read)
    {
        try
        {
            read();
        }
        catch (DefinitionException error)
        {
            Errors.Add(new(error.Place, error.Message));
        }
    }
}

/// <summary>The origin of a value. The line starts at 1; it is 0, and the key is empty, for a whole file.</summary>
internal sealed record Place(string File, int Line = 0, string Key = "")
{
    /// <summary>The key as it may be printed.</summary>
    public string Key
    {
        get => ConnectorSecrets.MaskKey(field);
        init;
    } = Key;

    public DefinitionException Error(string message) => new(this, message);

    public override string ToString() => File + (Line > 0 ? $":{Line}" : "") + (Key.Length > 0 ? $": {Key}" : "");
}

/// <summary>An error or a warning. The message contains no secret.</summary>
internal sealed record Problem(Place? Place, string Message)
{
    public override string ToString() => Place is null ? Message : $"{Place}: {Message}";
}

internal sealed class DefinitionException(Place place, string message) : Exception(message)
{
    public Place Place { get; } = place;
}

internal sealed record Located<T>(T Value, Place Place);

internal abstract record Definition(Place Place);

/// <summary>A topic. A null value in its configuration removes the topic's own setting.</summary>
internal sealed record TopicDefinition(Place Place, Located<int>? Partitions, Located<int>? ReplicationFactor, Dictionary<string, Located<string?>> Config)
    : Definition(Place);

/// <summary>The quotas of an entity. A null value removes the quota.</summary>
internal sealed record QuotaDefinition(Place Place, Dictionary<string, Located<double?>> Values) : Definition(Place);

/// <summary>The clients that a quota applies to. A part is null if the entity does not have it.</summary>
internal sealed record QuotaEntity(string? User, string? ClientId, string? Ip)
{
    public const string Default = "<default>";

    /// <summary>The parts, with their keys in the files and their types in the protocol.</summary>
    public IEnumerable<(string Key, string Type, string Name)> Parts =>
        from part in ((string Key, string Type, string? Name)[])[("user", "user", User), ("client.id", "client-id", ClientId), ("ip", "ip", Ip)]
        where part.Name is not null
        select (part.Key, part.Type, part.Name!);

    public override string ToString() => string.Join(", ", Parts.Select(part => $"{part.Key} {part.Name}"));
}

/// <summary>A subject, or the whole registry. The versions are in ascending order.</summary>
internal sealed record SubjectDefinition(Place Place, Dictionary<string, Located<string>> Settings, Located<string>? Mode, List<VersionDefinition> Versions)
    : Definition(Place)
{
    public const string Compatibility = "compatibility";

    public static IReadOnlyList<string> SettingKeys { get; } = [Compatibility, "compatibilityPolicy", "compatibilityGroup", "normalize", "validateNewSchemas"];
}

/// <summary>A schema. The registry assigns the version number and the ID if they are null. A deleted schema has both.</summary>
internal sealed record VersionDefinition(Place Place, SchemaDefinition Schema, int? Version, int? Id, bool IsDeleted)
{
    /// <inheritdoc cref="Planning.StoredSchema.MaxId"/>
    public int? MaxId { get; init; }
}

/// <summary>A connector. Its states are RUNNING, PAUSED or STOPPED; a null <see cref="State"/> leaves that of an existing connector unchanged.</summary>
internal sealed record ConnectorDefinition(Place Place, Dictionary<string, Located<string>> Config, string? State, string InitialState) : Definition(Place)
{
    public const string ClassKey = "connector.class";
    public const string Running = "RUNNING";
    public const string Paused = "PAUSED";
    public const string Stopped = "STOPPED";

    public Dictionary<string, string> Values => Config.ToDictionary(pair => pair.Key, pair => pair.Value.Value);

    /// <summary>Returns the shortest alias of a connector class, by which its spellings can be compared.</summary>
    public static string AliasOf(string? plugin) => (plugin ?? "").Trim().Split('.')[^1].Replace("Connector", "", StringComparison.Ordinal);
}
