namespace Barnabas.Connect.Tasks;

/// <summary>
/// Decides which samples of a task's counts are written to the status topic. It is a token bucket: a short burst of records is reported promptly, and a busy
/// task writes twice a minute. Some tokens are reserved for counts that have stopped changing. No I/O; not thread-safe.
/// </summary>
internal sealed class CountsThrottle
{
    private const double MaxTokens = 10;
    private const double ReservedTokens = 5;
    private static readonly TimeSpan RefillPeriod = TimeSpan.FromSeconds(30);

    private double _tokens = MaxTokens;
    private RecordCounts _sampled = new();
    private RecordCounts _written = new();

    /// <summary>Records counts that were written together with a change of state.</summary>
    public void OnWritten(RecordCounts counts) => _written = counts;

    /// <summary>Returns whether to write a sample.</summary>
    /// <param name="counts">The sample.</param>
    /// <param name="elapsed">The time since the previous sample.</param>
    public bool Admit(RecordCounts counts, TimeSpan elapsed)
    {
        var isSteady = counts == _sampled;
        (_sampled, _tokens) = (counts, Math.Min(MaxTokens, _tokens + (elapsed / RefillPeriod)));
        if (counts == _written || _tokens < (isSteady ? 1 : 1 + ReservedTokens))
            return false;
        (_written, _tokens) = (counts, _tokens - 1);
        return true;
    }
}
