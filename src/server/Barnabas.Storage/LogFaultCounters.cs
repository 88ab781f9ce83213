namespace Barnabas.Storage;

/// <summary>Counts the damage found in the logs of a node since its start. Thread-safe.</summary>
internal sealed class LogFaultCounters
{
    private long _corruptions;
    private long _indexRebuilds;

    public long Corruptions => Interlocked.Read(ref _corruptions);

    public long IndexRebuilds => Interlocked.Read(ref _indexRebuilds);

    public void CountCorruption() => Interlocked.Increment(ref _corruptions);

    public void CountIndexRebuild() => Interlocked.Increment(ref _indexRebuilds);
}
