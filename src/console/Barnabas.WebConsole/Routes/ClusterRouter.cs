using System.Net;
using System.Text;
using Barnabas.Web;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Pages;

namespace Barnabas.WebConsole.Routes;

/// <summary>The only entry point of requests. Passes each request to the cluster that its path names.</summary>
/// <param name="clusters">The clusters. A single one is served at the base path.</param>
/// <param name="address">The base path.</param>
internal sealed class ClusterRouter(IReadOnlyList<ClusterConsole> clusters, ConsoleAddress address) : IHttpHandler
{
    // Health checks that were written for kafka-ui request this path.
    private const string HealthPath = "/actuator/health";

    public async Task<HttpAnswer> AnswerAsync(HttpRequest request, CancellationToken stop) =>
        AddHeaders(await RouteAsync(ConsoleAddress.RemovePrefix(request, address.BasePath) ?? request, stop));

    // The message of an unexpected exception may quote a secret.
    public HttpAnswer Refuse(HttpException error) =>
        AddHeaders(ApiResults.Failed(error.Status, error.Status == 500 ? "Internal error. The console's log has the details." : error.Message));

    private static HttpAnswer AddHeaders(HttpAnswer response)
    {
        response.AddHeader("X-Content-Type-Options", "nosniff");
        response.AddHeader("Referrer-Policy", "no-referrer");
        response.AddHeader("Cross-Origin-Resource-Policy", "same-origin");
        return response;
    }

    private async Task<HttpAnswer> RouteAsync(HttpRequest request, CancellationToken stop)
    {
        string prefix;
        try
        {
            prefix = address.PrefixOf(request);
        }
        catch (FormatException error)
        {
            return ApiResults.Failed(400, error.Message);
        }
        var isReading = request.Method is "GET" or "HEAD";
        if (isReading && request.Path == HealthPath)
            return new HttpAnswer { ContentType = "application/json", Body = """{"status":"UP"}"""u8.ToArray() };
        if (clusters is [var only])
            return await only.Handler.HandleAsync(request, stop);
        foreach (var cluster in clusters)
        {
            if (ConsoleAddress.RemovePrefix(request, cluster.Path) is { } inner)
                return await cluster.Handler.HandleAsync(inner, stop);
        }
        // Only the start page is redirected: a link to a topic or an API request must not reach a cluster that it does not name.
        if (isReading && request.Path == "/")
            return new HttpAnswer { Status = 302, Location = $"{prefix}{clusters[0].Path}/" };
        // The path may name a cluster that has been renamed or removed.
        var page = request.Path.Split('/', 4) is ["", "clusters", _, .. var rest] ? "/" + string.Concat(rest) : request.Path;
        return isReading && PageFiles.IsPage(page) && !page.StartsWith("/api/", StringComparison.Ordinal)
            ? OfferClusters(prefix, page + (request.Query.Length > 0 ? "?" + request.Query : ""), RouteContext.PrefersKorean(request))
            : ApiResults.Failed(404, $"The path names no cluster of this console. Open {prefix}/ to select one.");
    }

    private HttpAnswer OfferClusters(string prefix, string page, bool isKorean)
    {
        var title = Wording.Of("Select a cluster", isKorean);
        var links = clusters.Select(one => $"<li><a href=\"{WebUtility.HtmlEncode(prefix + one.Path + page)}\">{WebUtility.HtmlEncode(one.Name)}</a></li>");
        var html = $"""
            <!DOCTYPE html><html lang="{(isKorean ? "ko" : "en")}"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
            <title>{title} · Barnabas</title></head><body style="font: 1rem/2 system-ui, sans-serif; padding: 1rem; overflow-wrap: anywhere"><main>
            <h1>{title}</h1><p>{Wording.Of("This address does not name one of the console's clusters. Open it in:", isKorean)}</p>
            <ul>{string.Concat(links)}</ul></main></body></html>
            """;
        var response = new HttpAnswer
        {
            Status = 404,
            ContentType = "text/html; charset=utf-8",
            Body = Encoding.UTF8.GetBytes(html),
        };
        response.AddHeader("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'");
        return response;
    }
}
