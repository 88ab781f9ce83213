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

    public async Task<HttpAnswer?> PrerenderAsync(Asked asked)
    {
        var picture = await asked.GetViewAsync();
        var hasConnect = worker is { IsAvailable: true } && ClusterRoutes.MaySeeConnectors(asked, picture);
        var query = new Query($"{asked.Request.Query}&most={MaxRows}");
        var page = pages.First(PrerenderedPage.Write("/" + string.Join('/', asked.Segments), query, picture, hasConnect, asked.IsKorean));
        if (asked.Clients.User is not null)
            page?.AddHeader("Cache-Control", "no-store", replaces: true);
        return page;
    }
}
