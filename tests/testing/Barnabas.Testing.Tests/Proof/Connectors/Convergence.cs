using System.Text.Json;
using Barnabas.Testing.Tests.Proof.Operations;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>Checks that the workers converge after the faults. The only repair is the one that users are expected to make: restarting what is FAILED.</summary>
internal sealed class Convergence(ConnectTrial trial, RestClient rest)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    internal Task AwaitHealthyWorkersAsync() =>
        EventuallyAsync(async () =>
        {
            foreach (var worker in trial.Workers)
            {
                if (!worker.IsServing)
                    return new(Invariant.HealthIsTrue, $"{worker} is still starting or shutting down");
                if (await rest.CallAsync(worker, "GET", "/health") is { IsSuccess: false } response)
                    return new(Invariant.HealthIsTrue, $"/health of {worker} returns {response}");
            }
            return null;
        });

    internal Task ApplyAsync(ConnectorModel model, bool withConfig) =>
        EventuallyAsync(async () =>
            await ConnectorOperator.ApplyAsync(rest, model, withConfig) ? null : new(Invariant.RestCallsReturn, $"{model.Name} cannot be made {model.Target}")
        );

    internal async Task AwaitTargetStatesAsync()
    {
        foreach (var model in trial.Connectors)
            await EventuallyAsync(() => CheckStateAsync(model));
    }

    internal async Task AwaitOffsetsAsync()
    {
        foreach (var model in trial.Connectors)
        {
            await EventuallyAsync(async () =>
                await model.CheckOffsetsAsync(rest) is { } missing ? await CheckStateAsync(model) ?? new(Invariant.OffsetsCatchUp, missing) : null
            );
        }
    }

    private static bool AreInstancesRight(ConnectorModel model, List<PluginInstance> alive)
    {
        if (model.Target is Target.Deleted or Target.Stopped)
            return alive.Count == 0;
        if (alive.Exists(instance => !instance.HasStarted) || alive.DistinctBy(instance => instance.TaskNumber).Count() < alive.Count)
            return false;

        // A paused connector does not generate task configurations, so its tasks may be outdated or missing.
        if (model.Target == Target.Paused)
            return true;
        var tasks = new TaskSet(model.Revision, model.Layout, model.TaskCount).ToString();
        return alive.Count == 1 + model.TaskCount
            && alive.TrueForAll(instance => instance.Configuration == (instance.TaskNumber is null ? $"{model.Revision}" : tasks));
    }

    private static bool IsStatusRight(ConnectorModel model, List<PluginInstance> alive, RestResponse response)
    {
        if (model.Target == Target.Deleted)
            return response.Status == 404;
        if (!response.IsSuccess)
            return false;
        var status = response.Json;
        var tasks = status.GetProperty("tasks").EnumerateArray().ToDictionary(task => task.GetProperty("id").GetInt32());
        var connector = status.GetProperty("connector");
        return tasks.Values.Append(connector).All(entry => StateOf(entry) == model.Target.ToString().ToUpperInvariant())
            && (model.Target == Target.Paused || tasks.Count == alive.Count(instance => instance.TaskNumber is not null))
            && alive.TrueForAll(instance =>
                instance.TaskNumber is { } number ? tasks.TryGetValue(number, out var task) && IsOn(task, instance) : IsOn(connector, instance)
            );

        static bool IsOn(JsonElement entry, PluginInstance instance) => entry.GetProperty("worker_id").GetString() == instance.Host.Worker.Id;
    }

    private static bool NeedsManualRestart(ConnectorModel model, JsonElement status) =>
        StateOf(status.GetProperty("connector")) == "FAILED"
        || (!model.RestartsFailedTasks && status.GetProperty("tasks").EnumerateArray().Any(task => StateOf(task) == "FAILED"));

    private static string? StateOf(JsonElement entry) => entry.GetProperty("state").GetString();

    // Stack traces depend on what the JIT compiler has inlined, so they must stay out of the events.
    private static string Summary(RestResponse response) =>
        !response.IsSuccess
            ? $"{response.Status}"
            : string.Join(
                ", ",
                response
                    .Json.GetProperty("tasks")
                    .EnumerateArray()
                    .Prepend(response.Json.GetProperty("connector"))
                    .Select(entry => string.Join(' ', entry.EnumerateObject().Select(field => $"{field.Value}".Split('\n')[0])))
            );

    private async Task<Violation?> CheckStateAsync(ConnectorModel model)
    {
        foreach (var worker in trial.Random.Shuffled(trial.Workers))
        {
            var response = await rest.CallAsync(worker, "GET", $"/connectors/{model.Name}/status");
            List<PluginInstance> alive = [.. model.Alive];
            var areInstancesRight = AreInstancesRight(model, alive);
            if (areInstancesRight && IsStatusRight(model, alive, response))
                continue;
            if (response.IsSuccess && NeedsManualRestart(model, response.Json))
                await rest.CallAsync(model, "POST", "/restart?includeTasks=true&onlyFailed=true");
            return new(
                areInstancesRight ? Invariant.StatusIsTrue : Invariant.EveryTaskRunsOnce,
                $"{model.Name} should be {model.Target} with {new TaskSet(model.Revision, model.Layout, model.TaskCount)}; "
                    + $"its instances are [{string.Join(", ", alive)}], and {worker} reports [{Summary(response)}]"
            );
        }
        return null;
    }

    private async Task EventuallyAsync(Func<Task<Violation?>> check)
    {
        var began = trial.World.Now;
        while (await check() is { } violation)
        {
            var elapsed = TimeSpan.FromTicks(trial.World.Now - began);
            trial.Hold(violation.Invariant, elapsed < Limit, $"after {Limit.TotalSeconds} s without faults, {violation.Description}");
            await rest.DelayAsync(TimeSpan.FromMilliseconds(400) + (elapsed / 5));
        }
    }

    private sealed record Violation(Invariant Invariant, string Description);
}
