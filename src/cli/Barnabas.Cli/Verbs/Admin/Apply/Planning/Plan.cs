using System.Text.Json.Nodes;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Client.Admin;
using Barnabas.Protocol.Acls;
using Barnabas.WebConsole.Connecting;

namespace Barnabas.Cli.Verbs.Admin.Apply.Planning;

/// <summary>The changes that make a cluster match its definitions. Planning has no I/O, and depends only on the two, so any prefix can be resumed.</summary>
internal sealed class Plan
{
    public List<Change> Changes { get; } = [];

    /// <summary>The reasons why nothing may be changed.</summary>
    public List<Problem> Errors { get; } = [];

    public List<Problem> Warnings { get; } = [];

    public static Plan Of(Definitions wanted, ClusterSnapshot cluster)
    {
        var plan = new Plan();
        plan.Warnings.AddRange(wanted.Warnings);
        plan.Errors.AddRange([.. wanted.Errors, .. cluster.Errors]);
        if (plan.Errors.Count > 0)
            return plan;
        TopicPlanner.Add(plan, wanted, cluster);
        AccessPlanner.Add(plan, wanted, cluster);
        new SchemaPlanner(plan, wanted, cluster).Add();
        ConnectorPlanner.Add(plan, wanted, cluster);
        return plan;
    }
}

/// <summary>A difference in one setting, with its secrets masked. A null value is unset.</summary>
internal sealed record Difference(string Key, string? From, string? To, Place Place)
{
    /// <summary>The reason why the change loses records or cannot be undone, or null.</summary>
    public string? Risk { get; init; }
}

/// <summary>A change of one resource, which takes one request or a part of one.</summary>
internal abstract record Change(string Kind, string Name, Place Place)
{
    public bool IsCreation { get; init; }

    public IReadOnlyList<Difference> Differences { get; init; } = [];

    /// <summary>Attributes a server's message to the setting that it names, or else to the resource.</summary>
    public Problem Rejected(string message) =>
        new(Differences.Where(one => message.Contains(one.Key, StringComparison.Ordinal)).MaxBy(one => one.Key.Length)?.Place ?? Place, message);
}

internal sealed record CreateTopic(NewTopic Topic, Place Place) : Change("topic", Topic.Name, Place);

internal sealed record ConfigureTopic(string Name, IReadOnlyList<AlterConfig> Settings, Place Place) : Change("topic", Name, Place);

internal sealed record AddPartitions(string Name, int Total, Place Place) : Change("topic", Name, Place);

internal sealed record SetQuota(QuotaEntity Entity, Dictionary<string, double?> Values, Place Place) : Change("quota", $"{Entity}", Place);

internal sealed record CreateAcl(AclBinding Acl, string Name, Place Place) : Change("acl", Name, Place);

/// <summary>A request to the registry. The path is escaped.</summary>
internal sealed record RegistryChange(string Subject, HttpMethod Method, string Path, JsonObject? Body, Place Place)
    : Change(Subject == Definitions.Registry ? "registry" : "schema", Subject, Place)
{
    /// <summary>Whether the body is a schema whose compatibility the registry can test before any change.</summary>
    public bool IsTestable { get; init; }
}

internal sealed record ConfigureConnector(string Name, ConnectorDefinition Definition, ConnectorSecrets Secrets) : Change("connector", Name, Definition.Place);

internal sealed record SetConnectorState(string Name, string State, Place Place) : Change("connector", Name, Place);
