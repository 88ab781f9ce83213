using Barnabas.Cli.Verbs.Admin.Apply.Clients;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Cli.Verbs.Admin.Apply.Planning;
using Barnabas.Operations.Diagnostics;

namespace Barnabas.Cli.Verbs.Admin.Apply;

/// <summary>Plans, validates and executes the changes for a directory. It keeps no state outside the cluster, so an interrupted run is repeated.</summary>
internal sealed class Applier(ClusterClients cluster, Definitions wanted)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    // A task reports RUNNING before its first request, and a changed connector keeps its old status until it has restarted.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TasklessSettleTime = TimeSpan.FromSeconds(8);

    private ClusterSnapshot _snapshot = new();

    /// <summary>The changes that the cluster has acknowledged.</summary>
    public HashSet<Change> Applied { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>Groups a plan into requests. Connectors are last, because they need their topics, schemas and permissions.</summary>
    public static IEnumerable<IReadOnlyList<Change>> StepsOf(Plan plan) =>
        KafkaResources.Batch(plan.Changes).Concat(plan.Changes.Where(change => !IsKafka(change)).Select(change => (IReadOnlyList<Change>)[change]));

    /// <summary>Plans the changes, and has the servers validate them.</summary>
    public async Task<Plan> PlanAsync()
    {
        var plan = Plan.Of(wanted, _snapshot = await cluster.ReadAsync(wanted));
        foreach (var step in StepsOf(plan))
        {
            if (step is [ConfigureConnector connector])
                await cluster.Connect.ValidateAsync(connector, plan);
            else if (step is not [SetConnectorState])
                plan.Errors.AddRange((await SendAsync(step, validateOnly: true)).Select(rejection => rejection.Problem));
        }
        return plan;
    }

    /// <summary>Executes steps until one fails, and adds its errors to the plan.</summary>
    public async Task ExecuteAsync(Plan plan, IEnumerable<IReadOnlyList<Change>> steps)
    {
        var isKafkaPending = false;
        foreach (var step in steps)
        {
            if (!IsKafka(step[0]))
                await AwaitBrokersOnceAsync();
            if (plan.Errors.Count > 0)
                return;
            var rejections = await SendAsync(step, validateOnly: false);
            Applied.UnionWith(step);
            Applied.ExceptWith(rejections.Select(rejection => rejection.Change));
            plan.Errors.AddRange(rejections.Select(rejection => rejection.Problem));
            isKafkaPending |= IsKafka(step[0]);
        }
        await AwaitBrokersOnceAsync();

        async Task AwaitBrokersOnceAsync()
        {
            if (isKafkaPending && plan.Errors.Count == 0)
                await AwaitBrokersAsync(plan);
            isKafkaPending = false;
        }
    }

    /// <summary>Returns the states of the directory's connectors that exist, after those of the changed and restarted ones have settled.</summary>
    public async Task<List<ConnectorOutcome>> SettleConnectorsAsync()
    {
        var changed = Applied.Where(change => change is ConfigureConnector or SetConnectorState).Select(change => change.Name).ToHashSet();
        var states = _snapshot.Connectors.ToDictionary(pair => pair.Key, pair => pair.Value.Status);
        // A new topic, ACL or schema may be the repair, so an earlier failure says nothing about this run.
        if (Applied.Any(change => change is not (ConfigureConnector or SetConnectorState)))
        {
            foreach (var name in states.Keys.Where(name => OutcomeOf(name).State == ConnectorOutcome.Failed))
            {
                if (changed.Add(name))
                    await cluster.Connect.RestartFailedAsync(name);
            }
        }
        var (start, since, previous) = (cluster.Time.GetTimestamp(), cluster.Time.GetTimestamp(), "");
        while (changed.Count > 0)
        {
            foreach (var name in changed)
                states[name] = await cluster.Connect.ReadStatusAsync(name);
            var outcomes = changed.Select(OutcomeOf).ToList();
            if (string.Join('\n', outcomes.Select(outcome => (outcome.State, outcome.Tasks))) is var current && current != previous)
                (since, previous) = (cluster.Time.GetTimestamp(), current);
            var needed = outcomes.Max(outcome =>
                outcome switch
                {
                    { State: ConnectorDefinition.Paused or ConnectorDefinition.Stopped } when outcome.State == TargetOf(outcome.Name) => TimeSpan.Zero,
                    { State: ConnectorOutcome.Failed } => SettleTime,
                    _ when outcome.State != TargetOf(outcome.Name) => Timeout,
                    { Tasks: 0 } => TasklessSettleTime,
                    _ => SettleTime,
                }
            );
            if (cluster.Time.GetElapsedTime(since) >= needed || cluster.Time.GetElapsedTime(start) >= Timeout)
                break;
            await Task.Delay(PollInterval, cluster.Time, cluster.Stop);
        }
        return [.. wanted.Connectors.Keys.Where(states.ContainsKey).Select(OutcomeOf)];

        ConnectorOutcome OutcomeOf(string name) =>
            ConnectorOutcome.Of(name, states[name], text =>
                _snapshot.DefinedSecrets[name].MaskMessage(_snapshot.Connectors.GetValueOrDefault(name)?.Secrets.MaskMessage(text) ?? text)
            );
    }

    private static bool IsKafka(Change change) => change is not (RegistryChange or ConfigureConnector or SetConnectorState);

    private string TargetOf(string name) =>
        wanted.Connectors[name].State
        ?? _snapshot.Connectors.GetValueOrDefault(name)?.Status.Instance.State switch
        {
            null => wanted.Connectors[name].InitialState,
            (ConnectorDefinition.Paused or ConnectorDefinition.Stopped) and var halted => halted,
            _ => ConnectorDefinition.Running,
        };

    private async Task<List<(Change Change, Problem Problem)>> SendAsync(IReadOnlyList<Change> step, bool validateOnly)
    {
        if (IsKafka(step[0]))
            return await cluster.Kafka.SendAsync(step, validateOnly);
        var problem = await (step[0] is RegistryChange change ? cluster.Registry.SendAsync(change, validateOnly) : cluster.Connect.SendAsync(step[0]));
        return problem is null ? [] : [(step[0], problem)];
    }

    // The controller acknowledges a change before the brokers know it. Connectors and the next run depend on the brokers.
    private async Task AwaitBrokersAsync(Plan plan)
    {
        var sent = Applied.Select(change => (change.GetType(), change.Name)).ToHashSet();
        for (var start = cluster.Time.GetTimestamp(); ; await Task.Delay(PollInterval, cluster.Time, cluster.Stop))
        {
            var (snapshot, rest) = (await cluster.ReadKafkaAsync(wanted), new Plan());
            if (snapshot.Errors is [var unreadable, ..])
            {
                plan.Warnings.Add(unreadable with { Message = $"The changes were made, but the next run with this principal will fail. {unreadable.Message}" });
                return;
            }
            TopicPlanner.Add(rest, wanted, snapshot);
            AccessPlanner.Add(rest, wanted, snapshot);
            rest.Changes.RemoveAll(change => !sent.Contains((change.GetType(), change.Name)));
            if (rest.Changes.Count == 0 || cluster.Time.GetElapsedTime(start) >= Timeout)
            {
                plan.Errors.AddRange(
                    rest.Changes.Select(change => new Problem(change.Place, "The cluster accepted this change, but still reports another state."))
                );
                return;
            }
        }
    }
}

/// <summary>The state of a connector and its tasks together, with the masked reason for which it has failed or waits.</summary>
internal sealed record ConnectorOutcome(string Name, string State, int Tasks, string? Reason)
{
    public const string Failed = "FAILED";

    public bool IsFault => State is not (ConnectorDefinition.Running or ConnectorDefinition.Paused or ConnectorDefinition.Stopped);

    public static ConnectorOutcome Of(string name, ConnectorState status, Func<string, string> mask)
    {
        List<WorkState> all = [status.Instance, .. status.Tasks];
        var worst = all.Find(work => work.State == Failed) ?? all.Find(work => work.State is "UNASSIGNED" or "RESTARTING") ?? status.Instance;
        var reason = worst.Error
            ?? all.Select(work => work.WaitsFor is null ? work.Error : $"{work.Name} is waiting: {work.WaitsFor}").FirstOrDefault(text => text is not null);
        return new(name, worst.State, status.Tasks.Count, reason is null ? null : mask(reason));
    }
}
