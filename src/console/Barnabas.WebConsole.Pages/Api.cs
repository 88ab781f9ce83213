using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Pages;

/// <summary>The HTTP client for the console server's API.</summary>
internal sealed class Api(HttpClient http)
{
    /// <summary>Raised when a response requires the user to sign in.</summary>
    public event Action? LoginWanted;

    private ResponseReader Reader => new(Localizer.IsKorean, () => LoginWanted?.Invoke());

    /// <returns>The response, or an error message.</returns>
    public Task<(T? Data, string? Failure)> QueryAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken stop = default)
        where T : class => SendAsync(SlashEscaping.CreateRequest("GET", path), type, stop);

    /// <returns>The response or an error message, and whether the console reports that the resource does not exist.</returns>
    public async Task<(T? Data, string? Failure, bool IsMissing)> FindAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken stop = default)
        where T : class
    {
        var isMissing = false;
        var (data, failure) = await SendAsync(SlashEscaping.CreateRequest("GET", path), type, stop, () => isMissing = true);
        return (data, failure, isMissing);
    }

    /// <summary>Sends a request with a JSON body.</summary>
    /// <returns>The response, or an error message.</returns>
    public Task<(TResponse? Data, string? Failure)> SendAsync<TBody, TResponse>(
        string method,
        string path,
        TBody body,
        JsonTypeInfo<TBody> bodyType,
        JsonTypeInfo<TResponse> responseType,
        CancellationToken stop = default
    )
        where TResponse : class => SendAsync(SlashEscaping.CreateRequest(method, path, JsonContent.Create(body, bodyType)), responseType, stop);

    /// <summary>Sends a request with a JSON body and discards the response.</summary>
    /// <returns>Null on success, or an error message.</returns>
    public async Task<string?> DoAsync<TBody>(string method, string path, TBody body, JsonTypeInfo<TBody> bodyType) =>
        (await SendAsync(method, path, body, bodyType, ConsoleJson.Default.Success)).Failure;

    /// <summary>Sends a request without a body and discards the response.</summary>
    /// <returns>Null on success, or an error message.</returns>
    public async Task<string?> DoAsync(string method, string path) =>
        (await SendAsync(SlashEscaping.CreateRequest(method, path), ConsoleJson.Default.Success, default)).Failure;

    /// <summary>Streams search results until the search completes or is cancelled. An error is returned as the last item.</summary>
    public async IAsyncEnumerable<(FoundRecords? Found, string? Failure)> SearchAsync(
        string path,
        SearchBounds bounds,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        await using var events = ReadEventsAsync(path, bounds, stop).GetAsyncEnumerator(stop);
        (FoundRecords? Found, string? Failure) result;
        (FoundRecords?, string?) disconnected = (null, Localizer.Of("Cannot reach the console server."));
        do
        {
            try
            {
                result = await events.MoveNextAsync() ? events.Current : disconnected;
            }
            catch (Exception error) when (error is HttpRequestException or IOException or JsonException)
            {
                result = disconnected;
            }
            stop.ThrowIfCancellationRequested();
            yield return result;
        } while (result.Found is { Ends: null });
    }

    private async IAsyncEnumerable<(FoundRecords?, string?)> ReadEventsAsync(string path, SearchBounds bounds, [EnumeratorCancellation] CancellationToken stop)
    {
        using var request = SlashEscaping.CreateRequest("POST", path, JsonContent.Create(bounds, RecordsJson.Default.SearchBounds));
        request.Headers.Accept.Add(new("text/event-stream"));
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        if (!response.IsSuccessStatusCode)
        {
            yield return (null, await Reader.ReadFailureAsync(response, stop));
            yield break;
        }
        var events = SseParser.Create(await response.Content.ReadAsStreamAsync(stop), static (type, data) =>
            type == "failure"
                ? ((FoundRecords?)null, JsonSerializer.Deserialize(data, ConsoleJson.Default.Failure)?.Message)
                : (JsonSerializer.Deserialize(data, ConsoleJson.Default.FoundRecords), null)
        );
        await foreach (var one in events.EnumerateAsync(stop))
            yield return one.Data;
    }

    private async Task<(T? Data, string? Failure)> SendAsync<T>(
        HttpRequestMessage request,
        JsonTypeInfo<T> type,
        CancellationToken stop,
        Action? missing = null
    )
        where T : class
    {
        using (request)
        {
            try
            {
                using var response = await http.SendAsync(request, stop);
                // A proxy's own error page is not JSON.
                if (response is { StatusCode: System.Net.HttpStatusCode.NotFound, Content.Headers.ContentType.MediaType: "application/json" })
                    missing?.Invoke();
                return await Reader.ReadAsync(response, type, stop);
            }
            catch (HttpRequestException)
            {
                return (null, Localizer.Of("Cannot reach the console server."));
            }
        }
    }
}
