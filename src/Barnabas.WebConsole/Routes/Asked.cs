using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Visitors;

namespace Barnabas.WebConsole.Routes;

/// <summary>A question below <c>/api</c>.</summary>
/// <param name="Request">The request.</param>
/// <param name="Names">The parts of the path behind <c>/api/</c>, decoded.</param>
/// <param name="Visitor">Who asks.</param>
/// <param name="Stop">Nobody waits any longer.</param>
internal sealed record Asked(HttpRequest Request, string[] Names, Visitor Visitor, CancellationToken Stop)
{
    public Query Query { get; } = new(Request.Query);

    /// <summary>Method and path, to choose by.</summary>
    public string[] Call => [Request.Method == "HEAD" ? "GET" : Request.Method, .. Names];

    /// <summary>The cluster as it was at the last look.</summary>
    /// <exception cref="Protocol.KafkaException">It does not answer, or refuses.</exception>
    public Task<Picture> PictureAsync() => Visitor.Watch.NowAsync(Stop);

    /// <summary>What was sent.</summary>
    /// <exception cref="FormatException">It is no JSON, or not of that kind.</exception>
    public T Read<T>(JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(Request.Body.Span, type) ?? throw new FormatException("The request has no body.");
        }
        catch (JsonException error)
        {
            throw new FormatException($"The body is not what is asked for: {error.Message}");
        }
    }
}

/// <summary>Answers to questions below <c>/api</c>.</summary>
internal static class Answers
{
    public static HttpAnswer Json<T>(T data, JsonTypeInfo<T> type) =>
        new() { ContentType = "application/json", Body = JsonSerializer.SerializeToUtf8Bytes(data, type) };

    public static HttpAnswer Done(string message) => Json(new Success(message), ConsoleJson.Default.Success);

    public static HttpAnswer Failed(int status, string message)
    {
        var answer = Json(new Failure(message), ConsoleJson.Default.Failure);
        answer.Status = status;
        return answer;
    }
}
