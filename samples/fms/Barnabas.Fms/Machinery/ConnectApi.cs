using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;

namespace Barnabas.Fms.Machinery;

/// <summary>The reason why a connector or one of its tasks makes no progress.</summary>
/// <param name="Text">The cause, on one line.</param>
/// <param name="HasFailed">Whether its state is FAILED; otherwise it is waiting or retrying.</param>
internal sealed record ConnectorProblem(string Text, bool HasFailed);

/// <summary>A client for the parts of a Connect worker's REST API that the pipeline uses.</summary>
internal sealed class ConnectApi(Uri address, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(60);
    private readonly HttpClient _http = new() { BaseAddress = address, Timeout = TimeSpan.FromSeconds(30) };

    public Uri Address => address;

    public async Task<bool> IsReadyAsync(CancellationToken stop)
    {
        try
        {
            using var response = await _http.GetAsync(new Uri("connectors", UriKind.Relative), stop);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Calls <see cref="PutConfigAsync"/>, and waits until the connector and all its tasks are running.</summary>
    /// <exception cref="FmsException">The configuration is rejected, or the connector does not start in time.</exception>
    public async Task PutAsync(string file, IReadOnlyDictionary<string, string?> changes, CancellationToken stop)
    {
        var name = await PutConfigAsync(file, changes, stop);
        await Waiting.UntilAsync($"connector {name} runs", RetryTimeout, time, () => RunsAsync(name, stop), stop);
    }

    /// <summary>Creates or replaces a connector, and returns its name.</summary>
    /// <param name="file">The name of an embedded file of <c>samples/fms</c>.</param>
    /// <param name="changes">Values that replace those in the file; null removes a key.</param>
    /// <param name="stop">Cancels the request.</param>
    /// <exception cref="FmsException">The configuration is rejected.</exception>
    public async Task<string> PutConfigAsync(string file, IReadOnlyDictionary<string, string?> changes, CancellationToken stop)
    {
        var (name, body) = BodyOf(file, changes);
        await SendAsync(HttpMethod.Put, name, "/config", body, stop);
        return name;
    }

    /// <summary>Deletes a connector if it exists.</summary>
    public Task DeleteAsync(string name, CancellationToken stop) => SendAsync(HttpMethod.Delete, name, "", null, stop);

    public Task StopAsync(string name, CancellationToken stop) => SendAsync(HttpMethod.Put, name, "/stop", null, stop);

    public Task ResumeAsync(string name, CancellationToken stop) => SendAsync(HttpMethod.Put, name, "/resume", null, stop);

    /// <summary>Returns the first failure or wait in the status of a connector and its tasks, or null.</summary>
    public async Task<ConnectorProblem?> FindProblemAsync(string name, CancellationToken stop)
    {
        using var response = await _http.GetAsync(new Uri($"connectors/{name}/status", UriKind.Relative), stop);
        if (!response.IsSuccessStatusCode)
            return null;
        using var status = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(stop));
        foreach (var part in status.RootElement.GetProperty("tasks").EnumerateArray().Prepend(status.RootElement.GetProperty("connector")))
        {
            if (part.TryGetProperty("trace", out var trace))
                return new ConnectorProblem(trace.ToString().Split('\n')[0].Trim(), HasFailed: true);
            if (part.TryGetProperty("waits_for", out var reason))
                return new ConnectorProblem(reason.ToString().ReplaceLineEndings(" "), HasFailed: false);
        }

        return null;
    }

    /// <summary>Whether the connector has at least one task, and it and all its tasks are running.</summary>
    public async Task<bool> RunsAsync(string name, CancellationToken stop)
    {
        using var response = await _http.GetAsync(new Uri($"connectors/{name}/status", UriKind.Relative), stop);
        if (!response.IsSuccessStatusCode)
            return false;
        using var status = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(stop));
        var tasks = status.RootElement.GetProperty("tasks");
        return IsRunning(status.RootElement.GetProperty("connector")) && tasks.GetArrayLength() > 0 && tasks.EnumerateArray().All(IsRunning);
    }

    public void Dispose() => _http.Dispose();

    private static bool IsRunning(JsonElement part) => part.GetProperty("state").ValueEquals("RUNNING"u8);

    private Task SendAsync(HttpMethod method, string name, string action, byte[]? body, CancellationToken stop) =>
        Waiting.UntilAsync(
            $"{method} /connectors/{name}{action} is accepted",
            RetryTimeout,
            time,
            async () =>
            {
                using var request = new HttpRequestMessage(method, new Uri($"connectors/{name}{action}", UriKind.Relative));
                if (body is not null)
                    request.Content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
                using var response = await _http.SendAsync(request, stop);
                if (response.IsSuccessStatusCode || (method == HttpMethod.Delete && response.StatusCode == HttpStatusCode.NotFound))
                    return true;

                // The worker returns these during a rebalance.
                if (response.StatusCode is HttpStatusCode.Conflict or HttpStatusCode.InternalServerError)
                    return false;
                throw new FmsException($"connector {name}: {MessageOf(await response.Content.ReadAsStringAsync(stop))}");
            },
            stop
        );

    // The message of an error response, on one line and without the advice to use the validation endpoint.
    private static string MessageOf(string response)
    {
        try
        {
            using var json = JsonDocument.Parse(response);
            var lines = (json.RootElement.TryGetProperty("message", out var message) ? message.ToString() : response).Split('\n');
            return string.Join(' ', lines.Where(line => !line.StartsWith("You can also find", StringComparison.Ordinal)));
        }
        catch (JsonException)
        {
            return response;
        }
    }

    private static (string Name, byte[] Config) BodyOf(string file, IReadOnlyDictionary<string, string?> changes)
    {
        using var stream = typeof(ConnectApi).Assembly.GetManifestResourceStream(file) ?? throw new FmsException($"embedded resource {file} was not found");
        using var document = JsonDocument.Parse(stream);
        var output = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(output))
        {
            writer.WriteStartObject();
            foreach (var property in document.RootElement.GetProperty("config").EnumerateObject())
                if (!changes.ContainsKey(property.Name))
                    property.WriteTo(writer);
            foreach (var (key, value) in changes)
                if (value is not null)
                    writer.WriteString(key, value);
            writer.WriteEndObject();
        }

        return (document.RootElement.GetProperty("name").GetString() ?? "", output.WrittenSpan.ToArray());
    }
}
