using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Cli.Verbs.Admin.Apply.Planning;
using Barnabas.Configuration;
using Barnabas.Configuration.Providers;
using Barnabas.Operations;
using Barnabas.Operations.Diagnostics;
using Barnabas.WebConsole.Connecting;

namespace Barnabas.Cli.Verbs.Admin.Apply.Clients;

/// <summary>Reads and changes connectors. A worker that cannot be read throws <see cref="OperationException"/>. No message contains a secret.</summary>
/// <param name="worker">The client.</param>
/// <param name="address">The worker's URL without its login.</param>
/// <param name="time">The clock.</param>
/// <param name="stop">Cancels all requests.</param>
internal sealed class ConnectResources(ConnectWorker worker, string address, TimeProvider time, CancellationToken stop)
{
    private static readonly TimeSpan RebalanceTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(250);

    private bool _isBarnabas;

    /// <summary>Throws unless the worker belongs to the cluster.</summary>
    public async Task RequireClusterAsync(string clusterId)
    {
        var root = await FindAsync([]) as JsonObject;
        _isBarnabas = root?["commit"]?.ToString() == "barnabas";
        if (root?["kafka_cluster_id"]?.ToString() is var actual && actual != clusterId)
            throw Failure(actual is null ? "it is not a Connect worker" : "it belongs to another Kafka cluster");
    }

    // The expanded list omits connectors that have no status yet.
    public async Task<List<string>> ListAsync() =>
        [.. (await FindAsync(["connectors"]) as JsonArray ?? throw Failure("it did not list its connectors")).Select(name => $"{name}")];

    public async Task ReadAsync(IEnumerable<string> names, ClusterSnapshot snapshot)
    {
        foreach (var name in names)
        {
            if (await FindAsync(["connectors", name, "config"]) is JsonObject config)
                snapshot.Connectors[name] = new(await SecretsOfAsync(ConnectJson.ToConfig(config)), await ReadStatusAsync(name));
        }
    }

    /// <summary>Reads the connectors that a new one could be a renamed copy of. The snapshot must already have the defined connectors.</summary>
    public async Task ReadOmittedAsync(Definitions wanted, ClusterSnapshot snapshot)
    {
        var created = wanted.Connectors.Where(pair => !snapshot.Connectors.ContainsKey(pair.Key));
        var classes = created.Select(pair => ConnectorDefinition.AliasOf(pair.Value.Config[ConnectorDefinition.ClassKey].Value)).ToHashSet();
        if (classes.Count == 0)
            return;
        foreach (var name in (await ListAsync()).Except(wanted.Connectors.Keys))
        {
            if (
                await FindAsync(["connectors", name, "config"]) is JsonObject config
                && classes.Contains(ConnectorDefinition.AliasOf($"{config[ConnectorDefinition.ClassKey]}"))
            )
                snapshot.OmittedConnectors[name] = await SecretsOfAsync(ConnectJson.ToConfig(config));
        }
    }

    public Task<ConnectorSecrets> SecretsOfAsync(IReadOnlyDictionary<string, string> config) => GuardAsync(() => worker.SecretsOfAsync(config, stop));

    /// <summary>Reads a status, whose errors are not masked.</summary>
    public async Task<ConnectorState> ReadStatusAsync(string name) =>
        ConnectorState.Parse(await FindAsync(["connectors", name, "status"]) ?? new JsonObject(), null);

    /// <summary>Adds the worker's objections to a configuration to the plan.</summary>
    public async Task ValidateAsync(ConfigureConnector change, Plan plan)
    {
        var config = change.Definition.Config;
        var response = await SendValidationAsync(change.Definition.Values);
        if (response is not { IsSuccess: true, Body: JsonObject result })
        {
            var message = change.Secrets.MaskMessage(MessageOf(response));
            var culprit = config.Values.FirstOrDefault(value =>
                ConfigVariables.Find(value.Value).Any(variable => message.Contains(variable.Split(':')[^1].TrimEnd('}'), StringComparison.Ordinal))
            );
            plan.Errors.Add(new((culprit ?? config[ConnectorDefinition.ClassKey]).Place, message));
            return;
        }

        var fields = (result["configs"] as JsonArray ?? []).Select(field => field?["value"]).OfType<JsonObject>().ToList();
        foreach (var field in fields)
        {
            var place = config.GetValueOrDefault($"{field["name"]}")?.Place ?? change.Place with { Key = $"{change.Place.Key}.{field["name"]}".TrimStart('.') };
            plan.Errors.AddRange((field["errors"] as JsonArray ?? []).Select(error => new Problem(place, change.Secrets.MaskMessage($"{error}"))).Distinct());
        }
        // Connect ignores unknown keys, and plugins may read keys that they do not declare.
        var known = fields.ConvertAll(field => $"{field["name"]}");
        foreach (var key in config.Keys.Except(known))
        {
            if (UnknownKeys.Nearest(key, known.Except(config.Keys)) is { } meant)
                plan.Warnings.Add(new(config[key].Place, $"The connector does not declare this key. Did you mean {meant}?"));
        }
        await RequireProvidersAsync(change.Definition, plan);
    }

