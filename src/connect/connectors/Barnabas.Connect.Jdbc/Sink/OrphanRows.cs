using Barnabas.Connect.Records;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>Counts the retries of each record whose row lacks its parent, so that one such row does not delay the others. Performs no I/O.</summary>
/// <param name="maxRetries">The number of retries after which such a row is a bad record.</param>
internal sealed class OrphanRows(int maxRetries)
{
    private Dictionary<SinkRecord, int> _retries = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether a rejected row must be retried instead of reported.</summary>
    public bool MayWait(RejectedRecord row) => WriteFailures.ViolatesForeignKey(row.Error) && _retries.GetValueOrDefault(row.Record) < maxRetries;

    /// <summary>Records the rows that wait after a put.</summary>
    /// <param name="waiting">The rows.</param>
    /// <param name="countsAsRetry">False if new records caused the put before its backoff had passed.</param>
    public void OnPut(List<RejectedRecord> waiting, bool countsAsRetry)
    {
        var retries = new Dictionary<SinkRecord, int>(ReferenceEqualityComparer.Instance);
        foreach (var row in waiting)
            retries[row.Record] = _retries.GetValueOrDefault(row.Record) + (countsAsRetry ? 1 : 0);
        _retries = retries;
    }
}
