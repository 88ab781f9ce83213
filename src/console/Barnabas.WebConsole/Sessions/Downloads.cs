using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Sessions;

/// <summary>The states of a session's latest downloads, by the ID that the page has chosen. Thread-safe.</summary>
internal sealed class Downloads
{
    private const int MaxKept = 64;
    private const int MaxIdLength = 64;

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<string, DownloadState> _states = new(StringComparer.Ordinal);

    public DownloadState? Find(string id)
    {
        lock (_gate)
            return _states.GetValueOrDefault(id);
    }

    /// <summary>Stores a state, unless the request has no valid ID.</summary>
    public void Set(string id, DownloadState state)
    {
        if (id.Length is 0 or > MaxIdLength)
            return;
        lock (_gate)
        {
            _states[id] = state;
            if (_states.Count > MaxKept)
                _states.RemoveAt(0);
        }
    }
}
