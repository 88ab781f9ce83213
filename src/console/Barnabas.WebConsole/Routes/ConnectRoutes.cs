using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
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
    public Task<HttpAnswer?> ForwardAsync(Asked asked) =>
        WithWorkerAsync(asked, async worker => Respond(await SendAsync(worker, asked, null), ConnectorSecrets.None, _ => { }));

    public Task<HttpAnswer?> ListAsync(Asked asked) => WithWorkerAsync(asked, async worker =>
        {
            var response = await SendAsync(worker, asked, null);
            foreach (var (name, connector) in response is { IsSuccess: true, Body: JsonObject expanded } ? expanded : [])
            {
                var secrets = connector?["info"]?["config"] is JsonObject config
                    ? await worker.SecretsOfAsync(ConnectJson.ToConfig(config), asked.Stop)
                    : await worker.StoredSecretsAsync(name, asked.Stop);
                ConnectJson.Mask(connector, secrets);
            }
            return Respond(response, ConnectorSecrets.None, _ => { });
        });

    public Task<HttpAnswer?> ConnectorAsync(Asked asked) => ForwardToConnectorAsync(asked, null, ConnectJson.Mask);

    public Task<HttpAnswer?> ConfigAsync(Asked asked) => ForwardToConnectorAsync(asked, null, ConnectJson.MaskConfig);

    public Task<HttpAnswer?> TaskConfigsAsync(Asked asked) => ForwardToConnectorAsync(asked, null, (tasks, secrets) =>
        {
            foreach (var (_, config) in tasks.AsObject())
                ConnectJson.MaskConfig(config, secrets);
        });

    public Task<HttpAnswer?> AlterOffsetsAsync(Asked asked)
    {
        var offsets = ReadObject(asked);
        if (SecretText.IsMasked(offsets.ToJsonString()))
            throw Reject(asked, new(IsDestinationChanged: false, ["offsets"]));
        return ForwardToConnectorAsync(asked, offsets, ConnectJson.Mask);
    }

    public Task<HttpAnswer?> CreateAsync(Asked asked) => WithWorkerAsync(asked, async worker =>
        {
            var request = ReadObject(asked);
            var config = request["config"] as JsonObject ?? [];
            var secrets = await RestoreAsync(worker, asked, config, ConnectorSecrets.None);
            return Respond(await SendAsync(worker, asked, request), secrets, body => ConnectJson.Mask(body, secrets));
        });

    public Task<HttpAnswer?> SaveAsync(Asked asked) => WithWorkerAsync(asked, async worker =>
        {
            var config = ReadObject(asked);
            var stored = await worker.StoredSecretsAsync(asked["connector"], asked.Stop);
            var secrets = await RestoreAsync(worker, asked, config, stored);
            return Respond(await SendAsync(worker, asked, config), secrets, body => ConnectJson.Mask(body, secrets));
        });

    public Task<HttpAnswer?> ValidateAsync(Asked asked) => WithWorkerAsync(asked, async worker =>
        {
            var config = ReadObject(asked);
            var values = ConnectJson.ToConfig(config);
            var secrets =
                isReadOnly || !values.Values.Any(SecretText.IsMasked)
                    ? await worker.SecretsOfAsync(values, asked.Stop)
                    : await RestoreAsync(worker, asked, config, await worker.StoredSecretsAsync(values.GetValueOrDefault("name", ""), asked.Stop));
            return Respond(await SendAsync(worker, asked, config), secrets, body => ConnectJson.MaskValidation(body, secrets));
        });

    private static JsonObject ReadObject(Asked asked)
    {
        try
        {
            return JsonNode.Parse(asked.Request.Body.Span, documentOptions: new() { AllowDuplicateProperties = false }) as JsonObject
                ?? throw new FormatException("The request body must be a JSON object.");
        }
        catch (JsonException)
        {
            throw new FormatException("The request body is not valid JSON, or repeats a key.");
        }
    }

    /// <summary>Replaces the masks in a request body by the stored secrets.</summary>
    /// <returns>The secrets of the configuration that the connector will have.</returns>
    private static async Task<ConnectorSecrets> RestoreAsync(ConnectWorker worker, Asked asked, JsonObject body, ConnectorSecrets stored)
    {
        var edited = ConnectJson.ToConfig(body);
        // A patch keeps the secrets that it omits, so it is checked like a complete configuration with their masks.
        foreach (var (key, value) in stored.Config.Where(pair => asked.Request.Method == "PATCH" && !body.ContainsKey(pair.Key)))
            edited[key] = stored.MaskValue(key, value);
        var masked = edited.Keys.Where(key => SecretText.IsMasked(edited[key])).ToList();
        if (stored.TryRestore(edited) is { } error)
            throw Reject(asked, error);
        var secrets = await worker.SecretsOfAsync(edited, asked.Stop);
        // Removing a plugin would turn its passwords into ordinary values.
        var revealed = masked.FindAll(key => stored.IsSecret(key) && !secrets.IsSecret(key));
        if (revealed.Count > 0)
            throw Reject(asked, new(IsDestinationChanged: true, revealed));
        foreach (var key in masked.Where(body.ContainsKey))
            body[key] = edited[key];
        return secrets;
    }

    private static FormatException Reject(Asked asked, RestoreError error)
    {
        var reason = error.IsDestinationChanged
            ? "The connection settings changed. Enter these secrets again:"
            : "A hidden value cannot be edited or copied. Enter the complete value of:";
        return new FormatException($"{Wording.Of(reason, asked.IsKorean)} {string.Join(", ", error.Keys)}");
    }

    // The path is built from the matched segments, never from the raw target.
    private static Task<ConnectResponse> SendAsync(ConnectWorker worker, Asked asked, JsonNode? body) =>
        worker.SendAsync(asked.Request.Method == "HEAD" ? "GET" : asked.Request.Method, asked.Segments[2..], asked.Request.Query, body, asked.Stop);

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

    private Task<HttpAnswer?> ForwardToConnectorAsync(Asked asked, JsonNode? request, Action<JsonNode, ConnectorSecrets> mask) =>
        WithWorkerAsync(asked, async worker =>
        {
            var secrets = await worker.StoredSecretsAsync(asked["connector"], asked.Stop);
            return Respond(await SendAsync(worker, asked, request), secrets, body => mask(body, secrets));
        });

    private async Task<HttpAnswer?> WithWorkerAsync(Asked asked, Func<ConnectWorker, Task<HttpAnswer>> handle)
    {
        if (connect is null)
            return null;
        try
        {
            // The user's ACLs in this cluster grant nothing on the worker of another one.
            return await connect.ClusterIdAsync(asked.Stop) == asked.ClusterId
                ? await handle(connect)
                : ApiResults.Failed(404, "The Kafka Connect worker belongs to another cluster.");
        }
        catch (Exception error) when (error is HttpRequestException || (error is OperationCanceledException && !asked.Stop.IsCancellationRequested))
        {
            return ApiResults.Failed(502, $"The request to Kafka Connect failed: {error.Message}");
        }
    }
}
