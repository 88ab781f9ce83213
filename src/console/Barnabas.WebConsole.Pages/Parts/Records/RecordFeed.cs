using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Pages.Parts.Records;

/// <summary>
/// One search in the browser: its pages and its live tail. The tail polls from the last end offsets, so it resumes after an outage and does not hold one of the
/// browser's six connections.
/// </summary>
/// <param name="api">The console's API.</param>
/// <param name="time">The clock.</param>
/// <param name="path">The search route with its query.</param>
/// <param name="isNewestFirst">The direction of the search.</param>
/// <param name="changed">Called when there is something new to show.</param>
internal sealed class RecordFeed(Api api, TimeProvider time, string path, bool isNewestFirst, Action changed) : IDisposable
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    // Used unless more than a page arrives per poll. Browsers throttle the timers of hidden tabs.
    private static readonly TimeSpan ShortPollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(2);

    private CancellationTokenSource _stop = new();
    private string? _ends;
    private bool _isTopicBusy;

    public RecordList List { get; } = new(isNewestFirst);

    /// <summary>The totals of all pages and polls, with the records of the latest poll.</summary>
    public FoundRecords Status { get; private set; } = new([], 0, 0, null);

    public string? Failure { get; private set; }

    public bool IsSearching { get; private set; }

    /// <summary>Whether the topic was deleted and created again during this search.</summary>
    public bool IsRecreated { get; private set; }

    public bool IsLive { get; private set; }

    /// <summary>Whether the first page was searched to its end.</summary>
    public bool IsComplete => _ends is not null;

    /// <summary>Loads the next page, and then optionally tails the topic until stopped.</summary>
    public async Task RunAsync(bool isLive)
    {
        Dispose();
        var stop = (_stop = new()).Token;
        (IsSearching, IsLive) = (true, isLive);
        try
        {
            await LoadPageAsync(stop);
            while (isLive)
            {
                var interval = _isTopicBusy ? PollInterval : ShortPollInterval;
                await Task.Delay(Failure is null ? interval : RetryBackoff, time, stop);
                await (IsComplete ? PollAsync(stop) : LoadPageAsync(stop));
            }
        }
        catch (OperationCanceledException)
        {
            // The user stopped the search or started another one.
        }
    }

    public void Stop()
    {
        (IsSearching, IsLive) = (false, false);
        if (!_stop.IsCancellationRequested)
            _stop.Cancel();
    }

    public void Dispose()
    {
        Stop();
        _stop.Dispose();
    }

    // The server has then ignored the tokens, so the result is a first page.
    private bool DiscardIfRecreated(FoundRecords? found)
    {
        if (found is null || Status.TopicId is null || found.TopicId == Status.TopicId)
            return false;
        List.Clear();
        (_ends, Status, IsRecreated) = (null, new([], 0, 0, null), true);
        return true;
    }

    private async Task LoadPageAsync(CancellationToken stop)
    {
        var earlier = IsComplete ? Status : null;
        List.BeginPage();
        await foreach (var (found, failure) in api.SearchAsync(path, new(List.Next, null, Status.TopicId), stop))
        {
            Failure = failure;
            if (DiscardIfRecreated(found))
                earlier = null;
            if (found is not null)
            {
                List.Append(found);
                _ends ??= found.Ends;
                var total = Math.Max(earlier?.Total ?? 0, found.Total);
                Status = found with
                {
                    Records = [],
                    Looked = total - found.Total + found.Looked,
                    Total = total,
                    Undecoded = found.Undecoded + (earlier?.Undecoded ?? 0),
                    Unavailable = [.. found.Unavailable.Union(earlier?.Unavailable ?? [])],
                };
            }
            IsSearching = found is { Ends: null };
            changed();
        }
    }

    private async Task PollAsync(CancellationToken stop)
    {
        var bounds = new SearchBounds(null, _ends, Status.TopicId);
        var (found, failure) = await api.SendAsync("POST", path, bounds, RecordsJson.Default.SearchBounds, ConsoleJson.Default.FoundRecords, stop);
        stop.ThrowIfCancellationRequested();
        var isRecreated = DiscardIfRecreated(found);
        var isIdle = found is null || (found.Total == 0 && found.Unstable == Status.Unstable && found.Unavailable.SequenceEqual(Status.Unavailable));
        _ends = found?.Ends ?? _ends;
        _isTopicBusy = found?.Total > RecordList.PageSize;
        if (isIdle && !isRecreated && failure == Failure)
            return;
        Failure = failure;
        if (found is not null)
        {
            List.Prepend(found);
            Status = found with { Looked = Status.Looked + found.Looked, Total = Status.Total + found.Total, Undecoded = Status.Undecoded + found.Undecoded };
        }
        changed();
    }
}
