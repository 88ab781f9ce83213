namespace Barnabas.Client.Consumer.Sharing;

/// <summary>
/// Decides how many records a worker acquires at once. Each acquisition counts towards a record's delivery limit, even if the worker stops before it reaches
/// the record. The window therefore starts at one record, never exceeds the number that the worker has finished, and holds at most half a second of work.
/// </summary>
/// <param name="maxRecords"><c>max.poll.records</c>.</param>
internal sealed class AcquisitionWindow(int maxRecords)
{
    private static readonly TimeSpan MaxWork = TimeSpan.FromMilliseconds(500);

    /// <summary>The number of first deliveries that were finished since the last reset, up to <c>max.poll.records</c>.</summary>
    public int Finished { get; private set; }

    /// <summary>The moving average of the processing time per record.</summary>
    public TimeSpan AverageDuration { get; private set; }

    public int Size => (int)Math.Clamp(Math.Min(Finished + 1L, MaxWork.Ticks / Math.Max(1, AverageDuration.Ticks)), 1, Math.Max(1, maxRecords));

    public void RecordFinished(TimeSpan duration, int deliveryCount)
    {
        AverageDuration = AverageDuration == TimeSpan.Zero ? duration : AverageDuration + ((duration - AverageDuration) / 8);
        // One of the redelivered records may have crashed a worker. A new worker takes them one at a time, so that a crash does not affect the others.
        if (deliveryCount == 1 && Finished < maxRecords)
            Finished++;
    }

    public void Reset() => Finished = 0;
}
