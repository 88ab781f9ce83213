using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Client.Admin;
using Barnabas.Operations.Diagnostics;
using Barnabas.Protocol.Acls;
using Barnabas.SchemaRegistry;
using Barnabas.WebConsole.Connecting;

namespace Barnabas.Cli.Verbs.Admin.Apply.Planning;

/// <summary>The resources that were read from a cluster. A resource that was requested and is in neither a collection nor an error does not exist.</summary>
internal sealed class ClusterSnapshot
{
    public Dictionary<string, StoredTopic> Topics { get; } = [];

    public HashSet<AclBinding> Acls { get; } = [];

    public Dictionary<QuotaEntity, IReadOnlyDictionary<string, double>> Quotas { get; } = [];

    /// <summary>Includes the requested subjects that have no versions, and <see cref="Definitions.Registry"/>.</summary>
    public Dictionary<string, StoredSubject> Subjects { get; } = [];

    /// <summary>The schemas that have the IDs which the definitions ask for.</summary>
    public Dictionary<(string Context, int Id), SchemaDefinition> SchemasById { get; } = [];

    public Dictionary<string, StoredConnector> Connectors { get; } = [];

    /// <summary>The configurations of the connectors that the definitions omit, if a new connector has their class.</summary>
    public Dictionary<string, ConnectorSecrets> OmittedConnectors { get; } = [];

    /// <summary>The secrets of each connector in the definitions, according to the worker's plugins.</summary>
    public Dictionary<string, ConnectorSecrets> DefinedSecrets { get; } = [];

    /// <summary>The reads that failed.</summary>
    public List<Problem> Errors { get; } = [];
}

internal sealed record StoredTopic(int Partitions, int ReplicationFactor, Dictionary<string, ConfigEntry> Config)
{
    /// <summary>The topic's own settings, without the throttles that a reassignment sets temporarily.</summary>
    public IEnumerable<ConfigEntry> Overrides =>
        Config
            .Values.Where(entry =>
                entry.Source == ConfigEntrySource.DynamicTopicConfig && !entry.Name.EndsWith(".throttled.replicas", StringComparison.Ordinal)
            )
            .OrderBy(entry => entry.Name, StringComparer.Ordinal);
}

/// <summary>A subject's own settings and mode, and its versions in ascending order.</summary>
internal sealed record StoredSubject(Dictionary<string, string> Settings, string? Mode, List<StoredSchema> Versions)
{
    /// <summary>The names of the settings and fields that a definition cannot express, such as ruleSet.</summary>
    public IReadOnlyList<string> Unsupported { get; init; } = [];

    /// <summary>Returns the prefix of a subject's context, in which IDs are unique. It is empty for the default context.</summary>
    public static string ContextOf(string subject) => subject.StartsWith(":.", StringComparison.Ordinal) ? subject[..(subject.IndexOf(':', 1) + 1)] : "";

    /// <summary>Returns the subject that a schema of <paramref name="referrer"/> refers to. A name without a context is in the referrer's context.</summary>
    public static string TargetOf(string referrer, SchemaReference reference) =>
        ContextOf(reference.Subject) switch
        {
            "" => ContextOf(referrer) + reference.Subject,
            ":.:" => reference.Subject[":.:".Length..],
            _ => reference.Subject,
        };
}

/// <summary>A version of a subject. The ID is null if the registry has yet to assign it.</summary>
internal sealed record StoredSchema(int Version, int? Id, SchemaDefinition Schema, bool IsDeleted = false)
{
    /// <summary>The highest ID that the registry has assigned in this context, if no schema has it now. Records may still carry it.</summary>
    public int? MaxId { get; init; }
}

internal sealed record StoredConnector(ConnectorSecrets Secrets, ConnectorState Status);
