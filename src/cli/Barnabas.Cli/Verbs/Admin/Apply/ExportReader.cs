using System.Text.RegularExpressions;
using Barnabas.Cli.Verbs.Admin.Apply.Clients;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Cli.Verbs.Admin.Apply.Planning;
using Barnabas.Operations.Probing;
using Barnabas.WebConsole.Connecting;

namespace Barnabas.Cli.Verbs.Admin.Apply;

/// <summary>Reads all resources of a cluster for an export. Whatever exists, or may exist, and cannot be exported becomes an error of the snapshot.</summary>
internal sealed partial class ExportReader(ClusterClients cluster)
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(15);

    public ClusterSnapshot Snapshot { get; } = new();

    /// <summary>The topics that a service or a Streams application creates itself, and that the snapshot omits.</summary>
    public SortedSet<string> InternalTopicNames { get; } = new(StringComparer.Ordinal);

    public bool HasReadRegistry { get; private set; }

    public bool HasReadConnect { get; private set; }

    public async Task ReadAsync()
    {
        var listed = await cluster.Admin.ListTopicsAsync(cancellationToken: cluster.Stop);
        await cluster.Kafka.ReadTopicsAsync(listed.Select(topic => (topic.Name, (Place?)null)), Snapshot);
        if (await cluster.Kafka.ReadAclsAsync(null, Snapshot))
            await FindHiddenTopicsAsync();
        await cluster.Kafka.ReadQuotasAsync(null, Snapshot);
        var owners = await RemoveInternalTopicsAsync();
        foreach (var (name, topic) in Snapshot.Topics)
            Snapshot.Errors.AddRange(topic.Overrides.Where(entry => entry.Value is null).Select(entry => Gap($"The topic {name} hides its {entry.Name}.")));

        if (cluster.Addresses.Registry is not null || owners.Contains(TopicOwner.SchemaRegistry))
            await cluster.ReadRegistryAsync(Snapshot, ReadSubjectsAsync);
        if (cluster.Addresses.Connect is not null || owners.Contains(TopicOwner.Connect))
        {
            await cluster.ReadConnectAsync(Snapshot, async () =>
            {
                await cluster.Connect.ReadAsync(await cluster.Connect.ListAsync(), Snapshot);
                HasReadConnect = true;
            });
        }
        // A key cannot be a variable, and the connector would publish the columns unmasked without it.
        foreach (var (name, _) in Snapshot.Connectors.Where(pair => ConnectorSecrets.SaltedKeys(pair.Value.Secrets.Config.Keys).Count > 0).ToList())
        {
            Snapshot.Connectors.Remove(name);
            Snapshot.Errors.Add(Gap($"The connector {name} has a secret salt in the name of a column.mask.hash setting, so it cannot be exported."));
        }
    }

    private static Problem Gap(string message) => new(null, message);

    private async Task ReadSubjectsAsync()
    {
        await cluster.Registry.ReadAsync(await cluster.Registry.ListAsync(), Snapshot);
        await cluster.Registry.ReadMaxIdsAsync(Snapshot);
        HasReadRegistry = true;
        if (!await cluster.Registry.MayReadAsync(HiddenTopics.UnusedName))
            Snapshot.Errors.Add(Gap("The registry's user may not read all subjects, so it may not see some."));
        foreach (var (name, subject) in Snapshot.Subjects.Where(pair => pair.Value.Unsupported.Count > 0))
        {
            var owner = name == Definitions.Registry ? "The registry" : $"The subject {name}";
            Snapshot.Errors.Add(Gap($"{owner} has {string.Join(" and ", subject.Unsupported)}, which a directory cannot describe."));
        }
    }

    private async Task FindHiddenTopicsAsync()
    {
        var hidden = await HiddenTopics.FindAsync(cluster.Admin, Snapshot.Acls, Snapshot.Topics.Keys, cluster.Stop);
        if (hidden.Contains(HiddenTopics.UnusedName))
            Snapshot.Errors.Add(Gap("The principal may not see all topics. It needs Describe on the topic *."));
        else
            Snapshot.Errors.AddRange(hidden.Select(name => Gap($"The principal may not see the topics that match the ACLs for {name}.")));
    }

    private async Task<HashSet<TopicOwner?>> RemoveInternalTopicsAsync()
    {
        var owners = Snapshot.Topics.Keys.ToDictionary(name => name, InternalTopics.FindByName);
        List<string> compacted =
        [
            .. owners.Keys.Where(name => owners[name] is null && Snapshot.Topics[name].Config.GetValueOrDefault("cleanup.policy")?.Value == "compact"),
        ];
        var probed = compacted.Count == 0 ? [] : await cluster.CreateProbe().RunAsync(compacted, ProbeTimeout, cluster.Stop);
        var stems = probed.Where(pair => pair.Value == ProbeResult.Connect).Select(pair => InternalTopics.StemOf(pair.Key)).ToHashSet();
        foreach (var (name, result) in probed)
        {
            owners[name] = result switch
            {
                ProbeResult.Connect => TopicOwner.Connect,
                ProbeResult.SchemaRegistry => TopicOwner.SchemaRegistry,
                ProbeResult.Application => null,
                // A registry writes a record when it starts.
                ProbeResult.Empty when InternalTopics.FindWithoutRecord(name, stems) == TopicOwner.SchemaRegistry => null,
                _ => InternalTopics.FindWithoutRecord(name, stems),
            };
        }
        InternalTopicNames.UnionWith(owners.Keys.Where(name => owners[name] is not null));

        if (owners.Keys.Where(name => StreamsSuffix().IsMatch(name)).ToList() is [_, ..] candidates)
        {
            var groups = await cluster.Admin.ListGroupsAsync([], [], cancellationToken: cluster.Stop);
            InternalTopicNames.UnionWith(candidates.Where(name => groups.Any(group => IsOfApplication(name, group.GroupId))));
        }
        foreach (var name in InternalTopicNames)
            Snapshot.Topics.Remove(name);
        return [.. owners.Values];

        static bool IsOfApplication(string topic, string id) =>
            topic.StartsWith(id + "-", StringComparison.Ordinal) && StreamsSuffix().IsMatch(topic[(id.Length + 1)..]);
    }

    [GeneratedRegex(@"-(changelog|repartition|subscription-(registration|response)-topic|\d{10}-topic)\z")]
    private static partial Regex StreamsSuffix();
}
