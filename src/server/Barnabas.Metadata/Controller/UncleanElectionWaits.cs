using Barnabas.Protocol;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// The automatic unclean elections that wait for more replicas to report their logs. A wait begins when the first replica could be elected. Accessed only on
/// the controller thread.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="schedule">Makes the controller call <see cref="TakeElapsed"/> after a delay.</param>
internal sealed class UncleanElectionWaits(TimeProvider time, Action<TimeSpan> schedule)
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(10);

    private readonly Queue<(Wait Wait, long StartedAt)> _queue = new();
    private readonly HashSet<Wait> _waiting = [];

    /// <summary>Begins a wait, unless it is in progress.</summary>
    internal void Begin(Wait wait)
    {
        if (_waiting.Contains(wait))
            return;
        if (_queue.Count == 0)
            schedule(Duration);
        _queue.Enqueue((wait, time.GetTimestamp()));
        _waiting.Add(wait);
    }

    /// <summary>Ends and returns the oldest waits that have elapsed, and schedules the next call if others remain.</summary>
    internal List<Wait> TakeElapsed(int maxCount)
    {
        List<Wait> elapsed = [];
        while (_queue.TryPeek(out var oldest))
        {
            var remaining = Duration - time.GetElapsedTime(oldest.StartedAt);
            if (remaining > TimeSpan.Zero || elapsed.Count == maxCount)
            {
                schedule(remaining > MinDelay ? remaining : MinDelay);
                break;
            }
            elapsed.Add(oldest.Wait);
            _waiting.Remove(_queue.Dequeue().Wait);
        }
        return elapsed;
    }

    internal void Clear()
    {
        _queue.Clear();
        _waiting.Clear();
    }

    /// <summary>A partition, and the leader epoch in which it has no leader.</summary>
    internal readonly record struct Wait(Uuid TopicId, int Index, int LeaderEpoch);
}
