namespace Barnabas.Connect.Tasks;

/// <summary>
/// Limits the number of records per poll for a slow sink. A put that exceeds <c>max.poll.interval.ms</c> commits nothing, so the same batch would be delivered
/// indefinitely. Used by the task's loop.
/// </summary>
internal sealed class PollSize(TimeSpan maxPollInterval)
{
    /// <summary>The maximum number of records in the next poll, in addition to <c>max.poll.records</c>.</summary>
    public int Limit { get; private set; } = int.MaxValue;

    /// <summary>Adjusts the limit after a successful put. Returns true if it was lowered.</summary>
    public bool OnPut(int count, TimeSpan duration)
    {
        if (count > 1 && duration > maxPollInterval / 2)
        {
            Limit = Math.Max(1, (int)(count * (maxPollInterval / 4 / duration)));
            return true;
        }

        // A poll need not be full.
        if (count > 0 && duration.TotalSeconds / count * Limit < maxPollInterval.TotalSeconds / 8)
            Limit = (int)Math.Min(2L * Limit, int.MaxValue);
        return false;
    }

    /// <summary>Adjusts the limit after a put that will be retried or continued. Returns true if it was lowered.</summary>
    public bool OnFailedPut(int count, TimeSpan duration)
    {
        // Within the interval, the task keeps its batch. Past it, the sink's rate is unknown, since it may have failed at any record.
        if (count <= 1 || duration < maxPollInterval)
            return false;
        Limit = Math.Max(1, count / 8);
        return true;
    }
}
