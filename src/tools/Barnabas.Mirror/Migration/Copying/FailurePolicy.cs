namespace Barnabas.Mirror.Migration.Copying;

/// <summary>
/// Distinguishes permanent task failures from outages. A task that waits for an unreachable cluster fails only after a long timeout, whereas a rejected
/// record or a missing ACL fails it again right after each restart.
/// </summary>
internal sealed class FailurePolicy
{
    private const int MaxAttempts = 4;
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, Queue<TimeSpan>> _failures = [];

    /// <summary>Records a failure of a connector or task, and returns whether to restart it.</summary>
    /// <param name="subject">The connector or task.</param>
    /// <param name="now">The time since any fixed moment.</param>
    public bool ShouldRestart(string subject, TimeSpan now)
    {
        if (!_failures.TryGetValue(subject, out var times))
            _failures[subject] = times = [];
        times.Enqueue(now);
        while (now - times.Peek() > Window)
            times.Dequeue();
        return times.Count < MaxAttempts;
    }
}
