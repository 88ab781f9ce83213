using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Configuration.Security;
using Barnabas.Web;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Routes;

/// <summary>Forwards requests to Kafka Connect's REST API. Secrets are masked in every response and restored in edited configurations.</summary>
/// <param name="connect">The worker, or null if the console has none.</param>
/// <param name="isReadOnly">Whether the console is read-only, in which case stored secrets are not used for validation either.</param>
internal sealed class ConnectRoutes(ConnectWorker? connect, bool isReadOnly)
{
    /// <summary>Forwards a request whose response contains only names and definitions.</summary>
    public Task<HttpAnswer?> ForwardAsync(RouteContext context) =>
        WithWorkerAsync(context, async worker => Respond(await SendAsync(worker, context, null), ConnectorSecrets.None, _ => { }));

    public Task<HttpAnswer?> ListAsync(RouteContext context) => WithWorkerAsync(context, async worker =>
        {
            var response = await SendAsync(worker, context, null);
            foreach (var (name, connector) in response is { IsSuccess: true, Body: JsonObject expanded } ? expanded : [])
                await worker.MaskAsync(name, connector, context.Stop);
            return Respond(response, ConnectorSecrets.None, _ => { });
        });

    public Task<HttpAnswer?> ConnectorAsync(RouteContext context) => ForwardToConnectorAsync(context, null, ConnectJson.Mask);

    public Task<HttpAnswer?> ConfigAsync(RouteContext context) => ForwardToConnectorAsync(context, null, ConnectJson.MaskConfig);

    public Task<HttpAnswer?> TaskConfigsAsync(RouteContext context) => ForwardToConnectorAsync(context, null, (tasks, secrets) =>
        {
            foreach (var (_, config) in tasks.AsObject())
                ConnectJson.MaskConfig(config, secrets);
        });

    public Task<HttpAnswer?> AlterOffsetsAsync(RouteContext context)
    {
        var offsets = ReadObject(context);
        if (SecretText.IsMasked(offsets.ToJsonString()))
            throw Reject(context, new(IsDestinationChanged: false, ["offsets"]));
        return ForwardToConnectorAsync(context, offsets, ConnectJson.Mask);
    }

    public Task<HttpAnswer?> CreateAsync(RouteContext context) => WithWorkerAsync(context, async worker =>
        {
            var request = ReadObject(context);
            var config = request["config"] as JsonObject ?? [];
            RestoreSalts(context, config, ConnectorSecrets.None);
            var secrets = await RestoreAsync(worker, context, config, ConnectorSecrets.None);
            return Respond(await SendAsync(worker, context, request), secrets, body => ConnectJson.Mask(body, secrets));
        });

    public Task<HttpAnswer?> SaveAsync(RouteContext context) => WithWorkerAsync(context, async worker =>
        {
            var config = ReadObject(context);
            var stored = await worker.StoredSecretsAsync(context["connector"], context.Stop);
            RestoreSalts(context, config, stored);
            var secrets = await RestoreAsync(worker, context, config, stored);
            return Respond(await SendAsync(worker, context, config), secrets, body => ConnectJson.Mask(body, secrets));
        });

    public Task<HttpAnswer?> ValidateAsync(RouteContext context) => WithWorkerAsync(context, async worker =>
        {
            var config = ReadObject(context);
            var values = ConnectJson.ToConfig(config);
            var secrets =
                isReadOnly || !values.Values.Any(SecretText.IsMasked)
                    ? await worker.SecretsOfAsync(values, context.Stop)
                    : await RestoreAsync(worker, context, config, await worker.StoredSecretsAsync(values.GetValueOrDefault("name", ""), context.Stop));
            return Respond(await SendAsync(worker, context, config), secrets, body => ConnectJson.MaskValidation(body, secrets));
        });

    private static JsonObject ReadObject(RouteContext context)
    {
        try
        {
            return JsonNode.Parse(context.Request.Body.Span, documentOptions: new() { AllowDuplicateProperties = false }) as JsonObject
                ?? throw new FormatException("The request body must be a JSON object.");
        }
        catch (JsonException)
        {
            throw new FormatException("The request body is not valid JSON, or repeats a key.");
        }
    }

