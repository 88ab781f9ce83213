namespace Barnabas.Web;

/// <summary>The method and path of a route. GET includes HEAD, and a segment in braces is a parameter that matches any one segment.</summary>
internal record RoutePattern(string Method, string Pattern)
{
    public string[] Segments { get; } = Pattern.Split('/', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the first route for a request, or null.</summary>
    public static T? Find<T>(IEnumerable<T> routes, string method, IReadOnlyList<string> path)
        where T : RoutePattern => routes.FirstOrDefault(route => route.Method == (method == "HEAD" ? "GET" : method) && route.Matches(path));

    public bool Matches(IReadOnlyList<string> path) =>
        path.Count == Segments.Length && Segments.Zip(path).All(pair => pair.First[0] == '{' || pair.First == pair.Second);
}
