using Barnabas.WebConsole.Contracts;
using Microsoft.JSInterop;
using MudBlazor;

namespace Barnabas.WebConsole.Pages;

/// <summary>Starts downloads, and reports the failures that the browser would show only as a canceled download.</summary>
internal sealed class Downloader(Api api, IJSRuntime browser, ISnackbar messages, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    // A browser may block a download, which then never ends.
    private static readonly TimeSpan MaxWatched = TimeSpan.FromHours(1);

    /// <param name="path">The route, relative to <c>api/</c>.</param>
    public async Task SaveAsync(string path)
    {
        var id = $"{time.GetUtcNow().UtcTicks}-{time.GetTimestamp()}";
        path += $"{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}download={id}";
        if (await api.DoAsync("GET", path + "&check=true") is { } rejection)
        {
            messages.Add(Localizer.Of(rejection), Severity.Error);
            return;
        }
        await browser.InvokeVoidAsync("barnabas.save", "api/" + path);
        // A menu stays open until its handler returns.
        _ = WatchAsync(id);
    }

    private async Task WatchAsync(string id)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < MaxWatched; )
        {
            await Task.Delay(PollInterval, time);
            var (state, failure) = await api.QueryAsync($"downloads/{id}", ConsoleJson.Default.DownloadState);
            if (state is { IsDone: false })
                continue;
            if ((state is null ? $"{Localizer.Of("The download may be incomplete.")} {failure}" : state.Problem) is { } problem)
                messages.Add(problem, Severity.Warning, options => options.RequireInteraction = true);
            return;
        }
    }
}