    // A validation keeps the masks, because its response would quote the keys.
    private static void RestoreSalts(RouteContext context, JsonObject body, ConnectorSecrets stored)
    {
        if (ConnectJson.RestoreSalts(body, stored) is [_, ..] unknown)
            throw Reject(context, new(IsDestinationChanged: false, unknown));
    }

    /// <summary>Replaces the masks in a request body by the stored secrets.</summary>
    /// <returns>The secrets of the configuration that the connector will have.</returns>
    private static async Task<ConnectorSecrets> RestoreAsync(ConnectWorker worker, RouteContext context, JsonObject body, ConnectorSecrets stored)
    {
        var edited = ConnectJson.ToConfig(body);
        // A patch keeps the secrets that it omits, so it is checked like a complete configuration with their masks.
        foreach (var (key, value) in stored.Config.Where(pair => context.Request.Method == "PATCH" && !body.ContainsKey(pair.Key)))
            edited[key] = stored.MaskValue(key, value);
        var masked = edited.Keys.Where(key => SecretText.IsMasked(edited[key])).ToList();
        if (stored.TryRestore(edited) is { } error)
            throw Reject(context, error);
        var secrets = await worker.SecretsOfAsync(edited, context.Stop);
        // Removing a plugin would turn its passwords into ordinary values.
        var revealed = masked.FindAll(key => stored.IsSecret(key) && !secrets.IsSecret(key));
        if (revealed.Count > 0)
            throw Reject(context, new(IsDestinationChanged: true, revealed));
        foreach (var key in masked.Where(body.ContainsKey))
            body[key] = edited[key];
        return secrets;
    }

    private static FormatException Reject(RouteContext context, RestoreError error)
    {
        var reason = error.IsDestinationChanged
            ? "The connection settings changed. Enter these secrets again:"
            : "A hidden value cannot be edited or copied. Enter the complete value of:";
        return new FormatException($"{Wording.Of(reason, context.IsKorean)} {string.Join(", ", error.Keys.Select(ConnectorSecrets.MaskKey))}");
    }

    // The path is built from the matched segments, never from the raw target.
    private static Task<ConnectResponse> SendAsync(ConnectWorker worker, RouteContext context, JsonNode? body) =>
        worker.SendAsync(context.Request.Method == "HEAD" ? "GET" : context.Request.Method, context.Segments[2..], context.Request.Query, body, context.Stop);

    private static HttpAnswer Respond(ConnectResponse response, ConnectorSecrets secrets, Action<JsonNode> mask)
    {
        // The pages read JSON, but Kafka Connect confirms some operations with an empty body.
        if (response.Body is not { } body)
            return response.IsSuccess ? ApiResults.Done("") : ApiResults.Failed(response.Status, $"Kafka Connect returned HTTP {response.Status}.");
        if (response.IsSuccess)
            mask(body);
        else
            ConnectJson.Mask(body, secrets);
        return new HttpAnswer
        {
            Status = response.Status,
            ContentType = "application/json",
            Body = Encoding.UTF8.GetBytes(body.ToJsonString()),
        };
    }

    private Task<HttpAnswer?> ForwardToConnectorAsync(RouteContext context, JsonNode? request, Action<JsonNode, ConnectorSecrets> mask) =>
        WithWorkerAsync(context, async worker =>
        {
            var secrets = await worker.StoredSecretsAsync(context["connector"], context.Stop);
            return Respond(await SendAsync(worker, context, request), secrets, body => mask(body, secrets));
        });

    /// <summary>Runs a handler if the worker belongs to the cluster that authorized the request.</summary>
    public async Task<HttpAnswer?> WithWorkerAsync(RouteContext context, Func<ConnectWorker, Task<HttpAnswer>> handle)
    {
        if (connect is null)
            return null;
        try
        {
            // The user's ACLs in this cluster grant nothing on the worker of another one.
            return await connect.ClusterIdAsync(context.Stop) == context.ClusterId
                ? await handle(connect)
                : ApiResults.Failed(404, "The Kafka Connect worker belongs to another cluster.");
        }
        catch (Exception error) when (error is HttpRequestException || (error is OperationCanceledException && !context.Stop.IsCancellationRequested))
        {
            return ApiResults.Failed(502, $"The request to Kafka Connect failed: {error.Message}");
        }
    }
}
