using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>Combines the warnings of a task's tables in its status, and logs each when it appears. Not thread-safe.</summary>
internal sealed class SourceWarnings(SourceTaskContext context)
{
    private const int MaxShown = 5;

    private readonly OrderedDictionary<(string Table, string Kind), string> _warnings = [];

    /// <summary>Sets a table's warning of one kind; null clears it.</summary>
    public void Set(string table, string kind, string? warning)
    {
        if (_warnings.GetValueOrDefault((table, kind)) == warning)
            return;
        if (warning is null)
            _warnings.Remove((table, kind));
        else if (_warnings.TryAdd((table, kind), warning))
            JdbcLogMessages.SourceProblem(context.Logger, warning);
        else
            _warnings[(table, kind)] = warning;
        var more = _warnings.Count > MaxShown ? $" The log has {_warnings.Count - MaxShown} more warnings." : "";
        context.Warns(_warnings.Count == 0 ? null : string.Join(' ', _warnings.Values.Take(MaxShown)) + more);
    }
}
