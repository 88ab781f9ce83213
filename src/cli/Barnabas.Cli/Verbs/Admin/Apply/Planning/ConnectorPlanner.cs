using Barnabas.Cli.Verbs.Admin.Apply.Files;

namespace Barnabas.Cli.Verbs.Admin.Apply.Planning;

/// <summary>Plans the changes of connectors. As in Connect's REST API, a configuration is replaced as a whole.</summary>
internal static class ConnectorPlanner
{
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
            plan.Changes.Add(change with { IsCreation = true, Differences = [.. state, .. settings] });
        }
    }

    private static void Update(Plan plan, ConfigureConnector change, StoredConnector stored)
    {
        var (name, connector, _) = change;
        var (old, values) = (stored.Secrets.Config, change.Secrets.Config);
        var keys = values.Keys.Union(old.Keys).Where(key => key != "name" && old.GetValueOrDefault(key) != values.GetValueOrDefault(key)).ToList();
        // An export is no drift from its source, and must not replace a working password by a variable that nothing sets.
        var secrets = keys.FindAll(key =>
            values.TryGetValue(key, out var value)
            && old.TryGetValue(key, out var current)
            && (SecretVariables.IsMasked(current) || SecretVariables.Replace(name, stored.Secrets, key) == value)
        );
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
            key,
            stored?.Secrets.Config.GetValueOrDefault(key) is { } from ? stored.Secrets.MaskValue(key, from) : null,
            change.Secrets.Config.GetValueOrDefault(key) is { } to ? change.Secrets.MaskValue(key, to) : null,
            change.Definition.Config.GetValueOrDefault(key)?.Place ?? change.Place
        );
}
