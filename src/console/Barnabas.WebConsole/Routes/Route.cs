using Barnabas.Web;

namespace Barnabas.WebConsole.Routes;

/// <summary>The permission that the console requires before it calls a route's handler.</summary>
internal enum RoutePermission
{
    /// <summary>No session is needed. The response contains nothing about the cluster.</summary>
    Public = 1,

    /// <summary>A session is needed. The handler uses only that session's clients, so the brokers apply the user's ACLs.</summary>
    SignedIn,

    /// <summary>A session whose user has DESCRIBE_CONFIGS on the cluster. For data that does not come from the brokers.</summary>
    DescribeClusterConfigs,

    /// <summary>A session whose user has ALTER_CONFIGS on the cluster. For changes that the brokers do not authorize.</summary>
    AlterClusterConfigs,
}

/// <summary>Whether a route changes the cluster or Kafka Connect.</summary>
internal enum RouteEffect
{
    Read = 1,
    Write,
}

/// <summary>A route with its access rules.</summary>
/// <param name="Method">The HTTP method. GET includes HEAD.</param>
/// <param name="Pattern">The path. A segment in braces matches any one segment.</param>
/// <param name="Permission">The permission that it requires.</param>
/// <param name="Effect">Whether a read-only console rejects it.</param>
/// <param name="HandleAsync">Returns the response, or null if the resource does not exist.</param>
internal sealed record Route(string Method, string Pattern, RoutePermission Permission, RouteEffect Effect, Func<RouteContext, Task<HttpAnswer?>> HandleAsync)
    : RoutePattern(Method, Pattern)
{
    /// <summary>Recognizes a request to a write route that only previews the change.</summary>
    public Func<HttpRequest, bool>? IsPreview { get; init; }

    public bool IsWrite(HttpRequest request) => Effect != RouteEffect.Read && IsPreview?.Invoke(request) != true;

    /// <summary>Matches a request. Its path is split and decoded once, here, and compared case-sensitively.</summary>
    /// <returns>The route and the decoded path segments, or null if no route matches.</returns>
    public static (Route Route, string[] Segments)? Find(IReadOnlyList<Route> routes, string method, string path)
    {
        if (!path.StartsWith('/'))
            return null;
        // Kafka Connect accepts a trailing slash.
        if (path.StartsWith("/api/connect/", StringComparison.Ordinal) && path.EndsWith('/'))
            path = path[..^1];
        string[] segments = path == "/" ? [] : [.. path[1..].Split('/').Select(Uri.UnescapeDataString)];
        if (segments.Any(segment => segment is "" or "." or ".."))
            return null;
        return Find(routes, method, segments) is { } route ? (route, segments) : null;
    }
}
