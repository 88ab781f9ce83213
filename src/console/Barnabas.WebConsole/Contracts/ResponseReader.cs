using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.WebConsole.Contracts;

/// <summary>Reads API responses. A reverse proxy can replace any of them with its own error or sign-in page, in any format and character set.</summary>
/// <param name="isKorean">Whether errors are reported in Korean.</param>
/// <param name="requestSignIn">Called if the console requires the user to sign in.</param>
internal sealed class ResponseReader(bool isKorean, Action requestSignIn)
{
    /// <returns>Either the data or an error message. Callers treat a null message as success.</returns>
    public async Task<(T? Data, string? Failure)> ReadAsync<T>(HttpResponseMessage response, JsonTypeInfo<T> type, CancellationToken stop)
        where T : class
    {
        if (!response.IsSuccessStatusCode)
            return (null, await ReadFailureAsync(response, stop));
        return await ParseAsync(response, type, stop) is { } data ? (data, null) : (null, DescribeUnexpected(response));
    }

    public async Task<string> ReadFailureAsync(HttpResponseMessage response, CancellationToken stop)
    {
        if (await ParseAsync(response, ConsoleJson.Default.Failure, stop) is not { Message.Length: > 0 } failure)
            return DescribeUnexpected(response);
        if (response.StatusCode == HttpStatusCode.Unauthorized)
            requestSignIn();
        return failure.Message;
    }

    private static async Task<T?> ParseAsync<T>(HttpResponseMessage response, JsonTypeInfo<T> type, CancellationToken stop)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(await response.Content.ReadAsByteArrayAsync(stop), type);
        }
        catch (JsonException)
        {
            // The caller reports the status code instead.
            return null;
        }
    }

    private string DescribeUnexpected(HttpResponseMessage response) =>
        string.Format(
            CultureInfo.InvariantCulture,
            Wording.Of("Unexpected response (HTTP {0}). If your session with a proxy has expired, reload the page.", isKorean),
            (int)response.StatusCode
        );
}
