using Barnabas.Connect.Distributed;
using Barnabas.Connect.Herding;

namespace Barnabas.Connect.Rest;

/// <summary>
/// Forwards a request to the worker that must handle it. A request is forwarded at most twice: to the leader, and from there to the worker that runs
/// the connector or task.
/// </summary>
internal static class Forwarding
{
    private const string Parameter = "forward";

    /// <exception cref="RestException">The target worker is unknown (409) or does not respond (500).</exception>
    public static async Task ForwardAsync(RestContext context, RequestTargetException target, WorkerClient others)
    {
        var forward = context.QueryValue(Parameter);
        if (string.Equals(forward, "false", StringComparison.OrdinalIgnoreCase))
            throw new RestException(409, "Cannot complete request because of a conflicting operation (e.g. worker rebalance)");
        if (target.Url is not { Length: > 0 } url)
            throw new RestException(409, "Cannot complete request momentarily due to no known leader URL, likely because a rebalance was underway.");
        var query = context.Query.Where(entry => entry.Key != Parameter).Append(KeyValuePair.Create(Parameter, forward is null ? "true" : "false"));
        var queryText = string.Join('&', query.Select(entry => $"{Uri.EscapeDataString(entry.Key)}={Uri.EscapeDataString(entry.Value)}"));
        var response = await others.ForwardAsync(context.Request, url, queryText, context.Stop);
        context.Response.Status = response.Status;
        context.Response.Location = response.Location;
        context.Response.ContentType = response.ContentType;
        context.Response.Body = response.Body;
    }
}
