using Barnabas.Protocol.Threading;

namespace Barnabas.Protocol;

/// <summary>The number of occurrences of each error code. Thread-safe.</summary>
internal sealed class ErrorCounts
{
    private const int LowestCode = (int)ErrorCode.UnknownServerError;
    private static readonly int CodeCount = Enum.GetValues<ErrorCode>().Max(code => (int)code) - LowestCode + 1;

    private readonly StripedCounters _counts = new(CodeCount);

    /// <summary>Counts a code. An unknown code, which a newer controller may return, counts as UNKNOWN_SERVER_ERROR.</summary>
    public void Add(short code)
    {
        var index = code - LowestCode;
        _counts.Add((uint)index < (uint)CodeCount ? index : 0, 1);
    }

    /// <summary>Returns the codes that have occurred.</summary>
    public IEnumerable<(ErrorCode Error, long Count)> Read()
    {
        for (var index = 0; index < CodeCount; index++)
        {
            if (_counts.Read(index) is > 0 and var count)
                yield return ((ErrorCode)(index + LowestCode), count);
        }
    }
}
