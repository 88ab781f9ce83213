using System.Text;

namespace Barnabas.Web.Rest;

/// <summary>Maps HTTP methods and paths to handlers. Populated at startup and read-only afterwards.</summary>
internal sealed class RouteTable
{
    private readonly List<Route> _routes = [];

    public void Get(string path, Func<RestContext, Task> handler) => Add("GET", path, handler);

    /// <param name="path">The path.</param>
    /// <param name="handler">The handler.</param>
    /// <param name="isBetweenWorkers">
    /// Whether the route is internal: callers are workers that authenticate with a signature instead of user credentials.
    /// </param>
    public void Post(string path, Func<RestContext, Task> handler, bool isBetweenWorkers = false) => Add("POST", path, handler, isBetweenWorkers);

    /// <param name="path">The path.</param>
    /// <param name="handler">The handler.</param>
    /// <param name="isBetweenWorkers">
    /// Whether the route is internal: callers are workers that authenticate with a signature instead of user credentials.
    /// </param>
    public void Put(string path, Func<RestContext, Task> handler, bool isBetweenWorkers = false) => Add("PUT", path, handler, isBetweenWorkers);

    public void Patch(string path, Func<RestContext, Task> handler) => Add("PATCH", path, handler);

    public void Delete(string path, Func<RestContext, Task> handler) => Add("DELETE", path, handler);

    /// <summary>Whether a request targets an internal, worker-to-worker route.</summary>
    public bool IsBetweenWorkers(RestContext context) =>
        _routes.Exists(route => route.IsBetweenWorkers && route.Method == context.Request.Method && route.Matches(context.Path));

    /// <summary>Dispatches a request to its handler.</summary>
    /// <exception cref="HttpException">The path is unknown (404), or does not support the method (405).</exception>
    public Task DispatchAsync(RestContext context)
    {
        if (RoutePattern.Find(_routes, context.Request.Method, context.Path) is { } found)
        {
            foreach (var (segment, value) in found.Segments.Zip(context.Path).Where(pair => pair.First[0] == '{'))
                context.Set(segment[1..^1], value);
            return found.Handler(context);
        }

        List<string> methods = [.. _routes.Where(route => route.Matches(context.Path)).Select(route => route.Method)];
        if (methods.Count == 0)
            throw new HttpException(404, "HTTP 404 Not Found");
        if (methods.Contains("GET"))
            methods.Add("HEAD");
        context.Response.Allow = string.Join(",", methods.Append("OPTIONS"));
        if (context.Request.Method != "OPTIONS")
            throw new HttpException(405, "HTTP 405 Method Not Allowed");
        context.Response.ContentType = "text/plain";
        context.Response.Body = Encoding.ASCII.GetBytes(string.Join(", ", methods.Append("OPTIONS")));
        return Task.CompletedTask;
    }

    private void Add(string method, string path, Func<RestContext, Task> handler, bool isBetweenWorkers = false) =>
        _routes.Add(new(method, path, handler, isBetweenWorkers));

    private sealed record Route(string Method, string Pattern, Func<RestContext, Task> Handler, bool IsBetweenWorkers) : RoutePattern(Method, Pattern);
}
