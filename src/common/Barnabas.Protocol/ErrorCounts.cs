namespace Barnabas.Protocol;

/// <summary>The number of occurrences of each error code. Thread-safe; counting does not allocate.</summary>
internal sealed class ErrorCounts
{
    private const int LowestCode = (int)ErrorCode.UnknownServerError;
    private static readonly int CodeCount = Enum.GetValues<ErrorCode>().Max(code => (int)code) - LowestCode + 1;

    private readonly long[] _counts = new long[CodeCount];

    /// <summary>Counts a code. An unknown code, which a newer controller may return, counts as UNKNOWN_SERVER_ERROR.</summary>
    public void Add(short code)
    {
        var index = code - LowestCode;
        Interlocked.Increment(ref _counts[(uint)index < (uint)_counts.Length ? index : 0]);
    }

    /// <summary>Returns the codes that have occurred.</summary>
    public IEnumerable<(ErrorCode Error, long Count)> Read()
    {
        for (var index = 0; index < _counts.Length; index++)
        {
            if (Interlocked.Read(ref _counts[index]) is > 0 and var count)
                yield return ((ErrorCode)(index + LowestCode), count);
        }
    }
}
