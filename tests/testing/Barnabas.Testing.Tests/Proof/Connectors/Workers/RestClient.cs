using System.Text;
using System.Text.Json;
using Barnabas.Connect.Rest;
using Barnabas.Protocol.Threading;
using Barnabas.Testing.Tests.Proof.Operations;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>The response to a REST call. The status is 0 if the connection failed.</summary>
internal sealed record RestResponse(int Status, string Body)
{
    internal bool IsSuccess => Status is >= 200 and < 300;

    /// <summary>Whether a requested change may have been applied, or may still be, although the call failed.</summary>
    internal bool IsAmbiguous => Status is 0 or >= 500;

    internal JsonElement Json => JsonElement.Parse(Body);
}

/// <summary>A user of the REST API. Checks how long each call takes.</summary>
internal sealed class RestClient(ConnectTrial trial, SimulatedProcess process)
{
    // The 90 s request timeout, and the longest pause of the worker that enforces it.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    private readonly SimulatedHttp _http = new(trial.Client(process).Transport);

    // A call may wait for several rebalances, each of which waits for the graceful timeout of a blocked task or connector.
    private TimeSpan PromptLimit => TimeSpan.FromSeconds(5) + (5 * trial.Settings.GracefulTimeout);

    internal Task DelayAsync(TimeSpan delay) => Task.Delay(delay, process.Time);

    /// <summary>Calls a route of a connector on any worker, preferring those that can respond.</summary>
    internal Task<RestResponse> CallAsync(ConnectorModel connector, string method, string route, object? body = null)
    {
        var serving = trial.Workers.Where(worker => worker.IsServing && (!worker.Process.IsPaused || trial.Random.OneIn(3))).ToList();
        var target = trial.Random.Pick(serving.Count > 0 ? serving : trial.Workers);
        return CallAsync(target, method, $"/connectors/{connector.Name}{route}", body, connector);
    }

    /// <param name="worker">The worker that receives the call.</param>
    /// <param name="method">The HTTP method.</param>
    /// <param name="path">The path and the query.</param>
    /// <param name="body">Serialized as JSON unless null.</param>
    /// <param name="connector">The connector whose blocked callbacks may delay the call, if any.</param>
    internal async Task<RestResponse> CallAsync(SimulatedWorker worker, string method, string path, object? body = null, ConnectorModel? connector = null)
    {
        var (call, began) = ($"{method} {path} on {worker}", trial.World.Now);
        var json = body is null ? [] : JsonSerializer.SerializeToUtf8Bytes(body);
        if (method != "GET")
            trial.World.LogEvent(process.Name, $"{call} {Encoding.UTF8.GetString(json)}");
        var response = SendAsync(new OutgoingRequest(method, $"http://{worker.Id}{path}", [], json));
        if (!await CompletesAsync(response, PromptLimit))
        {
            var isExcused = trial.Settings.Faults != FaultLevel.None || trial.IsOver || connector?.WasBlockedSince(began) == true;
            var invariant = trial.Connectors.Any(other => other.WasBlockedSince(began)) ? Invariant.BlockedConnectorDelaysNoOther : Invariant.RestCallsReturn;
            trial.Hold(invariant, isExcused, $"{call} did not return within {PromptLimit.TotalSeconds} s");
            trial.Hold(Invariant.RestCallsReturn, await CompletesAsync(response, Limit - PromptLimit), $"{call} did not return within {Limit.TotalSeconds} s");
        }
        var result = await response;
        if (method != "GET")
            trial.World.LogEvent(process.Name, $"{call} returned {result.Status} {(result.Status >= 400 ? result.Body : "")}");
        return result;
    }

    private async Task<bool> CompletesAsync(Task task, TimeSpan limit)
    {
        await task.WaitAsync(limit, process.Time).Ended();
        return task.IsCompleted;
    }

    private async Task<RestResponse> SendAsync(OutgoingRequest request)
    {
        try
        {
            var response = await _http.SendAsync(request, CancellationToken.None);
            return new RestResponse(response.Status, Encoding.UTF8.GetString(response.Body.Span));
        }
        catch (IOException error)
        {
            return new RestResponse(0, error.Message);
        }
    }
}
