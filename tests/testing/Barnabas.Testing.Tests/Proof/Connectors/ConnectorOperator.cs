using Barnabas.Client;
using Barnabas.Testing.Tests.Proof.Operations;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>Creates one connector and performs random operations on it through the REST API, one at a time.</summary>
internal sealed class ConnectorOperator(ConnectTrial trial, ConnectorModel model) : Actor(trial, $"{model.Name}-admin")
{
    private bool _hasFailedChange;

    /// <summary>Whether a change of the configuration or the target state may not have been applied, or may have been applied late.</summary>
    internal bool MustReapply => _hasFailedChange || model.HasAmbiguousChange;

    /// <summary>Requests the model's target state once, and for a connector that is not deleted, optionally its configuration too.</summary>
    /// <returns>Whether everything was acknowledged.</returns>
    internal static async Task<bool> ApplyAsync(RestClient rest, ConnectorModel model, bool withConfig)
    {
        if (model.Target == Target.Deleted)
            return await ChangeAsync(rest, model, "DELETE", "") is { IsSuccess: true } or { Status: 404 };
        if (withConfig && !(await ChangeAsync(rest, model, "PUT", "/config", model.Config())).IsSuccess)
            return false;
        return (
            await ChangeAsync(
                rest,
                model,
                "PUT",
                model.Target switch
                {
                    Target.Paused => "/pause",
                    Target.Stopped => "/stop",
                    _ => "/resume",
                }
            )
        ).IsSuccess;
    }

    protected override async Task RunAsync(SimulatedProcess process, ClientEnvironment environment)
    {
        var (rest, random) = (new RestClient(trial, process), environment.Random);
        for (var remaining = random.Next(2, 8); remaining > 0; remaining--)
        {
            await (model.Target == Target.Deleted ? PutConfigAsync(rest) : OperateAsync(rest, random));
            await rest.DelayAsync(random.UpToSeconds(random.OneIn(4) ? 0.05 : 4));
        }

        // Most operations restart the connector, which would hide a missed transition before them.
        if (model.Target == Target.Running && random.OneIn(3))
            await StopAndResumeAsync(rest, random);
    }

    private static async Task<RestResponse> ChangeAsync(RestClient rest, ConnectorModel model, string method, string route, object? body = null)
    {
        var response = await rest.CallAsync(model, method, route, body);
        model.HasAmbiguousChange |= response.IsAmbiguous;
        return response;
    }

    private async Task OperateAsync(RestClient rest, Random random)
    {
        switch (random.Next(16))
        {
            case 0 or 1 or 2:
                model.Revision++;
                if (random.OneIn(2))
                    model.TaskCount = random.Next(1, ConnectorModel.MaxTasks + 1);
                await PutConfigAsync(rest);
                break;
            case 3:
                await PutConfigAsync(rest);
                break;
            case 4:
                model.ChangeLayout();
                break;
            case 5:
                await SetTargetAsync(rest, Target.Deleted);
                break;
            case 6 or 7:
                await SetTargetAsync(rest, model.Target == Target.Running ? random.Pick(Target.Paused, Target.Paused, Target.Stopped) : Target.Running);
                break;
            case 8 or 9:
                await StopAndResumeAsync(rest, random);
                break;
            case 10 or 11:
                await SetTargetAsync(rest, Target.Stopped);
                if (random.OneIn(2))
                    await rest.DelayAsync(random.UpToSeconds(3));
                await model.ChangeOffsetsAsync(rest, resets: random.OneIn(3));
                if (random.OneIn(2))
                    await rest.DelayAsync(random.UpToSeconds(3));
                await SetTargetAsync(rest, Target.Running);
                break;
            case 12 or 13:
                await rest.CallAsync(model, "POST", $"/tasks/{random.Next(model.TaskCount)}/restart");
                break;
            case 14:
                await rest.CallAsync(model, "POST", random.Pick("/restart", "/restart?includeTasks=true", "/restart?includeTasks=true&onlyFailed=true"));
                break;
            default:
                await model.CheckOffsetsAsync(rest);
                break;
        }
    }

    // A worker that is paused meanwhile reads both changes at once.
    private async Task StopAndResumeAsync(RestClient rest, Random random)
    {
        if (trial.Settings.Faults == FaultLevel.All && !random.OneIn(4))
            model.Alive.LastOrDefault(instance => instance.TaskNumber is null)?.Host.Worker.Pause(random.UpToSeconds(2));
        await SetTargetAsync(rest, Target.Stopped);
        await SetTargetAsync(rest, Target.Running);
    }

    private async Task PutConfigAsync(RestClient rest)
    {
        if (model.Target == Target.Deleted)
            model.Target = Target.Running;
        var response = await ChangeAsync(rest, model, "PUT", "/config", model.Config());
        trial.Hold(response.Status != 400, $"the configuration of {model.Name} was rejected: {response.Body}");
        _hasFailedChange |= !response.IsSuccess;
    }

    private async Task SetTargetAsync(RestClient rest, Target target)
    {
        model.Target = target;
        _hasFailedChange |= !await ApplyAsync(rest, model, withConfig: false);
    }
}
