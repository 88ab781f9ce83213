using Barnabas.Web;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Pages;

namespace Barnabas.WebConsole.Routes;

/// <summary>The pages that are prerendered with cluster data.</summary>
internal sealed class PageRoutes(PageFolder pages, ConnectWorker? worker)
{
    // The page size of a list.
    private const int MaxRows = 100;

    public async Task<HttpAnswer?> PrerenderAsync(RouteContext context)
    {
        var view = await context.GetViewAsync();
        var hasConnect = worker is { IsAvailable: true } && ClusterRoutes.MaySeeConnectors(context, view);
        var query = new Query($"{context.Request.Query}&most={MaxRows}");
        var page = pages.First(PrerenderedPage.Write("/" + string.Join('/', context.Segments), query, view, hasConnect, context.IsKorean));
        if (context.Clients.User is not null)
            page?.AddHeader("Cache-Control", "no-store", replaces: true);
        return page;
    }
}
