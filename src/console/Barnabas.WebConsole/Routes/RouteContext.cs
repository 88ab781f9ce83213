using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Routes;

/// <summary>A request that matched a route and passed its permission check.</summary>
/// <param name="Request">The request.</param>
/// <param name="Route">The route.</param>
/// <param name="Segments">The decoded path segments.</param>
/// <param name="Session">The user's session, or null for a public route.</param>
/// <param name="Stop">Canceled when the client disconnects or the session is closed.</param>
internal sealed record RouteContext(HttpRequest Request, Route Route, string[] Segments, ConsoleSession? Session, CancellationToken Stop)
{
    public Query Query { get; } = new(Request.Query);

    /// <summary>The clients of the user's session.</summary>
    public SessionClients Clients => Session?.Cluster ?? throw new InvalidOperationException($"{Route.Pattern} is public and must not access the cluster.");

    /// <summary>The ID of the cluster that authorized this request, or null if the route requires no cluster ACL.</summary>
    public string? ClusterId { get; init; }

    /// <summary>The path prefix of the browser's URLs, without a trailing slash.</summary>
    public string Prefix { get; init; } = "";

    public bool IsKorean => PrefersKorean(Request);

    /// <summary>The path segment that matched a parameter of the route's pattern.</summary>
    public string this[string parameter] => Segments[Array.IndexOf(Route.Segments, $"{{{parameter}}}")];

    public static bool PrefersKorean(HttpRequest request) =>
        (CookieOf(request, "language") ?? request.Header("Accept-Language") ?? "").StartsWith("ko", StringComparison.OrdinalIgnoreCase);

    public static string? CookieOf(HttpRequest request, string name) =>
        (request.Header("Cookie") ?? "")
            .Split(';', ',')
            .Select(part => part.Trim().Split('=', 2))
            .FirstOrDefault(part => part.Length == 2 && part[0] == name)
            ?[1];

    /// <summary>Gets the latest view of the cluster.</summary>
    /// <exception cref="Protocol.KafkaException">The cluster is unreachable or rejects a request.</exception>
    public Task<ClusterView> GetViewAsync() => Clients.Watch.GetViewAsync(Stop);

    /// <inheritdoc cref="Read{T}(HttpRequest, JsonTypeInfo{T})"/>
    public T Read<T>(JsonTypeInfo<T> type) => Read(Request, type);

    /// <summary>Deserializes the request body.</summary>
    /// <exception cref="FormatException">The body is not JSON of that type, or lacks a member that is not nullable.</exception>
    public static T Read<T>(HttpRequest request, JsonTypeInfo<T> type)
    {
        try
        {
            var body = JsonSerializer.Deserialize(request.Body.Span, type) ?? throw new FormatException("The request has no body.");
            return type.Properties.FirstOrDefault(member => !member.IsGetNullable && member.Get is { } get && get(body) is null) is { } missing
                ? throw new FormatException($"The request body lacks the member {missing.Name}.")
                : body;
        }
        catch (JsonException error)
        {
            throw new FormatException($"The request body is invalid at {error.Path}, line {error.LineNumber + 1}.");
        }
    }
}

/// <summary>Factory methods for <c>/api</c> responses.</summary>
internal static class ApiResults
{
    public static HttpAnswer Json<T>(T data, JsonTypeInfo<T> type) =>
        new() { ContentType = "application/json", Body = JsonSerializer.SerializeToUtf8Bytes(data, type) };

    public static HttpAnswer Done(string message) => Json(new Success(message), ConsoleJson.Default.Success);

    public static HttpAnswer Failed(int status, string message)
    {
        var response = Json(new Failure(message), ConsoleJson.Default.Failure);
        response.Status = status;
        return response;
    }
}
