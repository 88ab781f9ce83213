using Barnabas.Connect.Threading;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Sdk;

/// <summary>
/// Tracks the source partitions of a task that cannot proceed, such as a table that may not be read. The task continues with its other partitions, and its
/// status shows the reasons. Thread-safe.
/// </summary>
public sealed class SourcePartitions
{
    private const int MaxReasons = 5;
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, (string Reason, int Attempts)> _paused = new(StringComparer.Ordinal);

    /// <summary>Receives the partition and the reason when a partition is paused.</summary>
    internal Action<string, string> Paused { get; init; } = (_, _) => { };

    /// <summary>Receives the text for the status, or null if no partition is paused.</summary>
    internal Action<string?> Changed { get; init; } = _ => { };

    /// <summary>Reports a failed attempt to read a partition. Its offset must stay unchanged.</summary>
    /// <returns>The backoff after which the task should retry the partition.</returns>
    public TimeSpan Pause(IReadOnlyDictionary<string, object?> partition, string reason)
    {
        var name = NameOf(partition);
        lock (_gate)
        {
            var attempts = _paused.GetValueOrDefault(name).Attempts;
            if (attempts == 0)
                Paused(name, reason);
            _paused[name] = (reason, attempts + 1);
            Changed(Describe());
            return ExponentialBackoff.After(attempts + 1, FirstBackoff, MaxBackoff);
        }
    }

    /// <summary>Reports that a partition was read. Does nothing if it is not paused.</summary>
    public void Resume(IReadOnlyDictionary<string, object?> partition)
    {
        lock (_gate)
        {
            if (_paused.Count > 0 && _paused.Remove(NameOf(partition)))
                Changed(Describe());
        }
    }

    private static string NameOf(IReadOnlyDictionary<string, object?> partition)
    {
        ArgumentNullException.ThrowIfNull(partition);
        return $"{{{string.Join(", ", partition.OrderBy(field => field.Key, StringComparer.Ordinal).Select(field => $"{field.Key}={field.Value}"))}}}";
    }

    private string? Describe() =>
        _paused.Count == 0
            ? null
            : string.Join("; ", _paused.Take(MaxReasons).Select(paused => $"{paused.Key} is paused: {paused.Value.Reason}"))
                + (_paused.Count > MaxReasons ? $"; {_paused.Count - MaxReasons} more source partitions are paused" : "");
}
