using System.Text.RegularExpressions;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Configuration.Validation;
using Barnabas.WebConsole.Connecting;

namespace Barnabas.Cli.Verbs.Admin.Apply.Planning;

/// <summary>Plans the changes of connectors. As in Connect's REST API, a configuration is replaced as a whole.</summary>
internal static partial class ConnectorPlanner
{
    private const string GroupKey = "consumer.override.group.id";

    public static void Add(Plan plan, Definitions wanted, ClusterSnapshot cluster)
    {
        foreach (var (name, connector) in wanted.Connectors)
        {
            var change = new ConfigureConnector(name, connector, cluster.DefinedSecrets[name]);
            if (cluster.Connectors.TryGetValue(name, out var stored))
            {
                Update(plan, change, stored);
                continue;
            }
            Difference[] state = connector.InitialState == ConnectorDefinition.Running ? [] : [new("state", null, connector.InitialState, connector.Place)];
            var settings = connector.Config.Keys.Where(key => key != "name").Select(key => Compare(key, change, null));
            plan.Changes.Add(change with { IsCreation = true, Differences = [.. FindOriginals(change, cluster), .. state, .. settings] });
        }
    }

    // Offsets belong to a connector's name, so a renamed connector starts again, while the old one keeps running.
    private static IEnumerable<Difference> FindOriginals(ConfigureConnector change, ClusterSnapshot cluster) =>
        from other in cluster.OmittedConnectors
        where !ChangedKeys(other.Value, change.Secrets).Exists(key => Separates(key, other.Key, other.Value, change.Secrets))
        select new Difference("name", null, change.Name, change.Place)
        {
            Risk = $"repeats the records of the connector {other.Key}, which has the same source and destination, keeps its offsets and is not deleted",
        };

    // Whether a changed setting proves that two connectors read or write different data.
    private static bool Separates(string key, string name, ConnectorSecrets old, ConnectorSecrets wanted)
    {
        var (before, after) = (old.Config.GetValueOrDefault(key), wanted.Config.GetValueOrDefault(key));
        if (key == ConnectorDefinition.ClassKey)
            return ConnectorDefinition.AliasOf(before) != ConnectorDefinition.AliasOf(after);
        if (!LocationKey().IsMatch(key) || AuxiliaryKey().IsMatch(key) || IsSameSecret(name, old, wanted, key))
            return false;
        // A missing list selects everything.
        return !ListKey().IsMatch(key)
            || (before is not null && after is not null && !ConfigValue.SplitList(before).Intersect(ConfigValue.SplitList(after)).Any());
    }

    private static List<string> ChangedKeys(ConnectorSecrets old, ConnectorSecrets wanted) =>
        [.. wanted.Config.Keys.Union(old.Config.Keys).Where(key => key != "name" && old.Config.GetValueOrDefault(key) != wanted.Config.GetValueOrDefault(key))];

    // An export is no drift from its source, and must not replace a working password by a variable that nothing sets.
    private static bool IsSameSecret(string name, ConnectorSecrets old, ConnectorSecrets wanted, string key) =>
        wanted.Config.TryGetValue(key, out var value)
        && old.Config.TryGetValue(key, out var current)
        && (SecretVariables.IsMasked(current) || SecretVariables.Replace(name, old, key) == value);

    private static void Update(Plan plan, ConfigureConnector change, StoredConnector stored)
    {
        var (name, connector, _) = change;
        var keys = ChangedKeys(stored.Secrets, change.Secrets);
        var secrets = keys.FindAll(key => IsSameSecret(name, stored.Secrets, change.Secrets, key));
        var changes = new List<Change>();
        if (keys.Count > secrets.Count)
            changes.Add(change with { Differences = keys.ConvertAll(key => Compare(key, change, stored)) });
        else
        {
            plan.Warnings.AddRange(
                secrets.Select(key => new Problem(
                    connector.Config[key].Place,
                    "The worker's secret cannot be compared with this value, and stays until another setting of the connector changes."
                ))
            );
        }

        var state = stored.Status.Instance.State;
        var isHalted = state is ConnectorDefinition.Paused or ConnectorDefinition.Stopped;
        // The new configuration of a connector that is being halted must not run, nor the old one of a connector that resumes.
        if (connector.State is { } target && target != state && (isHalted || target != ConnectorDefinition.Running))
        {
            var transition = new SetConnectorState(name, target, connector.Place) { Differences = [new("state", state, target, connector.Place)] };
            changes.Insert(target == ConnectorDefinition.Running ? changes.Count : 0, transition);
        }
        plan.Changes.AddRange(changes);
    }

    private static Difference Compare(string key, ConfigureConnector change, StoredConnector? stored) =>
        new(
            ConnectorSecrets.MaskKey(key),
            stored?.Secrets.Config.GetValueOrDefault(key) is { } from ? stored.Secrets.MaskValue(key, from) : null,
            change.Secrets.Config.GetValueOrDefault(key) is { } to ? change.Secrets.MaskValue(key, to) : null,
            change.Definition.Config.GetValueOrDefault(key)?.Place ?? change.Place
        )
        {
            Risk =
                key == GroupKey && stored is not null && GroupOf(change.Name, stored.Secrets) != GroupOf(change.Name, change.Secrets)
                    ? "resumes from the offsets of another group, and so repeats or skips records"
                    : null,
        };

    private static string GroupOf(string name, ConnectorSecrets connector) => connector.Config.GetValueOrDefault(GroupKey) ?? $"connect-{name}";

    [GeneratedRegex(
        @"(^|[._])(topics?|tables?|collections?|schema|index|database|dbname|namespace|file|bucket|dir|directory|path|ur[il]s?|hosts?|hostname|port|servers"
            + @"|query|parameters|alias|entity|replacement)(\.(names?|regex|prefix|pattern|format|map|whitelist|include\.list))*$"
    )]
    private static partial Regex LocationKey();

    [GeneratedRegex(@"^(errors|signal|heartbeat|schema\.history|database\.history)\.|converter\.|ssl\.|oauth|proxy")]
    private static partial Regex AuxiliaryKey();

    [GeneratedRegex(@"(^topics|\.topics|names|list)$")]
    private static partial Regex ListKey();
}