    /// <summary>Makes a change. Returns the rejection, or null.</summary>
    public async Task<Problem?> SendAsync(Change change)
    {
        var response = await (
            change switch
            {
                SetConnectorState { State: ConnectorDefinition.Running } => SendAsync("PUT", ["connectors", change.Name, "resume"], null),
                SetConnectorState { State: ConnectorDefinition.Paused } => SendAsync("PUT", ["connectors", change.Name, "pause"], null),
                SetConnectorState => SendAsync("PUT", ["connectors", change.Name, "stop"], null),
                _ => ConfigureAsync((ConfigureConnector)change),
            }
        );
        return response.IsSuccess ? null : new(change.Place, (change as ConfigureConnector)?.Secrets.MaskMessage(MessageOf(response)) ?? MessageOf(response));
    }

    public async Task RestartFailedAsync(string name)
    {
        if (await SendAsync("POST", ["connectors", name, "restart"], null, "includeTasks=true&onlyFailed=true") is { IsSuccess: false } response)
            throw new OperationException($"The worker did not restart the failed connector {name}: it returned HTTP {response.Status}.");
    }

    private static JsonObject ToJson(Dictionary<string, string> config) => new(config.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));

    private static string MessageOf(ConnectResponse response) =>
        (response.Body as JsonObject)?["message"]?.ToString() ?? $"The worker returned HTTP {response.Status}.";

    // Workers before Kafka 3.7 have no initial_state.
    private Task<ConnectResponse> ConfigureAsync(ConfigureConnector change)
    {
        var (config, state) = (ToJson(change.Definition.Values), change.Definition.InitialState);
        if (!change.IsCreation || state == ConnectorDefinition.Running)
            return SendAsync("PUT", ["connectors", change.Name, "config"], config);
        var request = new JsonObject
        {
            ["name"] = change.Name,
            ["config"] = config,
            ["initial_state"] = state,
        };
        return SendAsync("POST", ["connectors"], request);
    }

    // Without its provider, the text of a variable would become the password. A provider that exists rejects a variable with a path that does not, and reveals
    // nothing. Of Apache Kafka's providers, only that of the environment always does so.
    private async Task RequireProvidersAsync(ConnectorDefinition connector, Plan plan)
    {
        var uses =
            from value in connector.Config.Values
            from variable in ConfigVariables.Find(value.Value)
            let provider = variable[2..].Split(':')[0]
            where provider == "env" || (_isBarnabas && provider is "file" or "dir" or "directory")
            select (Provider: provider, value.Place);
        foreach (var (provider, place) in uses.DistinctBy(use => use.Provider))
        {
            var probe = connector.Values;
            probe["barnabas.provider.check"] = $"${{{provider}:/barnabas-provider-check:none}}";
            if ((await SendValidationAsync(probe)).IsSuccess)
                plan.Errors.Add(
                    new(place, $"The worker has no config provider {provider}. Add it to the worker's config.providers, or use barnabas start --apply.")
                );
        }
    }

    private Task<ConnectResponse> SendValidationAsync(Dictionary<string, string> config) =>
        SendAsync("PUT", ["connector-plugins", config[ConnectorDefinition.ClassKey].Trim(), "config", "validate"], ToJson(config));

    private async Task<JsonNode?> FindAsync(string[] path) =>
        await SendAsync("GET", path, null) switch
        {
            { IsSuccess: true, Body: var body } => body,
            { Status: 404 } => null,
            var response => throw Failure($"it returned HTTP {response.Status}"),
        };

    private async Task<ConnectResponse> SendAsync(string method, string[] path, JsonNode? body, string query = "")
    {
        for (var start = time.GetTimestamp(); ; await Task.Delay(RetryBackoff, time, stop))
        {
            var response = await GuardAsync(() => worker.SendAsync(method, path, query, body, stop));
            if (
                response.Status != 409
                || MessageOf(response).Contains("already exists", StringComparison.Ordinal)
                || time.GetElapsedTime(start) > RebalanceTimeout
            )
                return response;
        }
    }

    private async Task<T> GuardAsync<T>(Func<Task<T>> send)
    {
        try
        {
            return await send();
        }
        catch (Exception error) when (error is HttpRequestException || (error is OperationCanceledException && !stop.IsCancellationRequested))
        {
            throw Failure(
                error is HttpRequestException { StatusCode: HttpStatusCode.Unauthorized } ? "it requires a valid USER:PASSWORD@ in its URL" : error.Message,
                error
            );
        }
    }

    private OperationException Failure(string reason, Exception? cause = null) =>
        new($"Cannot use Kafka Connect at {address}: {reason.TrimEnd('.')}. {WorkerAdvice.For(cause)}");
}
